package org.rale.ralectrl.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.ralectrl.lock.LeaseSchedule.Action;
import org.rale.ralectrl.lock.LeaseSchedule.Step;

/** When a lease of ten seconds is renewed, and when the command ends. */
class LeaseScheduleTest {
  private static final Duration TTL = Duration.ofSeconds(10);

  /** System.nanoTime() has an arbitrary origin. This one overflows during the test. */
  private static final long GRANTED = Long.MAX_VALUE - 2_000_000_000L;

  private final LeaseSchedule schedule = new LeaseSchedule(TTL, GRANTED);

  /** Returns the time this many milliseconds after the GRANT. */
  private static long at(long ms) {
    return GRANTED + ms * 1_000_000;
  }

  private void expect(long ms, Action action) {
    assertThat(schedule.next(at(ms)).action()).as("at " + ms + " ms").isEqualTo(action);
  }

  private void expectWait(long ms, long until) {
    Step step = schedule.next(at(ms));
    assertThat(step.action()).as("at " + ms + " ms").isEqualTo(Action.WAIT);
    assertThat((step.atNanos() - GRANTED) / 1_000_000).as("at " + ms + " ms").isEqualTo(until);
  }

  @Test
  void renewsAfterAThirdOfTheTtl() {
    expectWait(0, 3333);
    expect(3332, Action.WAIT);
    expect(3334, Action.RENEW);
    expectWait(3335, 7000);
    schedule.renewed(at(3334));
    expectWait(3400, 6667);
    expect(6668, Action.RENEW);
    assertThat(schedule.isLost(at(6668))).isFalse();
  }

  @Test
  void validityCountsFromWhenTheKeepAliveWasSent() {
    expect(3334, Action.RENEW);
    schedule.renewed(at(3334));
    expect(6668, Action.RENEW);
    // Sent at 6.668 s, it is answered three seconds later: TERM is due 7 s after it was sent.
    expect(9600, Action.WAIT);
    schedule.renewed(at(6668));
    expect(10_100, Action.RENEW);
    expectWait(10_200, 13_668);
    expect(13_668, Action.TERM);
    expect(15_667, Action.WAIT);
    expect(15_668, Action.KILL);
  }

  @Test
  void failedRenewalIsRetriedUntilTheDeadline() {
    expect(3334, Action.RENEW);
    schedule.notRenewed(at(3400));
    expectWait(3400, 3900);
    expect(3900, Action.RENEW);
    schedule.notRenewed(at(6800));
    expectWait(6800, 7000);
    expect(7000, Action.TERM);
    assertThat(schedule.isLost(at(7000))).isTrue();
    expectWait(7001, 9000);
    expectWait(8999, 9000);
    expect(9000, Action.KILL);
  }

  @Test
  void renewalAfterSigtermDoesNotPreventTheKill() {
    expect(3334, Action.RENEW);
    expect(7000, Action.TERM);
    schedule.renewed(at(6900));
    expectWait(7100, 9000);
    expect(9000, Action.KILL);
    assertThat(schedule.isLost(at(9000))).isTrue();
  }

  @Test
  void lostLeaseKillsTheCommandImmediately() {
    expect(3334, Action.RENEW);
    schedule.leaseGone();
    assertThat(schedule.isLost(at(3350))).isTrue();
    expect(3350, Action.KILL);
  }

  @Test
  void suspensionBeyondTheTtlKillsTheCommand() {
    expectWait(100, 3333);
    expect(60_000, Action.KILL);
    assertThat(schedule.isLost(at(60_000))).isTrue();
  }

  @Test
  void suspensionEndingBetweenTermAndKillDeadlinesSendsSigtermFirst() {
    expectWait(100, 3333);
    expect(8000, Action.TERM);
    expectWait(8001, 9000);
  }

  /** The command exited at an unknown time, so it may have run without the lock. */
  @Test
  void lockCountsAsLostFromTheKillDeadline() {
    expectWait(100, 3333);
    assertThat(schedule.isLost(at(8999))).isFalse();
    assertThat(schedule.isLost(at(9000))).isTrue();
    assertThat(schedule.isTerminating()).isFalse();
  }

  /** After that time, a missing lease at REVOKE does not show that the command lost the lock. */
  @Test
  void leaseCountsAsPossiblyExpiredAfter95PercentOfTtlUnlessRenewed() {
    assertThat(schedule.mayHaveEnded(at(9499))).isFalse();
    assertThat(schedule.mayHaveEnded(at(9500))).isTrue();
    schedule.renewed(at(3334));
    assertThat(schedule.mayHaveEnded(at(9500))).isFalse();
  }

  /** An answer that waited in the queue while the process was stopped does not revive a lease. */
  @Test
  void renewalOlderThanTheTtlDoesNotPreventTheKill() {
    expect(3334, Action.RENEW);
    schedule.renewed(at(3334));
    expect(60_000, Action.KILL);
  }

  @ParameterizedTest
  @ValueSource(longs = {1_000, 1_500, 10_000, 86_400_000})
  void whenRenewalsFailKillIsDueBeforeLeaseExpiryDespiteClockDrift(long ttlMs) {
    LeaseSchedule each = new LeaseSchedule(Duration.ofMillis(ttlMs), GRANTED);
    // By a leader's clock that is 5 % faster than this one.
    long end = at(Math.round(ttlMs / 1.05));
    long now = GRANTED;
    Action last = Action.WAIT;
    while (last != Action.KILL) {
      Step step = each.next(now);
      last = step.action();
      if (last == Action.WAIT) {
        assertThat(step.atNanos() - now).isPositive();
        now = step.atNanos();
      } else if (last == Action.RENEW) {
        now += each.replyTimeout().toNanos();
        each.notRenewed(now);
      }
    }
    assertThat(end - now).isGreaterThanOrEqualTo(ttlMs * 1_000_000 / 20);
  }
}
