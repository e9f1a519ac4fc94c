package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.States;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.SessionState;
import org.rale.pg.rules.model.Wal;

class FreshnessTest {
  private static final long REPLAYED = 1000;
  private static final long RECEIVED = 8000;
  private static final long PRIMARY = 9000;

  private final Freshness freshness = new Freshness();

  @Test
  void walThatIsOnlyDelayedIsNoLag() {
    assertThat(lag(0, Server.Replay.DELAYED, true)).isEqualTo(PRIMARY - RECEIVED);
    assertThat(lag(1000, Server.Replay.BUSY, true)).isEqualTo(PRIMARY - RECEIVED);
  }

  @Test
  void replayThatHasFallenBehindItsDelayLags() {
    lag(0, Server.Replay.DELAYED, true);

    assertThat(lag(20_000, Server.Replay.BLOCKED, true)).isEqualTo(PRIMARY - REPLAYED);
  }

  @Test
  void standbyThatWaitsWithoutAStreamHasNoLagUnlessItIsCutOff() {
    Problem cutOff = Problem.of(ProblemCode.STANDBY_NOT_STREAMING, "it will not stream");

    assertThat(lag(0, Server.Replay.DELAYED, false)).isZero();
    assertThat(lag(1000, Server.Replay.DELAYED, false, cutOff)).isEqualTo(RoleStatus.UNKNOWN_LAG);
  }

  private long lag(long at, Server.Replay replay, boolean streaming, Problem... warnings) {
    Server.Standby standby =
        new Server.Standby(
            new Server.Vitals(0, 0, 0, 0, 0, null, 0),
            true,
            REPLAYED,
            streaming,
            0,
            replay,
            true,
            false,
            new Server.UpstreamLink(0, 0, -1, false, false, true));
    Data data = new Data("1", new Wal(new Position(1, RECEIVED), List.of()), 1, Data.Role.STANDBY);
    Report.Notes none = Report.Notes.NONE;
    Report.Notes notes =
        new Report.Notes(
            List.of(),
            "",
            "",
            none.archived(),
            List.of(warnings),
            "",
            false,
            none.slots(),
            0,
            none.inventory(),
            none.freezes());
    Report report =
        new Report(
            standby, data, SessionState.UNTROUBLED, false, Consent.NONE, false, false, "", notes);
    Observation seen = Observations.of(standby, data, States.healthy()).withReport(report, at);
    freshness.storeAnswered(seen, at);
    freshness.observe(seen);
    return freshness.lagBytes(seen, standby, PRIMARY);
  }
}
