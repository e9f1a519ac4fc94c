package org.rale.pg.rules.lock;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Server;

/**
 * The WAL with which {@link Eligibility} lets pg2 lead. The last primary, pg1, has reported 90000
 * on timeline 2, and has acknowledged 50000.
 */
final class EligibleWalTest {
  private final Situation pg2 =
      new Situation()
          .store("system=7;timeline=2;last=pg1;sync=pg1 pg2")
          .store("position@30=2 90000;server/pg1@30=tl=2 acknowledged=50000");
  private final Eligibility eligibility = new Eligibility();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # name                         | keys                   | WAL                 | obstacle
          all acknowledged WAL           |                        | 2:50000             |
          a byte less                    |                        | 2:49999             | MISSING_WAL
          an earlier timeline            |                        | 1:99000             | MISSING_WAL
          a later timeline               |                        | 2:50000 3:60000     |
          a fork before the commits      |                        | 2:49999 3:99000     | MISSING_WAL
          another branch                 | position=2 90000       | 1:100 3:99000       | MISSING_WAL
          an asynchronous standby        | sync=pg1 pg3           | 2:90000             | NOT_SYNCHRONOUS
          a lone primary                 | sync=pg1 -             | 2:90000             | NOT_SYNCHRONOUS
          one of a quorum                | sync=pg1 any1(pg2,pg3) | 2:50000             |
          no position yet                | position               | 1:100               |
          no position, but a promise     | position;sync=pg1 -    | 1:100               | NOT_SYNCHRONOUS
          an administrator's position    | position=2 90000       | 2:100               |
          mode off, within maximum_lag   | sync                   | 2:89000             |
          mode off, beyond it            | sync                   | 2:88999             | MISSING_WAL
          mode off, without the reporter | sync;server/pg1        | 2:88999             | MISSING_WAL
          """)
  void p06ServerThatIsKnownToLackCommitsIsNotPromoted(
      String name, @Nullable String keys, String wal, @Nullable ProblemCode obstacle) {
    pg2.store(keys).maximumLag = 1000;

    assertThat(obstacle("standby", wal, Data.Role.STANDBY)).as(name).isEqualTo(obstacle);
  }

  @ParameterizedTest
  @CsvSource({"pg1 -, pg1", "'pg1 any1(pg3,pg4)', 'pg1 and pg3, pg4'"})
  void refusalNamesTheServersThatHaveTheCommits(String sync, String servers) {
    assertThat(eligibility.obstacle(pg2.store("sync=" + sync).seen()).orElseThrow().message())
        .endsWith("only on " + servers);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # name,                               found,     pg_wal,  recovered, obstacle
          recovery has dropped a long record,   crashed,   2:90000, 2:50000,
          pg_wal was read a page short,         crashed,   2:81808, 2:50000,
          the disk is from a snapshot,          crashed,   2:81807, 2:50000,   MISSING_WAL
          the crash was on another timeline,    crashed,   1:100,   2:50000,
          there was no crash,                   shut down, 2:50000, 2:50000,
          acknowledged commits are missing,     crashed,   2:90000, 2:49999,   MISSING_WAL
          """)
  void p06FormerPrimaryInModeOffNeedsOnlyItsWholeRecordsUnlessItsDiskWasRestored(
      String name, String found, String wal, String recovered, @Nullable ProblemCode obstacle) {
    pg2.store("sync;last=pg2;server/pg1;server/pg2@30=tl=2 acknowledged=50000");
    obstacle(found, wal, Data.Role.PRIMARY);

    assertThat(obstacle("standby", recovered, Data.Role.PRIMARY)).as(name).isEqualTo(obstacle);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # keys,       WAL,             obstacle
          ,             1:100 2:99000,   MISSING_WAL
          last=pg2,     1:100 2:99000,
          handover=pg2, 1:100 2:99000,
          handover=pg3, 1:100 2:99000,   MISSING_WAL
          ,             2:90000 3:99000, PROMOTED_MANUALLY
          last=pg2,     2:90000 3:99000,
          handover=pg2, 2:90000 3:99000,
          """)
  void p04TimelineThatWasTakenByHandCountsOnlyIfTheServerWasChosen(
      @Nullable String keys, String wal, @Nullable ProblemCode obstacle) {
    pg2.store(keys);

    assertThat(obstacle("crashed", wal, Data.Role.UNMANAGED)).isEqualTo(obstacle);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # name,                            server,   WAL,     role,      since
          a second promotion by hand,        crashed,  5:90000, UNMANAGED, 4
          a replay of an earlier timeline,   standby,  3:90000, UNMANAGED, 4
          older data,                        crashed,  3:90000, UNMANAGED, 3
          a clone,                           crashed,  5:90000, STANDBY,   0
          unreadable data,                   crashed,  0:0,     STANDBY,   4
          """)
  void p04FirstUnmanagedTimelineIsKeptUntilTheDataAreReplaced(
      String name, String server, String wal, Data.Role role, long since) {
    obstacle("crashed", "4:90000", Data.Role.UNMANAGED);
    obstacle(server, wal, role);

    assertThat(eligibility.unmanagedSince()).as(name).isEqualTo(since);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # keys,   WAL,             role,      ranked at
          ,         2:60000 3:99000, UNMANAGED, 2:60000
          ,         2:60000 3:99000, PRIMARY,   3:99000
          ,         1:99000,         UNMANAGED, 1:99000
          position, 2:60000 3:99000, UNMANAGED, 3:99000
          system=8, 2:60000 3:99000, UNMANAGED, 3:99000
          """)
  void p04PromotionByHandGainsNoRank(@Nullable String keys, String wal, Data.Role role, String at) {
    pg2.store(keys).data = Situation.data(wal, role);

    assertThat(Eligibility.comparablePosition(pg2.seen())).isEqualTo(Situation.position(at));
  }

  @ParameterizedTest
  @CsvSource({
    ", false",
    "position, true",
    "position=2 100;abandoned=2, true",
    "position=2 100;abandoned=1, false",
    "position=2 100, false",
    "abandoned=2, false"
  })
  void p06FailoverIsForcedOnlyIfAnAdministratorHasReplacedThePosition(
      @Nullable String keys, boolean forced) {
    assertThat(Eligibility.isForced(pg2.store(keys).cluster())).isEqualTo(forced);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # name,                          keys,              ending,      role,    kept the lock, resumes
          a clean shutdown,                ,                  CLEAN,       PRIMARY, false,         true
          a crash,                         ,                  CRASHED,     PRIMARY, true,          false
          a stop during recovery,          ,                  IN_RECOVERY, PRIMARY, true,          false
          a copy of the primary,           ,                  CLEAN,       STANDBY, true,          false
          another has the commits,         sync=pg1 -,        CLEAN,       PRIMARY, true,          false
          a later timeline is reserved,    timeline=3,        CLEAN,       PRIMARY, false,         false
          no server can have used it,      timeline=3,        CLEAN,       PRIMARY, true,          true
          an earlier shutdown was resumed, resumed=2 89999,   CLEAN,       PRIMARY, true,          true
          this shutdown was resumed,       resumed=2 90000,   CLEAN,       PRIMARY, true,          false
          later WAL was reported,          position=2 90001,  CLEAN,       PRIMARY, true,          false
          """)
  void p04TimelineIsContinuedOnlyFromItsLastCleanShutdown(
      String name,
      @Nullable String keys,
      Server.Ending ending,
      Data.Role role,
      boolean uninterrupted,
      boolean resumes) {
    pg2.store("last=pg2;sync=pg2 pg1").store(keys).data = Situation.data("2:90000", role);
    pg2.server = new Server.Stopped(ending, false, false, 0);

    assertThat(eligibility.mayResume(pg2.seen(), uninterrupted)).as(name).isEqualTo(resumes);
  }

  @Test
  void p04ServerThatRunsOrHasFailedToStartIsNotResumed() {
    pg2.data = Situation.data("2:90000", Data.Role.PRIMARY);

    pg2.server = Observations.server("standby");
    assertThat(eligibility.mayResume(pg2.seen(), /* uninterrupted= */ true)).isFalse();
    pg2.server = new Server.Stopped(Server.Ending.CLEAN, true, false, 0);
    assertThat(eligibility.mayResume(pg2.seen(), /* uninterrupted= */ true)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"position, true, true", "position, false, false", ", true, false"})
  void p04AdoptedDatabaseContinuesItsTimelineOnlyForUnloggedTables(
      @Nullable String keys, boolean unlogged, boolean resumes) {
    pg2.store("timeline;sync;last=pg2").store(keys);
    pg2.data = Situation.data("2:90000", Data.Role.UNMANAGED);
    pg2.server = new Server.Stopped(Server.Ending.CLEAN, false, unlogged, 0);

    assertThat(eligibility.mayResume(pg2.seen(), /* uninterrupted= */ false)).isEqualTo(resumes);
  }

  @Test
  void p04ClaimToAShutdownCountsFromItsRecordUntilTheFirstWrite() {
    pg2.data = Situation.data("2:90000", Data.Role.PRIMARY);
    eligibility.claimShutdown(pg2.seen());
    assertThat(eligibility.hasClaimedShutdown(pg2.seen())).isFalse();

    Observation recorded = pg2.store("resumed=2 90000").seen();
    assertThat(eligibility.mayResume(recorded, /* uninterrupted= */ false)).isTrue();

    pg2.data = Situation.data("2:95000", Data.Role.PRIMARY);
    assertThat(eligibility.hasClaimedShutdown(pg2.seen())).isFalse();

    eligibility.dropClaim();
    assertThat(eligibility.mayResume(recorded, /* uninterrupted= */ false)).isFalse();
  }

  @Test
  void otherSystemIsNamedBeforeTheClusters() {
    pg2.store("system=8").data = Situation.data("2:100", Data.Role.STANDBY);

    assertThat(Eligibility.otherSystem(pg2.seen())).endsWith("(7, not 8)");
  }

  private @Nullable ProblemCode obstacle(String server, String wal, Data.Role role) {
    pg2.server = Observations.server(server);
    pg2.data = Situation.data(wal, role);
    eligibility.observe(pg2.seen());
    return eligibility.obstacle(pg2.seen()).map(Problem::code).orElse(null);
  }
}
