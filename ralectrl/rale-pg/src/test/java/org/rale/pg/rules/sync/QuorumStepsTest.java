package org.rale.pg.rules.sync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.ReplicationFixture.words;
import static org.rale.pg.rules.sync.PrimaryFixture.quorum;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Quorum;
import org.rale.pg.rules.ReplicationFixture.Outcome;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.sync.PrimaryFixture.Receiver;

/** The steps by which {@link SyncStandby} changes the key sync and the setting. The token is 1. */
final class QuorumStepsTest {
  private static final Job CHECKPOINTS = new Job.Checkpoint(2);
  private static final Command RELEASE = new Command.SetSyncNames("");

  private final PrimaryFixture f = new PrimaryFixture();
  private final SyncStandby sync =
      new SyncStandby(
          f.out, f.jobs, f.health, f.shortLease, f.witnesses, f.receivers, f.setting, f.progress);

  /** Whether the last step has let other duties follow. */
  private boolean done;

  QuorumStepsTest() {
    f.put("server/b=conn=10.0.0.2:5432");
    f.granting = Set.of(PrimaryFixture.address("b"), PrimaryFixture.address("c"));
    f.setting.starting(Command.NOBODY);
    f.decide(_ -> {});
    f.now += SyncStandby.RECONNECT_MS;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # mode | named | streaming | steps
          ON     | b     | b         | ''
          ON     | b     | c         | sync=a -; set c; prompt; sync=a c
          ON     | b     |           | sync=a -; set stand-in
          STRICT | b     |           | sync=a -; set rale_nobody
          OFF    | b     | b         | sync; set nothing
          # An earlier write may still arrive, and the checkpointer has seen the empty setting.
          ON     |       | b         | sync=a -; set b; prompt; checkpoints; sync=a b
          ON     |       |           | ''
          """)
  void p05KeyIsWeakenedBeforeTheSettingChangesAndStrengthenedAfterwards(
      Policy.Mode mode, @Nullable String named, @Nullable String streaming, String steps) {
    f.mode = mode;
    f.promise(named);
    words(streaming).forEach(name -> f.standby(name, ""));

    assertThat(stepsForASecond()).isEqualTo(steps);
    assertThat(done).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # was fast | is fast | named | streaming | steps
          true       | true    | b c   | b c       | ''
          true       | true    | b     | b c       | sync=a any1(b,c) term=1; set 1 of b, c; prompt
          true       | true    | b c   | b         | sync=a any1(b,c) term=1; set b; prompt; sync=a any1(b) term=1
          true       | true    | b     |           | sync=a -; set stand-in
          false      | true    | b     | b         | sync=a any1(b) term=1
          true       | false   | b     | b         | sync=a b
          true       | false   | b c   | b c       | sync=a -; set b; prompt; sync=a b
          """)
  void p09KeyKeepsAPromiseDuringAChangeAndTheShortLeaseFollowsItsTerm(
      boolean wasFast, boolean fast, String named, @Nullable String streaming, String steps) {
    f.fast = wasFast;
    f.promise(named);
    f.fast = fast;
    words(streaming).forEach(name -> f.standby(name, ""));

    assertThat(stepsForASecond()).isEqualTo(steps);
    assertThat(f.shortLease.active()).isEqualTo(f.seen().cluster().term() != 0);
  }

  @Test
  void p05PromiseThatIsNotEnforcedDoesNotOutlastTheBeginningOfFastFailover() {
    f.standby("b", "");
    f.promise("b");
    f.load("c");
    f.fast = true;

    assertThat(stepsForASecond()).isEqualTo("sync=a -; set b; prompt; sync=a any1(b) term=1");
  }

  @Test
  void p09WriteWithATermNeverEndsTheShortLease() {
    f.fast = true;
    f.standby("c", "");
    f.promise("b");
    Outcome bridged = stepAfter(0);
    assertThat(bridged.written()).contains("sync=a any1(b,c) term=1");
    f.put("sync");

    f.decide(bridged.write().confirmed());

    assertThat(f.shortLease.active()).isTrue();
  }

  @Test
  void p09ModeOffEndsTheShortLeaseBeforeItRemovesTheKey() {
    f.fast = true;
    f.standby("b", "");
    f.promise("b");
    f.fast = false;
    f.mode = Policy.Mode.OFF;

    assertThat(stepsForASecond()).isEqualTo("sync=a -; sync; set nothing");
  }

  @Test
  void p09ShortLeaseOutlastsAWriteUnlessTheStoreThenShowsNoTerm() {
    f.fast = true;
    f.promise("b");
    Outcome weakened = stepAfter(0);
    assertThat(weakened.written()).contains("sync=a -");

    f.decide(weakened.write().confirmed());

    assertThat(f.shortLease.active()).isTrue();
  }

  @Test
  void p09TermIsWrittenOnlyOnceTheStandbyGrantsTheLease() {
    f.standby("b", "");
    f.promise("b");
    f.fast = true;
    f.granting = Set.of();
    stepAfter(0);
    assertThat(stepAfter(100).write()).isNull();
    assertThat(done).isTrue();

    f.granting = Set.of(PrimaryFixture.address("b"));

    assertThat(stepAfter(100).written()).contains("sync=a any1(b) term=1");
    assertThat(done).isFalse();
  }

  @Test
  void p09UnconfirmedTermIsOverwrittenBeforeTheShortLeaseEnds() {
    f.standby("b", "");
    f.promise("b");
    f.fast = true;
    stepAfter(0);
    assertThat(stepAfter(100).written()).contains("sync=a any1(b) term=1");
    f.fast = false;

    assertThat(stepsForASecond()).isEqualTo("sync=a b");
    assertThat(f.shortLease.active()).isFalse();
  }

  @Test
  void p05UnconfirmedPromiseIsOverwrittenBeforeCommitsStopWaiting() {
    Receiver b = f.standby("b", "");
    confirm(stepAfter(0));
    f.load("b");
    assertThat(msUntilNamed()).isNotNull();
    f.disconnect(b);

    assertThat(stepsForASecond()).isEqualTo("sync=a -; set stand-in");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ON", "OFF"})
  void p05SettingStaysUntilTheStoreHasConfirmedTheWeakerKey(Policy.Mode mode) {
    f.mode = mode;
    f.promise("b");

    for (int attempt = 0; attempt < 2; attempt++) {
      Outcome outcome = stepAfter(100);
      assertThat(outcome.write()).isNotNull();
      assertThat(outcome.commands()).isEmpty();
      assertThat(done).isFalse();
    }
  }

  @Test
  void p06FirstWriteOnATimelineRecordsThePosition() {
    f.standby("b", "").flushed = 450;
    f.promise("b");
    f.put("position=2 100");

    assertThat(confirm(stepAfter(0)).log()).isEmpty();
    assertThat(f.seen().cluster().position()).isEqualTo(new Position(3, 500));
    assertThat(acknowledged()).isEqualTo(450);
  }

  @Test
  void p06PrimaryThatGoesOnAloneCountsAllItsWalAsAcknowledged() {
    f.promise("b");

    assertThat(confirm(stepAfter(0)).log()).containsExactly("no standby is synchronous");
    assertThat(acknowledged()).isEqualTo(500);
  }

  @Test
  void p05StandbyIsNamedOnceItHasWhatWasCommittedWithoutIt() {
    Receiver b = joining("b");
    assertThat(stepAfter(0).pollsSoon()).isTrue();
    f.lsn = 600;
    assertThat(stepAfter(0).write()).as("by the report that showed the setting").isNull();
    f.lsn = 700;
    b.flushed = 699;
    assertThat(stepAfter(1).write()).isNull();
    f.lsn = 800;
    b.flushed = 700;

    assertThat(confirm(stepAfter(1)).log()).containsExactly("b is synchronous");
    assertThat(f.seen().cluster().quorum()).isEqualTo(quorum("b"));
    assertThat(acknowledged()).isEqualTo(700);
  }

  @ParameterizedTest
  @ValueSource(strings = {"restart", "new connection", "other setting", "lost standby", "mode off"})
  void p05BarrierIsTakenAgainAfterCommitsMayHaveGoneUnconfirmed(String event) {
    Receiver b = joining("b");
    f.lsn = 600;
    stepAfter(0);
    stepAfter(1);
    switch (event) {
      case "restart" -> f.health.start(f.seen(), new Command.Resume("b"));
      case "new connection" -> {
        Receiver unknown = f.connect("b", "10.9.9.9", 1);
        stepAfter(1);
        f.disconnect(unknown);
      }
      case "other setting" -> {
        f.load(Command.ALONE);
        confirm(stepAfter(1));
        stepAfter(1);
        f.load("b");
      }
      case "lost standby" -> {
        f.report("b", "lead=off");
        f.load(Command.ALONE);
        stepAfter(1);
        f.report("b", "lead=on");
        f.load("b");
      }
      default -> {
        f.mode = Policy.Mode.OFF;
        stepAfter(1);
        f.mode = Policy.Mode.ON;
      }
    }
    f.lsn = 700;
    b.flushed = 600;

    assertThat(msUntilNamed()).isNull();
    b.flushed = 700;
    assertThat(msUntilNamed()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"b", "c"})
  void p05NoStandbyIsNamedWhileASenderHasNotReadTheSetting(String sender) {
    joining("b");
    f.standby("c", "");
    f.disobedient = Set.of(sender);
    assertThat(msUntilNamed()).isNull();

    f.disobedient = Set.of();

    assertThat(msUntilNamed()).isEqualTo(100);
  }

  @Test
  void p05QuorumIsNamedOnlyOnceEachReceiverIsConfirmed() {
    f.fast = true;
    joining("b c");
    f.report("c", "receiver=0");
    assertThat(msUntilNamed()).isNull();

    f.report("c", "receiver=4000");

    assertThat(msUntilNamed()).isEqualTo(100);
  }

  @Test
  void p05SendersGetHalfASecondToReadAHigherCount() {
    f.fast = true;
    joining("b c d");
    stepAfter(0);
    assertThat(stepAfter(500).write()).isNull();

    assertThat(confirm(stepAfter(1)).log()).containsExactly("2 of b, c, d are synchronous");
  }

  @Test
  void p05AfterAnEmptySettingAStandbyIsNamedOnlyOnceCheckpointsHaveSucceeded() {
    f.setting.starting("");
    joining("b");
    Outcome first = stepAfter(0);
    assertThat(first.jobs()).containsExactly(CHECKPOINTS);
    assertThat(first.actions()).anyMatch(Action.Transition.class::isInstance);
    assertThat(msUntilNamed()).isNull();

    Outcome failed = f.decide(seen -> f.jobs.ended(seen, new Job.Result.Failed("no room")));
    assertThat(failed.code()).isEqualTo(ProblemCode.SYNC_STANDBY_FAILED);
    assertThat(failed.actions()).anyMatch(Action.Transition.class::isInstance);
    assertThat(stepAfter(999).jobs()).isEmpty();
    Outcome retried = stepAfter(1);
    assertThat(retried.jobs()).containsExactly(CHECKPOINTS);
    assertThat(retried.actions()).noneMatch(Action.Transition.class::isInstance);

    f.jobs.ended(f.seen(), new Job.Result.Done());
    assertThat(msUntilNamed()).isEqualTo(100);
  }

  @Test
  void p05CheckpointsAreRepeatedIfTheSettingWasEmptyMeanwhile() {
    f.setting.starting("");
    joining("b");
    stepAfter(0);
    f.setting.set("");
    f.jobs.ended(f.seen(), new Job.Result.Done());

    assertThat(stepAfter(100).jobs()).containsExactly(CHECKPOINTS);
  }

  @ParameterizedTest
  @CsvSource({"b, rale_nobody", "rale_nobody, b"})
  void p05SettingIsAppliedUntilBothTheServerAndItsFileHaveIt(String loaded, String inFile) {
    f.standby("b", "");
    f.names = loaded;
    f.namesInFile = inFile;
    confirm(stepAfter(0));

    assertThat(stepAfter(100).commands()).containsExactly(new Command.SetSyncNames("b"));
    assertThat(done).isFalse();

    f.failure = "the file is read-only";
    Outcome failed = stepAfter(100);
    assertThat(failed.commands()).isEmpty();
    assertThat(failed.code()).isEqualTo(ProblemCode.COMMAND_FAILED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ON", "OFF"})
  void p05NoOtherDutyFollowsUntilALonePrimaryHasItsSetting(Policy.Mode mode) {
    f.mode = mode;
    confirm(stepAfter(0));

    assertThat(stepAfter(0).commands())
        .containsExactly(new Command.SetSyncNames(mode == Policy.Mode.ON ? Command.ALONE : ""));
    assertThat(done).isFalse();
  }

  @Test
  void standbyIsPromptedOnlyOnceItsSenderIsSynchronous() {
    f.standby("b", "");
    confirm(stepAfter(0));
    stepAfter(0);
    f.load("b");
    f.disobedient = Set.of("b");
    assertThat(stepAfter(0).commands()).isEmpty();

    f.disobedient = Set.of();

    assertThat(stepAfter(0).commands()).containsExactly(new Command.PromptStandbys());
  }

  @Test
  void standInRunsWhileThePrimaryIsAloneAndEndsWhenAStandbyJoins() {
    f.load(Command.ALONE);
    assertThat(stepAfter(0).commands()).containsExactly(new Command.StartStandIn());

    joining("b");

    assertThat(stepAfter(0).commands()).containsExactly(new Command.StopStandIn());
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # mode, report of b, problem
          STRICT, lead=off,    WAITING_FOR_SYNC_STANDBY
          STRICT, lead=on,
          ON,     lead=off,
          ON,     delayed=1,   STANDBY_DELAYS_COMMITS
          """)
  void statusSaysWhyNoStandbyIsSynchronous(
      Policy.Mode mode, String report, @Nullable ProblemCode code) {
    f.mode = mode;
    f.mayAwaitReplay = true;
    f.standby("b", report);
    stepsForASecond();

    assertThat(stepAfter(0).code()).isEqualTo(code);
  }

  @Test
  void standbyThatIsPassedOverForAnotherReasonIsNotSaidToDelayCommits() {
    f.mayAwaitReplay = true;
    f.standby("b", "receiver=0");
    stepAfter(0);
    f.now += 3000;
    stepsForASecond();

    assertThat(stepAfter(0).problem()).isNull();
  }

  @Test
  void p09StatusNamesTheServerThatPreventsFastFailover() {
    f.fast = true;
    f.standby("b", "fast=0");

    Outcome outcome = stepAfter(0);

    assertThat(outcome.code()).isEqualTo(ProblemCode.FAST_FAILOVER_INACTIVE);
    assertThat(outcome.problem().text()).contains("fast on b");
  }

  @Test
  void delayedStandbyIsNoProblemBesideAnother() {
    f.mayAwaitReplay = true;
    joining("b");
    f.standby("c", "delayed=1");

    assertThat(stepAfter(0).problem()).isNull();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # restarted, report of b,   setting, weakened after
          true,        state=replica, b,       2000
          false,       state=replica, b,       0
          true,        state=dead,    b,       0
          true,        state=replica, c,       0
          """)
  void p12RunningStandbyGetsTwoSecondsToReconnectAfterARestart(
      boolean restarted, String report, String setting, long weakenedAfterMs) {
    f.report("b", report);
    f.promise("b");
    f.load(setting);
    if (restarted) {
      f.health.start(f.seen(), new Command.Resume(setting));
    }
    assertThat(stepAfter(0).pollsSoon()).isEqualTo(weakenedAfterMs > 0);
    assertThat(done).isFalse();

    assertThat(f.msUntil(3000, () -> stepAfter(0).write() != null)).isEqualTo(weakenedAfterMs);
  }

  @Test
  void p12StandbyThatIsBackAfterARestartNeedsNoWait() {
    f.standby("b", "");
    f.promise("b");
    f.health.start(f.seen(), new Command.Resume("b"));

    stepAfter(0);

    assertThat(done).isTrue();
  }

  @Test
  void p12PrimaryThatLosesItsSessionAgainAndAgainStillGoesOnAlone() {
    f.report("b", "state=replica");
    f.promise("b");
    f.refuse(500);
    stepAfter(0);
    stepAfter(1000);
    f.instead = null;

    assertThat(stepAfter(999).write()).isNull();
    assertThat(stepAfter(1).written()).contains("sync=a -");
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # witnesses, report of b, setting, goes on alone after
          silent,      disk=ok,     b,       10000
          against a,   disk=ok,     b,
          against b,   disk=ok,     b,       0
          silent,      disk=slow,   b,       0
          silent,      disk=ok,     c,       0
          """)
  void p12PrimaryDoesNotGoOnAloneWhileItMayBeAtFaultAndCouldBeReplaced(
      String witnesses, String report, String setting, @Nullable Long aloneAfterMs) {
    f.fast = true;
    f.disconnect(f.standby("b", report));
    f.promise("b");
    f.load(setting);
    stepAfter(0);

    Long ms =
        f.msUntil(
            11_000,
            () -> {
              switch (witnesses) {
                case "against a" -> f.witness("b", "a");
                case "against b" -> f.witness("a", "b");
                default -> {}
              }
              return stepAfter(0).write() != null;
            });

    assertThat(ms).isEqualTo(aloneAfterMs);
    assertThat(done).isFalse();
  }

  @Test
  void p12InquiryHoldsUpNoOtherDutyWhileTheQuorumStays() {
    f.fast = true;
    f.standby("b", "");
    f.promise("b");
    stepAfter(0);
    f.witness("b", "a");

    stepAfter(0);

    assertThat(done).isTrue();
  }

  @Test
  void p12DeadlineDropsAStandbyThatNothingElseHasFoundStalled() {
    f.probeDisk("read-only");
    f.standby("b", "");
    f.promise("b");
    f.lsn = 600;

    assertThat(f.msUntil(11_000, () -> stepAfter(0).write() != null)).isEqualTo(10_000);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # mode | named | report of b            | report of c | goes on alone after
          ON     | b     | streaming=1            | streaming=0 | 10000
          ON     | b     | streaming=0            | streaming=1 | 7000
          ON     | b     | streaming=0 state=dead | streaming=1 | 0
          ON     | b c   | streaming=0            | streaming=1 | 10000
          ON     | b c d | streaming=0            | streaming=1 | 7000
          ON     |       | streaming=1            | streaming=1 | 0
          STRICT | b     | streaming=0 state=dead | streaming=0 |
          """)
  void p12PrimaryWithoutASessionWaitsForItsStandbysAsLongAsTheirReportsJustify(
      Policy.Mode mode, @Nullable String named, String ofB, String ofC, @Nullable Long afterMs) {
    f.mode = mode;
    f.fast = true;
    f.standby("b", ofB);
    f.standby("c", ofC);
    f.promise(named);
    f.refuse(600);
    assertThat(stepAfter(0).pollsSoon()).isEqualTo(Long.valueOf(7000).equals(afterMs));

    assertThat(f.msUntil(11_000, () -> stepAfter(0).written().contains("sync=a -")))
        .isEqualTo(afterMs);
  }

  @Test
  void p05PrimaryWithoutASessionEmptiesTheSettingOnlyAfterTheKeyAndAgainIfCommitsStillWait() {
    f.promise("b");
    f.refuse(600);
    assertThat(stepAfter(0).commands()).isEmpty();
    Outcome weakened = stepAfter(0);
    assertThat(weakened.commands()).isEmpty();
    confirm(weakened);

    assertThat(stepAfter(0).commands()).containsExactly(RELEASE);
    assertThat(stepAfter(0).commands()).isEmpty();
    assertThat(f.msUntil(11_000, () -> stepAfter(0).commands().contains(RELEASE)))
        .isEqualTo(10_000);
    assertThat(stepAfter(100).commands()).isEmpty();
  }

  @Test
  void p05PrimaryWithoutASessionDoesNotTakeItsOwnBridgeForAnEmptyPromise() {
    f.fast = true;
    f.standby("c", "");
    f.promise("b");
    confirm(stepAfter(0));
    f.put("node/c");
    f.refuse(600);

    assertThat(stepsForASecond()).isEqualTo("sync=a -; set nothing");
  }

  @Test
  void p12StandbyThatExhaustedTheDeadlineWithoutASessionIsNotChosenAgain() {
    f.standby("b", "");
    f.promise("b");
    f.lsn = 600;
    f.refuse(600);
    assertThat(f.msUntil(11_000, () -> stepAfter(0).write() != null)).isNotNull();

    assertThat(f.progress.hasTimedOut("b")).isTrue();
  }

  @Test
  void lostSessionDoesNotCostAWorkingStandIn() {
    f.load(Command.ALONE);
    f.connect(Command.STAND_IN, "", 0);
    stepAfter(0);
    f.refuse(0);
    assertThat(stepsForASecond()).isEqualTo("sync=a -");

    f.crashes++;
    f.refuse(0);

    assertThat(stepsForASecond()).isEqualTo("set nothing");
  }

  @Test
  void p05ModeOffEmptiesTheSettingOnceForEachLossOfTheSession() {
    f.mode = Policy.Mode.OFF;
    f.promise("b");
    f.refuse(600);
    assertThat(stepsForASecond()).isEqualTo("sync; set nothing");
    f.instead = null;
    stepAfter(0);
    f.refuse(600);

    assertThat(stepsForASecond()).isEqualTo("set nothing");
  }

  /** Connects standbys that PostgreSQL waits for and the key lacks. Returns the first. */
  private Receiver joining(String names) {
    f.load(quorum(names).names());
    return words(names).stream().map(name -> f.standby(name, "")).toList().getFirst();
  }

  private long acknowledged() {
    return f.seen().cluster().server("a").acknowledged().lsn();
  }

  private @Nullable Long msUntilNamed() {
    return f.msUntil(
        1000, () -> stepAfter(0).written().stream().anyMatch(key -> key.matches("sync=a [^-].*")));
  }

  /** Carries out whatever is decided, and describes that. */
  private String stepsForASecond() {
    List<String> steps = new ArrayList<>();
    for (int poll = 0; poll < 10; poll++) {
      Outcome outcome = stepAfter(100);
      for (Command command : outcome.commands()) {
        if (command instanceof Command.SetSyncNames(String names)) {
          f.load(names);
          steps.add("set " + describe(names));
        } else if (command instanceof Command.PromptStandbys) {
          steps.add("prompt");
        }
      }
      if (outcome.jobs().contains(CHECKPOINTS)) {
        steps.add("checkpoints");
        f.jobs.ended(f.seen(), new Job.Result.Done());
      }
      outcome.written().stream().filter(key -> key.startsWith("sync")).forEach(steps::add);
      if (outcome.write() != null) {
        confirm(outcome);
      }
    }
    return String.join("; ", steps);
  }

  private static String describe(String names) {
    return switch (names) {
      case "" -> "nothing";
      case Command.ALONE -> "stand-in";
      default -> Quorum.parseNames(names).toString();
    };
  }

  /** Applies the write of a step, and returns what its confirmation causes. */
  private Outcome confirm(Outcome step) {
    f.put(step.written().toArray(String[]::new));
    return f.decide(step.write().confirmed());
  }

  private Outcome stepAfter(long ms) {
    f.now += ms;
    return f.decide(seen -> {
      f.lock.renewed(seen, new AgentInput.Exchanged(0, f.ttlMs, seen.cluster(), false, ""), f.now);
      f.shortLease.renewed(seen, f.now);
      f.setting.observe(seen);
      if (seen.server() instanceof Server.Unavailable refusing) {
        sync.stepWithoutSession(seen, refusing);
      } else {
        f.receivers.step(seen, f.primary());
        f.progress.step(seen, f.primary());
        done = sync.step(seen, f.primary());
      }
    });
  }
}
