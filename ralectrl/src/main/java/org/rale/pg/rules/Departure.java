package org.rale.pg.rules;

import org.rale.postgres.ChangeCause;
import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.postgres.Update;

/** The end of the agent: it stops PostgreSQL, then hands the lock back. */
final class Departure {
  private static final long STANDBY_WAIT_MS = 5000;

  private final Context c;
  private final Shutdown shutdown;
  private final Publisher publisher;
  private boolean begun;
  private int exitCode;
  private long stoppedAt = Context.LONG_AGO;
  private boolean wrote;
  private boolean keepsLock;

  Departure(Context c, Shutdown shutdown, Publisher publisher) {
    this.c = c;
    this.shutdown = shutdown;
    this.publisher = publisher;
  }

  void begin(int code) {
    if (!begun) {
      begun = true;
      exitCode = code;
      c.log("rale-pg is stopping, and PostgreSQL with it");
    }
  }

  boolean begun() {
    return begun;
  }

  void step() {
    c.hurry();
    c.cancel();
    if (c.running()) {
      shutdown.begin();
    } else if (c.lock.held() && c.fresh && !wrote) {
      leaveLock();
    } else {
      // If the store does not answer, it is not known whether a standby has everything.
      c.exit(exitCode, keepsLock || (c.lock.held() && !wrote) ? 0 : c.lock.lease());
    }
  }

  private void leaveLock() {
    if (stoppedAt == Context.LONG_AGO) {
      stoppedAt = c.now;
    }
    Update update =
        Succession.withReason(
            c,
            c.asHolder(),
            new ChangeCause(ChangeCause.Code.AGENT_STOPPED, "rale-pg was stopped on " + c.node()));
    if (wouldLoseCommits()) {
      if (c.now - stoppedAt < STANDBY_WAIT_MS) {
        return;
      }
      c.log(
          "no standby has all commits, so the lock is left to expire: start rale-pg here within "
              + c.policy.ttlMs() / 1000
              + " s to lose none");
      keepsLock = true;
      update = publisher.withPosition(update, c.position().lsn());
    }
    wrote = true;
    c.write(update);
  }

  /** Returns whether a standby could be promoted that lacks the end of the WAL. */
  private boolean wouldLoseCommits() {
    if (c.cluster.has(Key.SYNC)
        || !(c.server() instanceof Server.Stopped stopped)
        || stopped.ending() != Server.Ending.CLEAN) {
      return false;
    }
    boolean rivals = false;
    for (Member member : c.cluster.members()) {
      if (!member.name().equals(c.node()) && member.mayLead()) {
        if (Switchover.hasShutdownRecord(c, member)) {
          return false;
        }
        rivals = true;
      }
    }
    return rivals;
  }
}
