package org.rale.pg.rules.sync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.sync.PrimaryFixture.quorum;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Quorum;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.sync.PrimaryFixture.Receiver;

/** Commits wait for b, which has the WAL up to 500 of 600. */
final class CommitDeadlineTest {
  private final PrimaryFixture f = new PrimaryFixture();
  private final CommitDeadline deadline = new CommitDeadline(f.health);
  private final Receiver b = f.standby("b", "");
  private Quorum recorded = quorum("b");

  CommitDeadlineTest() {
    f.promise("b");
    f.lsn = 600;
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # mode, ttl,   stall_timeout, expires after
          ON,     10000, 1500,          10000
          ON,     3000,  1500,          7000
          ON,     10000, 3000,          12000
          STRICT, 10000, 1500,
          """)
  void p12DeadlineOutlastsAReconnectionTheLeaseAndAResignation(
      Policy.Mode mode, long ttlMs, long stallTimeoutMs, @Nullable Long expiresAfterMs) {
    f.mode = mode;
    f.ttlMs = ttlMs;
    f.stallTimeoutMs = stallTimeoutMs;

    assertThat(f.msUntil(15_000, () -> hasExpiredAfter(0))).isEqualTo(expiresAfterMs);
  }

  @Test
  void p12PauseOfThePrimaryAloneDoesNotExhaustTheDeadline() {
    waitedAfter(0);

    assertThat(hasExpiredAfter(60_000)).isFalse();
    assertThat(hasExpiredAfter(60_000)).isFalse();
    assertThat(hasExpiredAfter(60_000)).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # setting,   recorded, flushed, waited
          b,           b,        599,     1000
          b,           b,        600,     0
          b,           ,         500,     1000
          c,           b,        600,     1000
          '',          b,        500,     0
          rale_nobody, b,        500,     1000
          rale_nobody, b,        600,     0
          rale_nobody, ,         500,     0
          """)
  void p12TimeRunsWhileTheAwaitedStandbyOwesWal(
      String setting, @Nullable String named, long flushed, long waitedMs) {
    f.load(setting);
    recorded = quorum(named);
    b.flushed = flushed;
    waitedAfter(0);

    assertThat(waitedAfter(1000)).isEqualTo(waitedMs);
  }

  @Test
  void p12TimeBeforeTheFirstUnconfirmedWriteDoesNotCount() {
    b.flushed = 600;
    waitedAfter(0);
    f.lsn = 700;

    assertThat(waitedAfter(1000)).isZero();
    assertThat(waitedAfter(1000)).isEqualTo(1000);
  }

  @Test
  void p12OnlyANewConfirmationStartsTheTimeOver() {
    waitedAfter(0);
    b.flushed = 0;
    assertThat(waitedAfter(1000)).isEqualTo(1000);
    b.flushed = 500;
    assertThat(waitedAfter(1000)).isEqualTo(2000);

    b.flushed = 501;

    assertThat(waitedAfter(1000)).isZero();
  }

  @Test
  void p12RestartStartsTheTimeOver() {
    waitedAfter(0);
    waitedAfter(1000);
    f.health.start(f.seen(), new Command.Resume("b"));

    assertThat(waitedAfter(1000)).isZero();
    assertThat(waitedAfter(1000)).isEqualTo(1000);
  }

  @Test
  void p12OnlyTheFirstTwoCrashesStartTheTimeOver() {
    waitedAfter(0);
    for (f.crashes = 1; f.crashes < 3; f.crashes++) {
      assertThat(waitedAfter(1000)).isZero();
      assertThat(waitedAfter(1000)).isEqualTo(1000);
    }

    assertThat(waitedAfter(1000)).isEqualTo(2000);
  }

  @Test
  void p12AnotherStandbyInheritsTheTimeUnlessThatHasRunOut() {
    Receiver c = f.standby("c", "");
    c.flushed = 400;
    waitedAfter(0);
    f.load("c");
    assertThat(waitedAfter(1000)).isEqualTo(1000);
    c.flushed = 401;
    assertThat(waitedAfter(1000)).as("a confirmation counts, whatever b had").isZero();
    assertThat(f.msUntil(10_000, () -> hasExpiredAfter(0))).isNotNull();

    f.load("b");

    assertThat(waitedAfter(1000)).isZero();
  }

  @ParameterizedTest
  @CsvSource({"550, 2000", "600, 0"})
  void p12StandbyThatIsFurtherAheadGainsNoTimeUnlessItOwesNothing(long flushed, long waitedMs) {
    f.standby("c", "").flushed = flushed;
    waitedAfter(0);
    waitedAfter(1000);
    f.load("c");

    assertThat(waitedAfter(1000)).isEqualTo(waitedMs);
  }

  @Test
  void p12ExpiryGivesUpOnTheAwaitedStandbysOnly() {
    f.standby("c", "").flushed = 500;
    f.progress.step(f.seen(), f.primary());

    Long ms =
        f.msUntil(
            15_000,
            () -> {
              waitedAfter(0);
              deadline.enforce(f.seen(), f.progress);
              return f.progress.hasTimedOut("b");
            });

    assertThat(ms).isEqualTo(10_000);
    assertThat(f.progress.hasTimedOut("c")).isFalse();
  }

  @Test
  void p12ExpirySparesAStandbyThatIsAheadOfItsQuorum() {
    f.standby("c", "").flushed = 500;
    f.standby("d", "").flushed = 550;
    f.load(quorum("b c d").names());
    f.progress.step(f.seen(), f.primary());
    assertThat(f.msUntil(10_000, () -> hasExpiredAfter(0))).isNotNull();

    deadline.enforce(f.seen(), f.progress);

    assertThat(Stream.of("b", "c", "d").filter(f.progress::hasTimedOut)).containsExactly("b", "c");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # recorded | awaited | report of b        | report of c | waited
          b          | 600     | lsn=500            |             | 1000
          b          | 0       | lsn=500            |             | 0
          b          | 0       | streaming=0        |             | 1000
          b          | 600     | lsn=500            | lsn=600     | 1000
          # Replay is no reason to drop a standby, but a commit that waits for nothing is.
          b          | 600     | lsn=600 replay=599 |             | 0
          b          | 600     | lsn=600 replay=600 |             | 1000
          b c        | 600     | lsn=500            | lsn=600     | 0
          b c d      | 600     | lsn=500            | lsn=600     | 1000
          b c d      | 600     | lsn=600            | lsn=600     | 0
          b c d      | 0       | streaming=0        | streaming=0 | 1000
                     | 0       | streaming=0        |             | 0
                     | 600     | lsn=600            |             | 1000
          """)
  void p12WithoutASessionTheWaitingCommitsAndTheReportsCount(
      @Nullable String named, long awaited, String ofB, @Nullable String ofC, long waitedMs) {
    recorded = quorum(named);
    f.report("b", ofB);
    f.standby("c", ofC);
    f.standby("d", "");
    f.refuse(awaited);
    waitedAfter(0);

    assertThat(waitedAfter(1000)).isEqualTo(waitedMs);
  }

  @Test
  void p12CanceledWaitStillCountsUntilTheStandbyHasItsWal() {
    f.refuse(600);
    waitedAfter(0);
    f.refuse(0);
    assertThat(waitedAfter(1000)).isEqualTo(1000);

    f.report("b", "lsn=600");
    waitedAfter(1000);

    assertThat(waitedAfter(1000)).isZero();
  }

  @Test
  void p12StandbyThatReceivesWalButReleasesNoCommitGainsNoTime() {
    f.refuse(400);
    waitedAfter(0);
    f.report("b", "lsn=550 replay=550");
    assertThat(waitedAfter(1000)).isEqualTo(1000);

    f.refuse(450);

    assertThat(waitedAfter(1000)).isZero();
  }

  private boolean hasExpiredAfter(long ms) {
    waitedAfter(ms);
    return deadline.hasExpired(f.seen());
  }

  private long waitedAfter(long ms) {
    f.now += ms;
    f.decide(seen -> {
      if (seen.server() instanceof Server.Unavailable refusing) {
        deadline.observe(seen, refusing, recorded);
      } else {
        deadline.observe(seen, f.primary(), recorded);
      }
    });
    return deadline.waitedMs();
  }
}
