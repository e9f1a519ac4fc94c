package org.rale.pg.rules.repair;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.States;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.Wal;
import org.rale.pg.rules.repair.RejoinDecision.Evidence;
import org.rale.pg.rules.repair.RejoinDecision.Reason;
import org.rale.pg.rules.repair.RejoinDecision.Suspicion;
import org.rale.pg.rules.repair.RejoinDecision.Verdict;

/** The source has left timeline 2 at LSN 100, and is on timeline 3. */
final class RejoinDecisionTest {
  private static final Position FORK = new Position(2, 100);
  private static final Wal SOURCE = new Wal(new Position(3, 900), List.of(FORK));

  private enum Fact {
    COMMITS,
    ENDS_AT_FORK,
    DIFFERS,
    ABANDONED,
    MODE_OFF,
    BY_HAND,
    /** The server was first promoted by hand to timeline 2. */
    BY_HAND_TO_2,
    /** The server was first promoted by hand to timeline 4, which is beyond the fork. */
    BY_HAND_TO_4,
    /** The store knows that this server has acknowledged all its WAL. */
    ACKNOWLEDGED,
    /** The server ran as a standby when the inspection began. */
    RAN,
    /** The server was stopped after a crash when the inspection began. */
    WAS_DOWN,
    /** The server crashed as a primary before it became a standby. */
    HAS_CRASHED,
    /** The standby has received WAL beyond the fork, but replayed none of that. */
    REPLAYED_TO_FORK
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # server  | TLI | LSN | facts                | verdict             | reason
          shut down | 2   | 99  |                      | FOLLOW              | NONE
          shut down | 2   | 99  | ABANDONED            | FOLLOW              | NONE
          shut down | 2   | 100 |                      | REWIND              | DIVERGED
          # A crash needs a proof that the files are the same.
          crashed   | 2   | 99  |                      | REWIND              | DIVERGED
          standby   | 2   | 99  | HAS_CRASHED          | REWIND              | DIVERGED
          crashed   | 2   | 100 | ENDS_AT_FORK         | FOLLOW              | NONE
          crashed   | 2   | 100 | ENDS_AT_FORK RAN     | REWIND              | DIVERGED
          standby   | 2   | 101 | ENDS_AT_FORK WAS_DOWN | REWIND             | DIVERGED
          # A standby's position counts only after replay.
          standby   | 2   | 100 | COMMITS              | FOLLOW              | NONE
          standby   | 2   | 101 |                      | REWIND              | DIVERGED
          replaying | 2   | 99  |                      | FOLLOW              | NONE
          replaying | 2   | 99  | COMMITS              | REWIND              | DIVERGED
          replaying | 3   | 200 | COMMITS              | FOLLOW              | NONE
          # Only commits that may be acknowledged rule out a rewind.
          crashed   | 2   | 200 | COMMITS              | REWIND              | DIVERGED
          crashed   | 2   | 200 | ACKNOWLEDGED         | REWIND              | DIVERGED
          crashed   | 2   | 100 | COMMITS ACKNOWLEDGED | REWIND              | DIVERGED
          crashed   | 2   | 200 | COMMITS ACKNOWLEDGED | CLONE_AND_KEEP_DATA | ACKNOWLEDGED_COMMITS
          crashed   | 2   | 100 | COMMITS MODE_OFF     | REWIND              | DIVERGED
          crashed   | 2   | 200 | COMMITS MODE_OFF     | CLONE_AND_KEEP_DATA | ACKNOWLEDGED_COMMITS
          crashed   | 2   | 100 | ABANDONED            | REWIND              | DIVERGED
          crashed   | 2   | 100 | ABANDONED COMMITS    | CLONE_AND_KEEP_DATA | ACKNOWLEDGED_COMMITS
          standby   | 2   | 101 | ABANDONED            | CLONE_AND_KEEP_DATA | ACKNOWLEDGED_COMMITS
          crashed   | 4   | 200 | BY_HAND              | REWIND              | DIVERGED
          crashed   | 4   | 200 | BY_HAND COMMITS      | CLONE_AND_KEEP_DATA | ACKNOWLEDGED_COMMITS
          # A part of a record beyond the fork is not worth a clone.
          starting  | 2   | 101 | ABANDONED            | FOLLOW              | NONE
          starting  | 2   | 101 | ABANDONED COMMITS    | CLONE_AND_KEEP_DATA | ACKNOWLEDGED_COMMITS
          starting  | 4   | 200 | ABANDONED            | CLONE_AND_KEEP_DATA | ACKNOWLEDGED_COMMITS
          starting  | 2   | 101 |                      | REWIND              | DIVERGED
          standby   | 2   | 101 | ABANDONED REPLAYED_TO_FORK | FOLLOW        | NONE
          standby   | 2   | 101 | ABANDONED REPLAYED_TO_FORK COMMITS | CLONE_AND_KEEP_DATA | ACKNOWLEDGED_COMMITS
          # The history files can't be trusted.
          standby   | 2   | 99  | DIFFERS              | CLONE_AND_KEEP_DATA | DIFFERENT_WAL
          crashed   | 4   | 200 | BY_HAND BY_HAND_TO_2 | CLONE_AND_KEEP_DATA | DIFFERENT_HISTORY
          crashed   | 5   | 200 | BY_HAND BY_HAND_TO_4 | REWIND              | DIVERGED
          standby   | 1   | 50  |                      | CLONE               | DIFFERENT_HISTORY
          standby   | 3   | 200 | BY_HAND              | CLONE               | DIFFERENT_HISTORY
          crashed   | 2   | 100 | BY_HAND ENDS_AT_FORK | FOLLOW              | NONE
          crashed   | 3   | 200 |                      | CLONE               | DIFFERENT_HISTORY
          crashed   | 3   | 200 | COMMITS              | CLONE_AND_KEEP_DATA | DIFFERENT_HISTORY
          crashed   | 3   | 200 | ABANDONED            | CLONE_AND_KEEP_DATA | DIFFERENT_HISTORY
          """)
  void judgesTheData(
      String server,
      long timeline,
      long lsn,
      @Nullable String facts,
      Verdict verdict,
      Reason reason) {
    RejoinDecision decision =
        RejoinDecision.of(
            evidence(server, new Position(timeline, lsn), facts), Suspicion.STALLED, 0);

    assertThat(decision.verdict()).isEqualTo(verdict);
    assertThat(decision.reason()).isEqualTo(reason);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # suspicion     | rewinds | server    | facts     | verdict             | reason
          FORMER_PRIMARY  | 3       | shut down |           | FOLLOW              | NONE
          FORMER_PRIMARY  | 2       | crashed   |           | REWIND              | DIVERGED
          FORMER_PRIMARY  | 3       | crashed   |           | CLONE               | DIVERGED
          FORMER_PRIMARY  | 3       | crashed   | ABANDONED | CLONE_AND_KEEP_DATA | DIVERGED
          FORCED_FAILOVER | 0       | replaying | COMMITS   | FOLLOW              | NONE
          FORCED_FAILOVER | 0       | standby   | DIFFERS   | CLONE_AND_KEEP_DATA | DIFFERENT_WAL
          RECOVERY_FAILS  | 0       | starting  |           | CLONE               | RECOVERY_FAILS
          RECOVERY_FAILS  | 0       | starting  | COMMITS   | REWIND              | DIVERGED
          RECOVERY_FAILS  | 0       | starting  | ABANDONED | CLONE_AND_KEEP_DATA | RECOVERY_FAILS
          REINIT          | 0       | standby   |           | CLONE               | REQUESTED
          REINIT          | 0       | standby   | ABANDONED | CLONE_AND_KEEP_DATA | REQUESTED
          REINIT          | 0       | crashed   |           | CLONE               | DIVERGED
          """)
  void weighsTheSuspicionAndEarlierRewinds(
      Suspicion suspicion,
      int rewinds,
      String server,
      @Nullable String facts,
      Verdict verdict,
      Reason reason) {
    assertThat(RejoinDecision.of(evidence(server, new Position(2, 99), facts), suspicion, rewinds))
        .isEqualTo(new RejoinDecision(verdict, reason, FORK));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # verdict           | reason               | saves WAL | keeps data | opaque
          CLONE               | DIVERGED             | true      | false      | false
          CLONE               | WAL_REMOVED          | false     | false      | false
          CLONE_AND_KEEP_DATA | ACKNOWLEDGED_COMMITS | true      | true       | false
          CLONE_AND_KEEP_DATA | DIFFERENT_WAL        | false     | true       | true
          CLONE_AND_KEEP_DATA | DIFFERENT_HISTORY    | false     | true       | true
          CLONE_AND_KEEP_DATA | WAL_RESET            | false     | true       | true
          CLONE_AND_KEEP_DATA | OTHER_DATABASE       | false     | true       | true
          CLONE_AND_KEEP_DATA | WAL_REMOVED          | false     | true       | false
          """)
  void cloneKeepsWhatTheDecisionSays(
      Verdict verdict, Reason reason, boolean savesWal, boolean keepsData, boolean opaque) {
    Address source = new Address("db1", 5432);

    assertThat(new RejoinDecision(verdict, reason, FORK).job(source))
        .isEqualTo(
            new Job.Clone(
                source, savesWal ? FORK : null, keepsData, opaque, Job.Clone.Method.BESIDE));
  }

  @ParameterizedTest
  @CsvSource({
    "WAL_RESET, BESIDE, true",
    "WAL_RESET, DISCARDING, false",
    "ACKNOWLEDGED_COMMITS, BESIDE, true",
    "ACKNOWLEDGED_COMMITS, DISCARDING, false"
  })
  void logPromisesToKeepTheDataUnlessTheyAreDiscarded(
      Reason reason, Job.Clone.Method method, boolean promises) {
    String text = new RejoinDecision(Verdict.CLONE_AND_KEEP_DATA, reason, FORK).explain(method);

    assertThat(text.endsWith("its data are kept")).isEqualTo(promises);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # system | role         | requested | verdict             | reason
          ''       | STANDBY      | false     | CLONE               | NO_DATABASE
          1        | STANDBY      | true      |                     |
          1        | HALF_REWOUND | false     | CLONE               | UNUSABLE_DATA
          2        | STANDBY      | false     |                     |
          2        | HALF_REWOUND | false     |                     |
          1        | RESET        | false     | CLONE_AND_KEEP_DATA | WAL_RESET
          2        | STANDBY      | true      | CLONE_AND_KEEP_DATA | OTHER_DATABASE
          2        | HALF_REWOUND | true      | CLONE_AND_KEEP_DATA | OTHER_DATABASE
          """)
  void judgesDataThatCannotBeCompared(
      String system,
      Data.Role role,
      boolean requested,
      @Nullable Verdict verdict,
      @Nullable Reason reason) {
    Server server = system.isEmpty() ? new Server.Empty() : Observations.server("shut down");
    Observation seen =
        Observations.of(
            server, new Data(system, Wal.NONE, 0, role), States.of(Key.SYSTEM.path() + "=1"));

    Optional<RejoinDecision> decision = RejoinDecision.withoutInspection(seen, requested);

    assertThat(decision.map(RejoinDecision::verdict)).isEqualTo(Optional.ofNullable(verdict));
    assertThat(decision.map(RejoinDecision::reason)).isEqualTo(Optional.ofNullable(reason));
  }

  private static Evidence evidence(String server, Position end, @Nullable String words) {
    List<Fact> facts =
        words == null ? List.of() : Arrays.stream(words.split(" ")).map(Fact::valueOf).toList();
    Wal wal = new Wal(end, end.timeline() > FORK.timeline() ? List.of(FORK) : List.of());
    boolean byHand = facts.contains(Fact.BY_HAND);
    boolean crashed = server.equals("crashed") || facts.contains(Fact.HAS_CRASHED);
    Data data =
        new Data(
            "1", wal, end.timeline(), byHand ? Data.Role.UNMANAGED : Data.Role.STANDBY, crashed);
    ClusterState cluster =
        States.of(
            facts.contains(Fact.ABANDONED) ? "abandoned=3" : "abandoned",
            "server/pg1=conn=db1:5432 tl=3 acknowledged=900",
            "server/pg2=conn=db2:5432 tl=2 acknowledged="
                + (facts.contains(Fact.ACKNOWLEDGED) ? end.lsn() : 0));
    Policy.Mode mode = facts.contains(Fact.MODE_OFF) ? Policy.Mode.OFF : Policy.Mode.ON;
    long replayed = facts.contains(Fact.REPLAYED_TO_FORK) ? FORK.lsn() : end.lsn();
    Server state =
        server.equals("standby") ? Observations.idleAt(replayed) : Observations.server(server);
    Observation seen = Observations.of(state, data, cluster).withPolicy(Observations.policy(mode));
    Observation began = seen;
    if (facts.contains(Fact.RAN) || facts.contains(Fact.WAS_DOWN)) {
      Server earlier = Observations.server(facts.contains(Fact.RAN) ? "standby" : "crashed");
      began = Observations.of(earlier, Data.NONE, cluster);
    }
    Job.Result.Inspected found =
        new Job.Result.Inspected(
            SOURCE, 0, 0, facts.contains(Fact.COMMITS), false, facts.contains(Fact.ENDS_AT_FORK));
    long firstByHand =
        facts.contains(Fact.BY_HAND_TO_2)
            ? 2
            : facts.contains(Fact.BY_HAND_TO_4) ? 4 : end.timeline();
    return new Evidence(
        began, seen, found, facts.contains(Fact.DIFFERS), byHand ? firstByHand : 0, end, 0);
  }
}
