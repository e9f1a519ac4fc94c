package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.PauseRisks;

class PauseRiskKeeperTest {
  private static final Inventory PRIMARY =
      new Inventory(150_000, List.of("barman"), List.of(), Map.of());

  @Test
  void copiedSlotIsForgottenAtOnceButADroppedOneIsNot() {
    assertThat(PauseRiskKeeper.isSettled("barman", PRIMARY)).isTrue();
    assertThat(PauseRiskKeeper.isSettled("dropped", PRIMARY)).isFalse();
  }

  @Test
  void acceptingTheLossOfAllSlotsDoesNotGiveUpUnloggedRows() {
    Inventory accepting =
        PRIMARY.withSettings(Map.of(Inventory.ACCEPTED_WARNINGS, "slot_lost_at_failover"));

    assertThat(PauseRiskKeeper.isSettled("dropped", accepting)).isTrue();
    assertThat(PauseRiskKeeper.isSettled(PauseRisks.UNLOGGED, accepting)).isFalse();
  }
}
