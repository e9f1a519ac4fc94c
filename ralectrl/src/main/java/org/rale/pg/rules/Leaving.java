package org.rale.pg.rules;

import org.rale.postgres.ChangeCause;
import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.postgres.Update;

/** The last role of an agent: it stops PostgreSQL, then hands the lock back. */
final class Leaving implements Role {
  private static final long STANDBY_WAIT_MS = 5000;

  sealed interface Phase {}

  record Stopping() implements Phase {}

  record AwaitingStandby(long since) implements Phase {}

  /**
   * @param keepsLock whether the lock is left to expire, so that this server can return in time
   */
  record Exiting(boolean keepsLock) implements Phase {}

  private final Outbox out;
  private final Lock lock;
  private final JobSlot jobs;
  private final Shutdown shutdown;
  private final int exitCode;
  private final StateMachine<Phase> phase;

  Leaving(Components parts, int exitCode) {
    out = parts.out;
    lock = parts.lock;
    jobs = parts.jobs;
    shutdown = parts.shutdown;
    this.exitCode = exitCode;
    phase = new StateMachine<>(out, new Stopping());
  }

  @Override
  public String phase() {
    return phase.name();
  }

  @Override
  public void step(Observation seen) {
    out.pollSoon();
    jobs.cancel();
    if (seen.running()) {
      shutdown.begin(seen, "rale-pg is stopping");
    } else if (phase.get() instanceof Exiting exiting) {
      out.exit(exitCode, exiting.keepsLock() ? 0 : lock.lease());
    } else if (!lock.held()) {
      out.exit(exitCode, lock.lease());
    } else if (seen.fresh()) {
      leaveLock(seen);
    } else {
      // Without the store, it is not known whether a standby has everything.
      out.exit(exitCode, 0);
    }
  }

  private void leaveLock(Observation seen) {
    Update update =
        PromotionHistory.recordRelease(
            seen,
            new ChangeCause(
                ChangeCause.Code.AGENT_STOPPED, "rale-pg was stopped on " + seen.node()));
    if (!wouldLoseCommits(seen)) {
      phase.enter(new Exiting(false));
      out.write(seen, update);
    } else if (!(phase.get() instanceof AwaitingStandby waiting)) {
      phase.enter(new AwaitingStandby(seen.now()));
    } else if (seen.since(waiting.since()) >= STANDBY_WAIT_MS) {
      phase.enter(
          new Exiting(true),
          "no standby has all commits, so the lock is left to expire: start rale-pg here within "
              + seen.policy().ttlMs() / 1000
              + " s to lose none");
      out.write(seen, AcknowledgedWal.withPosition(seen, update, seen.position().lsn()));
    }
  }

  /** Returns whether a standby could be promoted that lacks the end of the WAL. */
  private boolean wouldLoseCommits(Observation seen) {
    if (seen.cluster().has(Key.SYNC)
        || !(seen.server() instanceof Server.Stopped stopped)
        || stopped.ending() != Server.Ending.CLEAN) {
      return false;
    }
    boolean rivals = false;
    for (Member member : seen.cluster().members()) {
      if (!member.name().equals(seen.node()) && member.mayLead()) {
        if (Switchover.hasShutdownRecord(seen, member)) {
          return false;
        }
        rivals = true;
      }
    }
    return rivals;
  }
}
