package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.PauseRisks;
import org.rale.agentkeys.States;

class PauseRiskKeeperTest {
  private static final Inventory PRIMARY =
      new Inventory(150_000, List.of("barman"), List.of(), Map.of());

  @Test
  void copiedSlotIsForgottenAtOnceButADroppedOneIsNot() {
    assertThat(PauseRiskKeeper.isSettled("barman", PRIMARY, true)).isTrue();
    assertThat(PauseRiskKeeper.isSettled("dropped", PRIMARY, true)).isFalse();
  }

  @Test
  void slotIsNotForgottenWhileAStandbyIsDownOrHasNotListedItsSlots() {
    String server = "server/pg2=conn=db2:5432";
    Inventory.SlotStates none = new Inventory.SlotStates(Map.of(), List.of(), List.of());
    String listed =
        "detail/node/pg2="
            + States.details(new Inventory(150_000, List.of(), List.of(), Map.of(), none));

    assertThat(PauseRiskKeeper.isSettled("barman", PRIMARY, false)).isFalse();
    assertThat(PauseRiskKeeper.haveListedSlots(States.healthy(server, listed))).isTrue();
    assertThat(
            PauseRiskKeeper.haveListedSlots(States.healthy(server, States.STANDBY + " lead=off")))
        .isTrue();
    assertThat(PauseRiskKeeper.haveListedSlots(States.healthy(server))).isFalse();
    assertThat(PauseRiskKeeper.haveListedSlots(States.healthy(server, "node/pg2"))).isFalse();
  }

  @Test
  void acceptingTheLossOfAllSlotsDoesNotGiveUpUnloggedRows() {
    Inventory accepting =
        PRIMARY.withSettings(Map.of(Inventory.ACCEPTED_WARNINGS, "slot_lost_at_failover"));

    assertThat(PauseRiskKeeper.isSettled("dropped", accepting, false)).isTrue();
    assertThat(PauseRiskKeeper.isSettled(PauseRisks.UNLOGGED, accepting, false)).isFalse();
  }
}
