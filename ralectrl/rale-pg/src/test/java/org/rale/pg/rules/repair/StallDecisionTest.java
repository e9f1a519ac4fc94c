package org.rale.pg.rules.repair;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Position;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Wal;

/** The source has its WAL from LSN 10000 on, and can stream it from 30000 on. */
final class StallDecisionTest {
  private static final Job.Result.Inspected FOUND =
      new Job.Result.Inspected(Wal.NONE, 10_000, 30_000, false, false, false);

  @Test
  void archiveIsNotSkippedWithinAPageOfWalThatTheSourceHasRemoved() {
    Data data = new Data("1", new Wal(new Position(1, 9999), List.of()), 1, Data.Role.STANDBY);
    Observation seen = Observations.of(Observations.server("starting"), data, ClusterState.EMPTY);
    Job.Result.Inspected found =
        new Job.Result.Inspected(Wal.NONE, 10_000, 10_000, false, false, false);
    StallDecision.Tried nothing = new StallDecision.Tried(false, false, false);

    assertThat(StallDecision.of(seen, found, nothing, 0).skipsArchive()).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # server     | LSN   | tried         | stalled ms | remedy                | skips archive
          standby      | 30000 | -             | 19999      | WAIT                  | false
          standby      | 30000 | -             | 20000      | RESTART               | false
          standby      | 30000 | restart       | 19999      | WAIT                  | false
          standby      | 30000 | restart       | 20000      | CLONE_AFTER_RESTART   | false
          standby      | 30000 | restart clone | 60000      | REPORT_USELESS_CLONE  | false
          # A delay can be mistaken for a stall only without a session.
          warm delayed | 30000 | restart       | 20000      | ACCEPT_DELAY          | false
          delayed      | 30000 | -             | 20000      | RESTART               | false
          warm         | 30000 | -             | 20000      | RESTART               | false
          # The source has removed the WAL.
          standby      | 9999  | -             | 2999       | WAIT                  | false
          standby      | 9999  | -             | 3000       | CLONE_FOR_REMOVED_WAL | false
          standby      | 9999  | skip          | 60000      | WAIT                  | false
          standby      | 9999  | clone         | 59999      | REPORT_USELESS_CLONE  | false
          standby      | 9999  | clone         | 60000      | CLONE_FOR_REMOVED_WAL | false
          starting     | 9999  | -             | 3000       | WAIT                  | false
          restoring    | 9999  | restart       | 19999      | WAIT                  | false
          restoring    | 9999  | restart       | 20000      | REPORT_HUNG_ARCHIVE   | false
          # The source has the WAL, but can't stream it.
          standby      | 10000 | -             | 19999      | SUPPLY_WAL            | false
          standby      | 29999 | -             | 20000      | RESTART               | false
          restoring    | 29999 | -             | 0          | WAIT                  | false
          starting     | 21807 | -             | 0          | SUPPLY_WAL            | false
          # The archive is not needed.
          starting     | 21808 | -             | 20000      | SUPPLY_WAL            | true
          starting     | 30000 | skip          | 20000      | RESTART               | true
          restoring    | 30000 | -             | 20000      | WAIT                  | true
          restoring    | 30000 | skip          | 20000      | REPORT_HUNG_ARCHIVE   | true
          standby      | 30000 | skip          | 0          | WAIT                  | true
          """)
  void choosesTheCheapestRemedy(
      String server,
      long lsn,
      String remedies,
      long stalledMs,
      StallDecision.Remedy remedy,
      boolean skipsArchive) {
    Data data = new Data("1", new Wal(new Position(1, lsn), List.of()), 1, Data.Role.STANDBY);
    Observation seen = Observations.of(Observations.server(server), data, ClusterState.EMPTY);
    StallDecision.Tried tried =
        new StallDecision.Tried(
            remedies.contains("skip"), remedies.contains("restart"), remedies.contains("clone"));

    assertThat(StallDecision.of(seen, FOUND, tried, stalledMs))
        .isEqualTo(new StallDecision(remedy, skipsArchive));
  }
}
