package org.rale.pg.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.Incident;
import org.rale.agentkeys.Incident.Kind;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.States;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.lock.LockUpdates;

class HistoryOutputTest {
  private static final HistoryOutput HISTORY =
      new HistoryOutput(
          List.of(new PrimaryChange(60_000, 3, "pg1", "pg2", 400, ChangeCause.SWITCHOVER)),
          List.of(
              incident(Kind.OUTAGE, 10_000, 2500, 2, "restart on request"),
              incident(Kind.NO_SYNCHRONOUS_STANDBY, 60_100, 3200, 3, "none had caught up"),
              incident(Kind.NO_SYNCHRONOUS_STANDBY, 120_000, -1, 3, "pg1 stopped streaming")));

  private static Incident incident(Kind kind, long at, long ms, long timeline, String cause) {
    return new Incident(
        kind,
        at,
        ms,
        ms < 0,
        "pg" + (timeline - 1),
        timeline,
        new ChangeCause(ChangeCause.Code.STANDBY_UNAVAILABLE, cause));
  }

  @Test
  void textTableListsIncidentsAndPromotionsInTimeOrder() {
    assertThat(HISTORY.text(ZoneOffset.UTC).replaceAll(" +", " "))
        .isEqualTo(
            """
            time from to timeline without primary cause
            1970-01-01 00:00:12+00:00 pg1 pg1 2 2.5 s restart on request
            1970-01-01 00:01:00+00:00 pg1 pg2 3 0.4 s switchover; then no synchronous standby for 4 s
            1970-01-01 00:02:00+00:00 pg2 pg2 3 - no synchronous standby ever since: pg1 stopped streaming
            """);
  }

  @Test
  void jsonListsIncidentsSeparatelyFromPromotions() {
    assertThat(HISTORY.json("main"))
        .contains(
            "\"cause\":\"switchover\",\"code\":\"switchover\"}],\"incidents\":[{\"kind\":\"outage\"",
            "\"time\":\"1970-01-01T00:02:00Z\",\"duration_ms\":null,\"ongoing\":true");
  }

  @Test
  void adoptionOfOtherDataIsNotAFirstStart() {
    Update adoption = LockUpdates.replaceDatabase(States.of("last=pg1", "timeline=4"), "2");

    assertThat(States.after(adoption).releaseCause(7)).isEqualTo(ChangeCause.DATABASE_ADOPTED);
  }
}
