package org.rale.ralectrl.lock;

import java.time.Duration;

/**
 * Decides when to renew a lease, and when to end the command because the lease could not be
 * renewed. It only calculates: the caller passes in the time, in nanoseconds of one monotonic
 * clock.
 *
 * <p>A lease is valid for its ttl from when the last successful GRANT or KEEPALIVE was
 * <em>sent</em>: the leader can't have started to count any earlier. Of this time, 5 % are reserved
 * in case the leader's clock is faster, and 5 % for killing the command. This is the schedule, in
 * parts of the ttl:
 *
 * <pre>
 *   0.33  send the next KEEPALIVE; if one fails, send another 0.05 (at most 5 s) later
 *   0.70  send TERM: the lock counts as lost, even if a KEEPALIVE succeeds after that
 *   0.90  send KILL
 *   0.95  the lease may expire, if the leader's clock is 5 % faster
 * </pre>
 *
 * <p>Only the time counts, so a process that was stopped and continues notices at once that it is
 * too late.
 */
final class LeaseSchedule {
  private static final int HUNDRED_PERCENT = 100;
  private static final int TERM_PERCENT = 70;
  private static final int KILL_PERCENT = 90;
  private static final int END_PERCENT = 95;
  private static final int PAUSE_PERCENT = 5;

  /** Limits the pause between attempts, and the time for each, when the ttl is long. */
  private static final long MAX_PAUSE_NANOS = 5_000_000_000L;

  /** The next action of the caller. */
  enum Action {
    /** Wait until {@link Step#atNanos()} or the next event. */
    WAIT,
    /** Send a KEEPALIVE. Returned once for each. */
    RENEW,
    /**
     * Send TERM: the lock is lost, but the command still has time to end by itself. Returned once.
     */
    TERM,
    /** Send KILL: the lock is lost, and no process of the command may go on. */
    KILL
  }

  /**
   * The next action, and its time.
   *
   * @param atNanos with WAIT: when to call {@link #next} again; otherwise now
   */
  record Step(Action action, long atNanos) {}

  private final long ttlNanos;
  private long validFrom;
  private long renewAt;
  private boolean renewing;
  private boolean terminating;
  private boolean gone;

  /**
   * @param ttl how long the lease lasts
   * @param sentNanos when the GRANT was sent
   */
  LeaseSchedule(Duration ttl, long sentNanos) {
    this.ttlNanos = ttl.toNanos();
    renewed(sentNanos);
  }

  /** Notes that the KEEPALIVE sent at that time has succeeded. */
  void renewed(long sentNanos) {
    renewing = false;
    // After TERM it is too late, because the command is already ending.
    if (!terminating) {
      validFrom = sentNanos;
      renewAt = sentNanos + ttlNanos / 3;
    }
  }

  /** Notes that a KEEPALIVE has failed. */
  void notRenewed(long nowNanos) {
    renewing = false;
    renewAt = nowNanos + Math.min(MAX_PAUSE_NANOS, percentOfTtl(PAUSE_PERCENT));
  }

  /** Notes that the lease has ended or is about to, so that another client may get the lock. */
  void leaseGone() {
    gone = true;
  }

  /**
   * Returns how long to wait for the reply to a KEEPALIVE. It is short enough for another attempt
   * before TERM is due.
   */
  static Duration replyTimeout(Duration ttl) {
    return Duration.ofNanos(Math.min(MAX_PAUSE_NANOS, ttl.toNanos() / 4));
  }

  Duration replyTimeout() {
    return replyTimeout(Duration.ofNanos(ttlNanos));
  }

  /**
   * Returns whether the command ran, or may have run, without the lock.
   *
   * @param nowNanos the current time. If the command has ended by itself, this may be long after
   *     its end
   */
  boolean isLost(long nowNanos) {
    return gone || terminating || nowNanos - killAt() >= 0;
  }

  /** Returns whether the lease may have expired. */
  boolean mayHaveEnded(long nowNanos) {
    return nowNanos - (validFrom + percentOfTtl(END_PERCENT)) >= 0;
  }

  /** Returns whether {@link #next} has returned TERM or KILL. */
  boolean isTerminating() {
    return terminating;
  }

  /** Returns the next action. */
  Step next(long nowNanos) {
    long killAt = killAt();
    long termAt = validFrom + percentOfTtl(TERM_PERCENT);
    if (gone || nowNanos - killAt >= 0) {
      terminating = true;
      return new Step(Action.KILL, nowNanos);
    }
    if (terminating) {
      return new Step(Action.WAIT, killAt);
    }
    if (nowNanos - termAt >= 0) {
      terminating = true;
      return new Step(Action.TERM, nowNanos);
    }
    if (renewing) {
      return new Step(Action.WAIT, termAt);
    }
    if (nowNanos - renewAt >= 0) {
      renewing = true;
      return new Step(Action.RENEW, nowNanos);
    }
    return new Step(Action.WAIT, renewAt - termAt < 0 ? renewAt : termAt);
  }

  private long killAt() {
    return validFrom + percentOfTtl(KILL_PERCENT);
  }

  private long percentOfTtl(int percent) {
    return ttlNanos / HUNDRED_PERCENT * percent;
  }
}
