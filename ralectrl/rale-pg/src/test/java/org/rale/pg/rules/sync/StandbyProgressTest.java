package org.rale.pg.rules.sync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.sync.PrimaryFixture.quorum;

import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.ReplicationFixture.Outcome;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.sync.PrimaryFixture.Receiver;

/** Commits wait for b. A confirmation is late after 0.5 s, and missing after 1.5 s. */
final class StandbyProgressTest {
  private final PrimaryFixture f = new PrimaryFixture();
  private final StandbyProgress progress = f.progress;
  private final Receiver b = f.standby("b", "");

  StandbyProgressTest() {
    f.promise("b");
    f.probeDisk("");
  }

  @Test
  void p12StandbyThatConfirmsNothingStallsAndLaterTimesOut() {
    stepAfter(0);
    assertThat(progress.isStreaming("b")).isTrue();
    f.lsn = 600;

    assertThat(msUntilStalled()).isEqualTo(1500);
    assertThat(progress.isStreaming("b")).isFalse();
    assertThat(msUntil(progress::hasTimedOut)).isEqualTo(8500);
  }

  @Test
  void p12StandbyOfAnIdlePrimaryDoesNotStall() {
    assertThat(msUntilStalled()).isNull();
    assertThat(stepAfter(0).problem()).isNull();
  }

  @Test
  void p12StandbyThatLagsButAdvancesDoesNotStall() {
    for (int poll = 0; poll < 5; poll++) {
      f.lsn += 100;
      b.flushed++;
      stepAfter(1000);
      assertThat(progress.isStalled("b")).isFalse();
    }
  }

  @Test
  void p12StandbyIsNotBlamedWhileThePrimarysDiskIsInTrouble() {
    f.now += 1000;
    f.probeDisk("read-only");
    f.lsn = 600;

    assertThat(msUntil(progress::hasTimedOut)).isNull();
    assertThat(progress.isStalled("b")).isFalse();
    assertThat(stepAfter(0).code()).isEqualTo(ProblemCode.WAITING_FOR_SYNC_STANDBY);
  }

  @ParameterizedTest
  @CsvSource({"1300, true", "1301, false"})
  void p12PauseOfThePrimaryIsNotHeldAgainstAStandby(long gapMs, boolean stalled) {
    f.lsn = 600;
    stepAfter(0);
    stepAfter(gapMs);
    stepAfter(200);

    assertThat(progress.isStalled("b")).isEqualTo(stalled);
  }

  @ParameterizedTest
  @CsvSource({"b, 300, 500", "b, 1000, 1000", "c, 300, 1500"})
  void p12StandbyThatNoMachineReachesStallsSoonerButNotWithinTheTolerance(
      String lost, long toleranceMs, long stallsAfterMs) {
    f.toleranceMs = toleranceMs;
    f.lsn = 600;
    stepAfter(0);

    Long ms =
        f.msUntil(
            2000,
            () -> {
              f.witness("a", lost);
              stepAfter(0);
              return progress.isStalled("b");
            });

    assertThat(ms).isEqualTo(stallsAfterMs);
  }

  @ParameterizedTest
  @CsvSource({"slow, '', true", "slow, read-only, false", "strained, '', false"})
  void p12SlowDiskStallsAStandbyOnlyIfThePrimarysIsBetter(
      String theirs, String ownError, boolean stalled) {
    f.report("b", "disk=" + theirs);
    f.probeDisk(ownError);

    assertThat(stepAfter(0).log()).isEqualTo(stalled ? List.of("b has a slow disk") : List.of());
    assertThat(progress.isStalled("b")).isEqualTo(stalled);
  }

  @Test
  void p12StandbyStaysStalledWhileItsDiskIsSlow() {
    f.report("b", "disk=slow");
    assertThat(msUntilRecovered()).isNull();

    f.report("b", "disk=ok");

    assertThat(msUntilRecovered()).isEqualTo(500);
  }

  @Test
  void p12StandbyWithoutAnAgentIsJudgedToo() {
    f.put("node/b");
    f.lsn = 600;
    stepAfter(0);
    stepAfter(1000);

    assertThat(stepAfter(500).log()).containsExactly("b has stopped confirming WAL");
  }

  @Test
  void p12EachRelapseDoublesTheProbation() {
    for (long probationMs : List.of(500, 1000, 2000, 4000, 8000, 16_000, 16_000)) {
      stall();
      b.flushed = f.lsn;
      assertThat(msUntilRecovered()).isEqualTo(probationMs);
    }
  }

  @ParameterizedTest
  @CsvSource({"9999, 1000", "10000, 500"})
  void p12StallAfterTenSecondsIsNoRelapse(long soundMs, long probationMs) {
    stall();
    b.flushed = f.lsn;
    msUntilRecovered();
    f.now += soundMs - 1500;
    stall();
    b.flushed = f.lsn;

    assertThat(msUntilRecovered()).isEqualTo(probationMs);
  }

  @Test
  void p12StalledStandbyMustAlsoCatchUp() {
    stall();
    while (++b.flushed < f.lsn) {
      stepAfter(100);
      assertThat(progress.isStalled("b")).isTrue();
    }

    assertThat(stepAfter(100).log()).containsExactly("b keeps up again");
  }

  @Test
  void p12LateConfirmationBeginsTheProbationAgain() {
    stall();
    stepAfter(1000);
    b.flushed = f.lsn;

    assertThat(msUntilRecovered()).isEqualTo(500);
  }

  @Test
  void p12StandbyThatReconnectsStartsAfresh() {
    stall();
    f.disconnect(b);
    stepAfter(100);
    assertThat(progress.isStreaming("b")).isFalse();

    f.standby("b", "");
    stepAfter(100);

    assertThat(progress.isStreaming("b")).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # first report, alone, flushed, recovers after
          true,           true,  499,     500
          true,           true,  500,     0
          true,           false, 499,     0
          false,          true,  499,     0
          """)
  void p12NewAgentOfALonePrimaryDistrustsAStandbyThatLacksWal(
      boolean first, boolean alone, long flushed, long recoversAfterMs) {
    if (!first) {
      stepAfter(0);
    }
    f.load(alone ? Command.ALONE : "b");
    b.flushed = flushed;
    stepAfter(0);
    b.flushed = 500;

    assertThat(msUntilRecovered()).isEqualTo(recoversAfterMs);
  }

  @Test
  void p12StandbyThatWasGivenUpReturnsOnceItHasTheWalThatItOwed() {
    f.lsn = 600;
    stepAfter(0);
    assertThat(giveUp(500).log()).containsExactly("commits have waited too long for b");
    assertThat(giveUp(500).log()).isEmpty();
    for (b.flushed = 590; b.flushed < 600; b.flushed++) {
      stepAfter(100);
      assertThat(progress.hasTimedOut("b")).isTrue();
    }

    stepAfter(100);

    assertThat(progress.hasTimedOut("b")).isFalse();
  }

  @Test
  void p12StandbyThatWasGivenUpMustKeepUpForAWhile() {
    stepAfter(0);
    giveUp(500);

    assertThat(msUntilRecovered()).isEqualTo(500);
  }

  @Test
  void p12OnlyAStandbyThatMayStillBeStuckIsGivenUp() {
    stepAfter(0);
    giveUp(499);
    assertThat(progress.hasTimedOut("b")).as("it has advanced").isFalse();

    f.disconnect(b);
    giveUp(500);
    assertThat(progress.hasTimedOut("b")).as("it has gone").isFalse();

    f.refuse(600);
    giveUp(500);
    assertThat(progress.hasTimedOut("b")).as("nothing is known").isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # state of b, state of a, c confirms, suspects the primary
          replica,      primary,    false,      true
          replica,      primary,    true,       false
          dead,         primary,    false,      false
          dead,         replica,    false,      false
          """)
  void p12WitnessesAreAskedIfStandbysRunButNoneConfirms(
      String ofB, String ofA, boolean anotherConfirms, boolean suspects) {
    f.report("a", "state=" + ofA);
    f.report("b", "state=" + ofB);
    f.lsn = 600;
    if (anotherConfirms) {
      f.standby("c", "");
    }
    stepAfter(0);
    stepAfter(499);
    assertThat(f.witnesses.mayBlamePrimary()).isFalse();

    stepAfter(1);
    assertThat(f.witnesses.mayBlamePrimary()).isEqualTo(suspects);

    b.flushed++;
    stepAfter(1);
    assertThat(f.witnesses.mayBlamePrimary()).isFalse();
  }

  @Test
  void p12ClosedPortIsReportedUntilThePrimaryItselfHasPaused() {
    stepAfter(0);
    f.witness("b", "a");
    stepAfter(1000);
    f.now += 500;
    f.witness("b", "a");

    assertThat(stepAfter(0).code()).isEqualTo(ProblemCode.PORT_UNREACHABLE);
    assertThat(stepAfter(2000).problem()).isNull();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # awaited, stalled, problem
          b,         b,       WAITING_FOR_SYNC_STANDBY
          b,         c,       STANDBY_STALLED
          b c,       b,       STANDBY_STALLED
          b c,       b c,     WAITING_FOR_SYNC_STANDBY
          """)
  void p12StatusSaysWhetherAStallHoldsUpWrites(String awaited, String stalled, ProblemCode code) {
    f.standby("c", "");
    f.load(quorum(awaited).names());
    PrimaryFixture.words(stalled).forEach(name -> f.report(name, "disk=slow"));

    Outcome outcome = stepAfter(0);

    assertThat(outcome.code()).isEqualTo(code);
    assertThat(outcome.problem().message()).endsWith("by " + stalled.replace(" ", ", "));
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # fast, stall_timeout, idle for, next poll in
          true,   600,           2999,     100
          true,   600,           3000,     1000
          true,   3000,          5999,     500
          true,   3000,          6000,     1000
          false,  600,           0,        1000
          """)
  void p12PrimaryThatWritesIsPolledOftenEnoughToNoticeAStall(
      boolean fast, long stallTimeoutMs, long idleMs, long pauseMs) {
    f.fast = fast;
    f.stallTimeoutMs = stallTimeoutMs;
    stepAfter(0);
    stepAfter(idleMs);

    assertThat(f.polls.dueAt() - f.now).isEqualTo(pauseMs);
  }

  private void stall() {
    f.lsn += 100;
    assertThat(msUntilStalled()).isEqualTo(1500);
  }

  private @Nullable Long msUntilStalled() {
    return msUntil(progress::isStalled);
  }

  private @Nullable Long msUntilRecovered() {
    return msUntil(progress::isStreaming);
  }

  private Outcome giveUp(long stuckAt) {
    return f.decide(seen -> progress.giveUp(seen, "b", stuckAt, f.lsn));
  }

  private @Nullable Long msUntil(Predicate<String> holdsForB) {
    return f.msUntil(
        17_000,
        () -> {
          stepAfter(0);
          return holdsForB.test("b");
        });
  }

  private Outcome stepAfter(long ms) {
    f.now += ms;
    return f.decide(seen -> progress.step(seen, f.primary()));
  }
}
