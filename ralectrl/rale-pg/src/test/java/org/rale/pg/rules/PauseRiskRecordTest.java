package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.UnloggedTables;
import org.rale.pg.rules.model.Report;

/** What the primary pg2 writes to the key pause-risks. */
final class PauseRiskRecordTest {
  private static final String KEY = "pause-risks=version=1 risks=";
  private static final Inventory EMPTY = new Inventory(170_000, List.of(), List.of(), Map.of());
  private static final UnloggedTables TABLES = new UnloggedTables(1, List.of("cache"), false);
  private static final Inventory AT_RISK =
      new Inventory(170_000, List.of(), List.of("feed"), Map.of())
          .withUnlogged(TABLES.withFilled(true));

  private final SiteFixture f = new SiteFixture();
  private final PauseRiskKeeper keeper = new PauseRiskKeeper(f.parts().out);

  private static String step(SiteFixture f, PauseRiskKeeper keeper, Inventory inventory) {
    f.put("primary=pg2 i 3");
    Report was = f.seen().report();
    Report.Notes none = Report.Notes.NONE;
    Report.Notes notes =
        new Report.Notes(
            List.of(),
            "",
            "",
            none.archived(),
            List.of(),
            "",
            false,
            none.slots(),
            0,
            inventory,
            none.freezes());
    Report report =
        new Report(
            was.server(), was.data(), was.sessions(), false, was.consent(), false, true, "", notes);
    return f.decide(seen ->
        assertThat(keeper.step(seen.withReport(report, f.now)))
            .isEqualTo(f.parts().out.hasWrite()));
  }

  @TestFactory
  Stream<DynamicTest> risksAreRecordedOnlyIfAFailoverIsPossible() {
    return new Guarded(
            "writes " + KEY + "feed:0,unlogged-tables:0",
            f -> {},
            f -> step(f, new PauseRiskKeeper(f.parts().out), AT_RISK))
        .but("if primary is unchanged\nif pause-risks is", "the primary may change", f -> {})
        .evenIf("the standby is down", f -> f.put("node/pg1"))
        .unless("it may not lead", f -> f.member("pg1", "lead=off"))
        .unless("there is none", f -> f.put("node/pg1", "server/pg1"))
        .unless("the store has them", f -> f.put(KEY + "feed:0,unlogged-tables:0"))
        .tests();
  }

  @Test
  void keyWithoutAReadableRiskIsDeleted() {
    f.put(KEY + "?");

    assertThat(step(f, keeper, EMPTY)).contains("writes pause-risks=null");
  }

  @Test
  void emptyUnloggedTablesAreNoRisk() {
    assertThat(step(f, keeper, EMPTY.withUnlogged(TABLES))).isEmpty();
  }

  @Test
  void riskEndsOnlyAfterALookAtTheServerAndIsForgottenADayLater() {
    f.put(KEY + "feed:0");
    assertThat(step(f, keeper, Inventory.NONE)).isEmpty();
    assertThat(step(f, keeper, EMPTY)).contains("writes " + KEY + "feed:1000\n");

    f.put(KEY + "feed:1000");
    f.now += 86_400_000;
    assertThat(step(f, keeper, EMPTY)).contains("writes pause-risks=null");
  }

  @Test
  void failoverSlotThatEverySuccessorHasIsForgottenAtOnce() {
    Inventory.SlotStates states = new Inventory.SlotStates(Map.of(), List.of("feed"), List.of());
    f.put(KEY + "feed:0");
    f.member("pg1", "lead=off");

    assertThat(
            step(f, keeper, new Inventory(170_000, List.of(), List.of("feed"), Map.of(), states)))
        .contains("writes pause-risks=null");
  }

  @Test
  void refusedWriteIsRepeatedOnlyAfterASecond() {
    assertThat(step(f, keeper, AT_RISK)).isNotEmpty();
    f.now += 999;
    assertThat(step(f, keeper, AT_RISK)).isEmpty();
    f.now += 1;
    assertThat(step(f, keeper, AT_RISK)).isNotEmpty();
  }
}
