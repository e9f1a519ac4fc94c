package org.rale.pg.rules.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.repair.StandbyFixture.B;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.ReplicationFixture.Outcome;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.Wal;
import org.rale.pg.rules.repair.RejoinDecision.Suspicion;

/** The source has left timeline 3 at LSN 500, where the standby's WAL ends at first. */
final class RepairTest {
  private static final Position FORK = new Position(3, 500);
  private static final Wal THEIRS = new Wal(new Position(4, 900), List.of(FORK));
  private static final Job.Result FOUND = found(0, 0, false);
  private static final Job.Result DONE = new Job.Result.Done();
  private static final Job.Result BROKEN = new Job.Result.Failed("broken");
  private static final Job INSPECT = new Job.Inspect(B);
  private static final Job REWIND = new Job.Rewind(B, FORK);
  private static final Job.Clone CLONE = new Job.Clone(B, null, /* keep= */ false);
  private static final Command STOP = new Command.Stop();

  private final StandbyFixture f = new StandbyFixture();
  private final Repair repair = f.repair;
  private Upstream source = StandbyFixture.source(Upstream.State.PRIMARY, 1);

  /** Whether the last step has found a repair under way. */
  private boolean underWay;

  RepairTest() {
    step();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # source, maintenance, another job runs, proceeds
          PRIMARY,  false,       false,            true
          PROMOTED, false,       false,            true
          BUSY,     false,       false,            false
          PRIMARY,  true,        false,            false
          PRIMARY,  false,       true,             false
          """)
  void jobsNeedASourceThatAcceptsWritesAndNoMaintenance(
      Upstream.State state, boolean paused, boolean busy, boolean proceeds) {
    planClone(null);
    source = StandbyFixture.source(state, 1);
    f.put(paused ? "pause=1" : "pause");
    if (busy) {
      f.jobs.run(new Job.TrialStart(), (_, _) -> {});
    }

    Outcome inspection = beginInspection(Suspicion.FORCED_FAILOVER);
    assertThat(inspection.jobs()).isEqualTo(proceeds ? List.of(INSPECT) : List.of());
    assertThat(inspection.pollsSoon()).isTrue();
    if (proceeds) {
      end(FOUND);
    }
    assertThat(step().jobs()).hasSize(proceeds ? 1 : 0);
    assertThat(underWay).isTrue();
  }

  @Test
  void p07FailedInspectionIsOnlyRepeated() {
    f.stop(Server.Ending.CLEAN);
    inspect(Suspicion.FORMER_PRIMARY, new Job.Result.Refused("wrong password"));

    assertThat(repair.activity()).isEmpty();
    assertThat(repair.cleared(f.seen())).isFalse();
    assertThat(beginInspection(Suspicion.FORMER_PRIMARY).code())
        .isEqualTo(ProblemCode.PRIMARY_UNREACHABLE);
    assertThat(msUntilInspected()).isEqualTo(3000);
  }

  @Test
  void problemEndsWithASuccessfulInspection() {
    inspect(Suspicion.FORCED_FAILOVER, new Job.Result.Refused("wrong password"));
    f.now += 3000;
    inspect(Suspicion.FORCED_FAILOVER, FOUND);

    assertThat(beginInspection(Suspicion.FORCED_FAILOVER).problem()).isNull();
  }

  @ParameterizedTest
  @CsvSource({"nothing, true", "restart, false", "lost primary, false", "withdrawal, false"})
  void p07OutdatedInspectionDecidesNothing(String event, boolean planned) {
    f.reinit = true;
    step();
    beginInspection(Suspicion.REINIT);
    switch (event) {
      case "restart" -> f.health.start(f.seen(), new Command.Start(B, ""));
      case "lost primary" -> repair.forgetPrimary();
      case "withdrawal" -> {
        f.reinit = false;
        step();
      }
      default -> {}
    }

    end(FOUND);

    assertThat(repair.activity().isPresent()).isEqualTo(planned);
  }

  @ParameterizedTest
  @CsvSource({"FORMER_PRIMARY, true", "FORCED_FAILOVER, false", "STALLED, false"})
  void p16OnlyTheInspectionOfAFormerPrimaryClearsIt(Suspicion suspicion, boolean cleared) {
    inspect(suspicion, FOUND);

    assertThat(repair.cleared(f.seen())).isEqualTo(cleared);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # ran when it was inspected, started since, stays cleared on another timeline
          false,                       false,         true
          false,                       true,          false
          true,                        false,         false
          """)
  void p16PromotionByHandVoidsTheClearance(boolean ran, boolean started, boolean cleared) {
    if (!ran) {
      f.stop(Server.Ending.IN_RECOVERY);
    }
    inspect(Suspicion.FORMER_PRIMARY, FOUND);
    if (started) {
      repair.noteStart(f.seen());
    }
    assertThat(repair.cleared(f.seen())).isTrue();

    f.timeline = 5;

    assertThat(repair.cleared(f.seen())).isEqualTo(cleared);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # source, timeline, state,     forgets, cancels the job
          b,        4,        PRIMARY,   false,   false
          b,        5,        PRIMARY,   true,    false
          c,        4,        PRIMARY,   true,    true
          c,        5,        NOT_READY, false,   false
          """)
  void p16NewPrimaryOrTimelineVoidsThePlanAndOnlyANewPrimaryTheJob(
      String name, long timeline, Upstream.State state, boolean forgets, boolean cancels) {
    inspect(Suspicion.FORMER_PRIMARY, FOUND);
    beginRewind();
    source = new Upstream(name, StandbyFixture.address(name), timeline, state, 2, 0);

    assertThat(step().actions().contains(new Action.Cancel())).isEqualTo(cancels);
    assertThat(underWay).as("while the job runs").isTrue();
    assertThat(repair.activity().isEmpty()).isEqualTo(forgets);
    assertThat(repair.cleared(f.seen())).isEqualTo(!forgets);
  }

  @Test
  void p07InspectionIsCanceledByANewTimeline() {
    beginInspection(Suspicion.STALLED);
    source = new Upstream("b", B, 5, Upstream.State.PRIMARY, 2, 0);

    assertThat(step().actions()).contains(new Action.Cancel());
    assertThat(underWay).isFalse();
  }

  @Test
  void p16RunningServerIsStoppedRewoundAndCleared() {
    f.lsn = 600;
    inspect(Suspicion.STALLED, FOUND);
    repair.noteStart(f.seen());
    assertThat(step().commands()).containsExactly(STOP);
    f.stop(Server.Ending.IN_RECOVERY);
    assertThat(step().jobs()).containsExactly(REWIND);

    end(DONE);

    f.timeline = 4;
    assertThat(repair.cleared(f.seen())).isTrue();
    assertThat(repair.activity()).isEmpty();
    assertThat(repair.mayClone()).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # ending,    crashed, recovers
          CRASHED,     true,    true
          IN_RECOVERY, true,    true
          IN_RECOVERY, false,   false
          CLEAN,       true,    false
          ,            true,    false
          """)
  void p16RewindWaitsForThePrimarysCheckpointButCrashRecoveryDoesNot(
      Server.@Nullable Ending ending, boolean crashed, boolean recovers) {
    source = StandbyFixture.source(Upstream.State.PROMOTED, 1);
    f.lsn = 600;
    f.crashed = crashed;
    if (ending != null) {
      f.stop(ending);
    }
    inspect(Suspicion.FORMER_PRIMARY, FOUND);

    assertThat(step().jobs()).isEqualTo(recovers ? List.of(new Job.Recover(FORK)) : List.of());
    end(new Job.Result.Failed("no room"));
    Outcome next = step();
    assertThat(next.jobs()).isEmpty();
    assertThat(next.commands()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # results,           next job is a clone
          failed failed,       false
          failed done failed,  true
          failed refused done, false
          hopeless,            true
          hopeless streams,    false
          """)
  void p16CloneFollowsThreeRewindsThatHaveNotHelped(String results, boolean clones) {
    for (String result : StandbyFixture.words(results)) {
      if (result.equals("streams")) {
        repair.succeeded();
        step();
        continue;
      }
      beginRewind();
      end(
          switch (result) {
            case "done" -> DONE;
            case "failed" -> new Job.Result.Failed("it has failed");
            case "refused" -> new Job.Result.Refused("no login");
            default -> new Job.Result.NeedsClone("a database was copied");
          });
      assertThat(repair.cleared(f.seen())).isEqualTo(result.equals("done"));
      f.now += 5000;
    }

    inspect(Suspicion.FORMER_PRIMARY, FOUND);

    assertThat(step().jobs()).containsExactly(clones ? new Job.Clone(B, FORK, false) : REWIND);
  }

  @Test
  void p16FailedClonesDoNotCountAsRewinds() {
    for (int attempt = 0; attempt < 3; attempt++) {
      cloneEmptyDirectory();
      end(BROKEN);
      f.now += 5000;
    }
    f.stop(Server.Ending.CLEAN);

    inspect(Suspicion.FORMER_PRIMARY, FOUND);

    assertThat(step().jobs()).containsExactly(REWIND);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void onlyARefusedCloneIsAnObstacleToTheRequest(boolean rewinds) {
    f.reinit = true;
    step();
    if (rewinds) {
      beginRewind();
    } else {
      cloneEmptyDirectory();
    }

    end(rewinds ? new Job.Result.Refused("no login") : BROKEN);

    assertThat(repair.request.obstacle()).isEmpty();
    assertThat(repair.request.isDue(f.seen())).isTrue();
  }

  @Test
  void p16LogSaysWhyARewindIsHopeless() {
    beginRewind();

    assertThat(end(new Job.Result.NeedsClone("a database was copied")).log())
        .containsExactly("this server is cloned instead of being rewound: a database was copied");
  }

  @Test
  void p16FailedRewindVoidsAnEarlierClearance() {
    inspect(Suspicion.FORMER_PRIMARY, FOUND);
    beginRewind();

    end(new Job.Result.Failed("it has failed"));

    assertThat(repair.cleared(f.seen())).isFalse();
    assertThat(beginInspection(Suspicion.STALLED).code()).isEqualTo(ProblemCode.REWIND_FAILED);
  }

  @Test
  void p07CommitsOfModeOffAreKept() {
    f.mode = Policy.Mode.OFF;
    f.lsn = 600;
    f.stop(Server.Ending.CLEAN);
    repair.noteFlushed(new Position(3, 600));

    inspect(Suspicion.FORMER_PRIMARY, new Job.Result.Inspected(THEIRS, 0, 0, true, false, false));

    assertThat(step().jobs()).containsExactly(new Job.Clone(B, FORK, /* keep= */ true));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void p07DifferentWalHoldsTheServerBackUntilItIsClonedOrStreams(boolean cloned) {
    f.put("abandoned=3");
    f.stop(Server.Ending.IN_RECOVERY);
    inspect(Suspicion.FORCED_FAILOVER, found(0, 0, /* differs= */ true));
    repair.forgetPrimary();
    step();
    inspect(Suspicion.FORCED_FAILOVER, FOUND);
    assertThat(repair.holdsBack(f.seen(), source)).isTrue();

    if (cloned) {
      assertThat(step().jobs())
          .containsExactly(new Job.Clone(B, null, true, true, Job.Clone.Method.BESIDE));
      end(DONE);
    } else {
      repair.succeeded();
    }

    assertThat(repair.holdsBack(f.seen(), source)).isFalse();
    assertThat(repair.activity()).isEmpty();
  }

  @Test
  void p15ServerIsStoppedOnlyForACloneThatWasFoundPossible() {
    planClone(null);
    Outcome checking = step();
    assertThat(checking.jobs()).containsExactly(new Job.CheckClone(CLONE));
    assertThat(checking.commands()).isEmpty();
    end(DONE);
    assertThat(step().commands()).containsExactly(STOP);

    inspect(Suspicion.REINIT, FOUND);

    assertThat(step().jobs()).as("for a new plan").containsExactly(new Job.CheckClone(CLONE));
  }

  @ParameterizedTest
  @CsvSource({"true, NO_ROOM_FOR_CLONE", "false, CLONE_FAILED"})
  void p15RefusedCloneLeavesTheStandbyInService(boolean noRoom, ProblemCode code) {
    Job.Result refusal = noRoom ? new Job.Result.NoRoom("full") : new Job.Result.Refused("no");
    planClone(null);
    step();
    end(refusal);

    assertThat(step().commands()).isEmpty();
    assertThat(underWay).isFalse();
    assertThat(repair.request.obstacle().map(Problem::code)).contains(code);
    assertThat(msUntilInspected()).isEqualTo(3000);
  }

  @Test
  void cloneThatKeepsBeingRefusedIsAnnouncedOnce() {
    assertThat(planClone(null).log()).containsExactly("a clone is needed: a clone was requested");
    step();
    assertThat(end(new Job.Result.NoRoom("full")).actions())
        .containsExactly(new Action.Transition("repair", "cloning", "idle", "the job has failed"));
    f.now += 10_000;

    assertThat(inspect(Suspicion.REINIT, FOUND).actions()).isEmpty();
    step();
    assertThat(end(new Job.Result.NoRoom("full")).actions()).isEmpty();
  }

  @Test
  void obstacleEndsWhenTheCloneBegins() {
    planClone(null);
    step();
    end(new Job.Result.NoRoom("full"));
    f.now += 10_000;
    f.stop(Server.Ending.IN_RECOVERY);
    inspect(Suspicion.REINIT, FOUND);

    Outcome begun = step();

    assertThat(begun.jobs()).containsExactly(CLONE);
    assertThat(begun.code()).as("until it succeeds").isEqualTo(ProblemCode.NO_ROOM_FOR_CLONE);
    assertThat(repair.request.obstacle()).isEmpty();
  }

  @Test
  void refusedRequestCanBeRepeatedWithoutAPause() {
    planClone(null);
    step();
    end(new Job.Result.NoRoom("full"));

    repair.retryNow();

    assertThat(repair.request.isDue(f.seen())).isTrue();
    assertThat(msUntilInspected()).isZero();
  }

  @Test
  void p15NewTermsAreTriedAtOnce() {
    planClone(null);
    step();
    end(new Job.Result.NoRoom("full"));
    f.consent = new Consent.ToReinit(1, /* discards= */ false);
    step();

    Outcome inspection = beginInspection(Suspicion.REINIT);

    assertThat(inspection.jobs()).containsExactly(INSPECT);
    assertThat(inspection.problem()).isNull();
  }

  @Test
  void p15CheckOfAWithdrawnPlanIsIgnored() {
    planClone(null);
    step();
    f.consent = new Consent.ToReinit(1, /* discards= */ false);
    step();

    end(new Job.Result.NoRoom("full"));

    assertThat(repair.request.obstacle()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void p15LapsedConsentVoidsThePlanUnlessTheOverwritingHasBegun(boolean begun) {
    f.stop(Server.Ending.IN_RECOVERY);
    planClone(/* discards= */ true);
    if (begun) {
      assertThat(step().jobs()).containsExactly(CLONE.by(Job.Clone.Method.DISCARDING));
    }
    f.put("last=b");

    assertThat(step().jobs()).isEmpty();
    assertThat(repair.activity().isPresent()).isEqualTo(begun);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # in place, key,      begins
          true,       sync=b c, true
          true,       sync,     true
          true,       sync=b a, false
          true,       sync=a -, false
          false,      sync=b a, true
          """)
  void p15DataAreNotOverwrittenWhileTheKeySyncNamesThem(
      boolean inPlace, String key, boolean begins) {
    f.stop(Server.Ending.IN_RECOVERY);
    f.put(key);
    planClone(inPlace ? false : null);

    Outcome outcome = step();

    Job clone = inPlace ? CLONE.by(Job.Clone.Method.IN_PLACE) : CLONE;
    assertThat(outcome.jobs()).isEqualTo(begins ? List.of(clone) : List.of());
    assertThat(outcome.code()).isEqualTo(begins ? null : ProblemCode.WAITING_FOR_OTHER_SERVER);
  }

  @Test
  void p15OverwritingIsCanceledIfALateWriteNamesTheServer() {
    f.stop(Server.Ending.IN_RECOVERY);
    planClone(/* discards= */ false);
    step();
    assertThat(step().actions()).isEmpty();

    f.put("sync=b a");

    assertThat(step().actions()).containsExactly(new Action.Cancel());
  }

  @Test
  void failedCloneIsRetriedAtGrowingIntervals() {
    for (long seconds : List.of(5, 5, 5, 10, 20, 40, 80, 160, 300, 300)) {
      assertThat(cloneEmptyDirectory()).containsExactly(CLONE);
      assertThat(end(BROKEN).log())
          .containsExactly("broken; the next attempt is in " + seconds + " s");
      f.now += seconds * 1000 - 1;
      assertThat(cloneEmptyDirectory()).isEmpty();
      f.now++;
    }
  }

  @Test
  void failedCloneIsReportedWithItsHintAndRetriedOnRequest() {
    for (int attempt = 0; attempt < 5; attempt++) {
      assertThat(cloneEmptyDirectory()).containsExactly(CLONE);
      assertThat(end(new Job.Result.Failed("broken", "mend it")).log())
          .containsExactly("broken; the next attempt is in 5 s");
      assertThat(f.decide(this::replace).problem())
          .isEqualTo(Problem.of(ProblemCode.CLONE_FAILED, "broken", "mend it"));
      repair.retryNow();
    }
  }

  @Test
  void successfulCloneEndsTheGrowthOfTheIntervals() {
    for (Job.Result result : List.of(BROKEN, BROKEN, BROKEN, DONE)) {
      assertThat(cloneEmptyDirectory()).containsExactly(CLONE);
      end(result);
      f.now += 5000;
    }
    cloneEmptyDirectory();

    assertThat(end(BROKEN).log()).containsExactly("broken; the next attempt is in 5 s");
  }

  @Test
  void freshCloneHasACleanRecordAndIsNotClonedAgainBeforeItHasStreamed() {
    cloneEmptyDirectory();
    assertThat(f.health.failures()).isPositive();

    end(DONE);

    assertThat(f.health.failures()).isZero();
    assertThat(repair.mayClone()).isFalse();
    assertThat(beginInspection(Suspicion.STALLED).problem()).isNull();
    repair.succeeded();
    assertThat(repair.mayClone()).isTrue();
  }

  @Test
  void stalledStandbyIsPromptedThenRestartedThenCloned() {
    assertThat(inspect(Suspicion.STALLED, FOUND).commands()).containsExactly(new Command.Follow(B));
    assertThat(beginInspection(Suspicion.STALLED).jobs()).isEmpty();
    assertThat(stallFor(19_999, FOUND).commands()).isEmpty();
    assertThat(stallFor(3000, FOUND).commands()).containsExactly(STOP);

    assertThat(stallFor(20_000, FOUND).commands()).containsExactly(new Command.Follow(B));
    assertThat(repair.activity()).isEmpty();
    assertThat(stallFor(20_000, FOUND).log())
        .containsExactly("a clone is needed: recovery makes no progress even after a restart");
    assertThat(step().jobs()).containsExactly(new Job.CheckClone(CLONE));
  }

  @Test
  void timeInWhichTheSourceWasUnreachableIsNoEvidenceOfAStall() {
    stallFor(0, FOUND);
    stallFor(10_000, new Job.Result.Refused("no route"));

    assertThat(stallFor(10_000, FOUND).commands()).containsExactly(new Command.Follow(B));
    assertThat(beginInspection(Suspicion.STALLED).problem()).isNull();
  }

  @Test
  void timeBeforeARepairIsNoEvidenceOfAStallAfterIt() {
    stallFor(0, FOUND);
    f.now += 60_000;
    beginRewind();
    assertThat(end(DONE).actions())
        .containsExactly(
            new Action.Transition("repair", "rewinding", "idle", "the job has succeeded"));
    f.instead = null;
    f.decide(_ -> {});

    assertThat(stallFor(20_000, FOUND).commands()).containsExactly(new Command.Follow(B));
  }

  @Test
  void delayedStandbyWithoutASessionIsLeftAlone() {
    f.hot = false;
    f.delayed = true;
    stallFor(0, found(0, 600, false));
    end(new Job.Result.Refused("no login"));

    assertThat(stallFor(20_000, FOUND).commands()).isEmpty();
    assertThat(repair.activity()).isEmpty();
    assertThat(beginInspection(Suspicion.STALLED).problem()).isNull();
  }

  @Test
  void standbyThatAdvancesDuringTheInspectionNeedsNoRemedy() {
    beginInspection(Suspicion.STALLED);
    f.now += 100;
    f.replayed++;

    assertThat(end(FOUND).commands()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # streams, LSN, is being checked, clone is dropped
          true,      501, false,            true
          false,     501, false,            false
          true,      500, false,            false
          true,      501, true,             false
          """)
  void cloneForRemovedWalIsDroppedIfTheStandbyStreamsAgain(
      boolean streams, long lsn, boolean checking, boolean dropped) {
    stallFor(0, found(600, 600, false));
    assertThat(stallFor(3000, found(600, 600, false)).log())
        .containsExactly("a clone is needed: the primary has removed WAL that this standby needs");
    if (checking) {
      step();
    }
    f.streaming = streams;
    f.lsn = lsn;

    step();

    assertThat(underWay).isEqualTo(!dropped);
  }

  @Test
  void requestedCloneStaysAlthoughTheStandbyStreamsAgain() {
    stallFor(0, found(600, 600, false));
    stallFor(3000, found(600, 600, false));
    planClone(null);
    f.streaming = true;
    f.lsn = 501;

    assertThat(step().jobs()).containsExactly(new Job.CheckClone(CLONE));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void walThatCannotBeStreamedIsSupplied(boolean succeeds) {
    assertThat(stallFor(0, found(0, 600, false)).jobs()).containsExactly(new Job.SupplyWal(B));

    end(succeeds ? DONE : new Job.Result.Refused("no login"));

    assertThat(beginInspection(Suspicion.STALLED).code())
        .isEqualTo(succeeds ? null : ProblemCode.PRIMARY_UNREACHABLE);
  }

  @Test
  void hungArchiveIsSkippedAndReportedOnlyIfThatDoesNotHelp() {
    stallFor(0, FOUND);
    assertThat(repair.skipsArchive()).isFalse();
    f.replay = Server.Replay.RESTORING;
    assertThat(stallFor(10_000, FOUND).log()).singleElement().asString().contains("skipping");
    assertThat(repair.skipsArchive()).isTrue();
    assertThat(stallFor(17_000, FOUND).log()).isEmpty();
    assertThat(beginInspection(Suspicion.STALLED).problem()).isNull();

    stallFor(3000, FOUND);

    assertThat(beginInspection(Suspicion.STALLED).code())
        .isEqualTo(ProblemCode.RESTORE_COMMAND_HANGS);
  }

  @Test
  void cloneThatStallsIsReportedInsteadOfRepeated() {
    cloneEmptyDirectory();
    end(DONE);
    f.instead = null;
    stallFor(0, FOUND);

    assertThat(stallFor(20_000, FOUND).commands()).isEmpty();
    assertThat(repair.activity()).isEmpty();
    assertThat(beginInspection(Suspicion.STALLED).code())
        .isEqualTo(ProblemCode.CLONE_NOT_STREAMING);
  }

  private static Job.Result found(long oldest, long streamable, boolean differs) {
    return new Job.Result.Inspected(THEIRS, oldest, streamable, false, differs, false);
  }

  /**
   * Lets an administrator ask for a clone.
   *
   * @param discards see {@link Consent.ToReinit}; null for a clone beside the data
   */
  private Outcome planClone(@Nullable Boolean discards) {
    f.reinit = true;
    f.consent = discards == null ? Consent.NONE : new Consent.ToReinit(1, discards);
    step();
    return inspect(Suspicion.REINIT, FOUND);
  }

  private void beginRewind() {
    f.stop(Server.Ending.CLEAN);
    inspect(Suspicion.FORMER_PRIMARY, FOUND);
    assertThat(step().jobs()).containsExactly(REWIND);
  }

  private List<Job> cloneEmptyDirectory() {
    f.instead = new Server.Empty();
    f.decide(this::replace);
    return step().jobs();
  }

  private void replace(Observation seen) {
    repair.replace(seen, source, RejoinDecision.withoutInspection(seen, false).orElseThrow());
  }

  private @Nullable Long msUntilInspected() {
    return f.msUntil(5000, () -> beginInspection(Suspicion.STALLED).jobs().contains(INSPECT));
  }

  private Outcome stallFor(long ms, Job.Result result) {
    f.now += ms;
    return inspect(Suspicion.STALLED, result);
  }

  private Outcome inspect(Suspicion suspicion, Job.Result result) {
    assertThat(beginInspection(suspicion).jobs()).containsExactly(INSPECT);
    return end(result);
  }

  private Outcome beginInspection(Suspicion suspicion) {
    return f.decide(seen -> repair.inspect(seen, source, suspicion));
  }

  private Outcome end(Job.Result result) {
    return f.decide(seen -> f.jobs.ended(seen, result));
  }

  private Outcome step() {
    return f.decide(seen -> underWay = repair.step(seen, source));
  }
}
