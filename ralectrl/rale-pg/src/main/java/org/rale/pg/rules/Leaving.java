package org.rale.pg.rules;

import org.rale.postgres.ChangeCause;
import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.postgres.Successors;
import org.rale.postgres.Update;

/** The last role of an agent: it stops PostgreSQL, then hands the lock back. */
final class Leaving implements Role {
  private static final long STANDBY_WAIT_MS = 5000;

  /** The primary's other duties rest while it prepares, so that must not take long. */
  private static final long CHECKPOINT_MS = 30_000;

  /** Allows three attempts, since one slow commit can spoil any of them. */
  private static final long POOLERS_MS = 8000;

  sealed interface Phase {}

  sealed interface Preparing extends Phase {}

  record Beginning() implements Preparing {}

  /** As in a switchover, the shutdown is to have little left to write. */
  record Checkpointing(long since) implements Preparing {}

  record Pausing(long since) implements Preparing {}

  record Stopping() implements Phase {}

  record AwaitingStandby(long since) implements Phase {}

  /**
   * @param keepsLock whether the lock is left to expire, so that this server can return in time
   */
  record Exiting(boolean keepsLock) implements Phase {}

  private final Outbox out;
  private final PrimaryLock lock;
  private final JobSlot jobs;
  private final Shutdown shutdown;
  private final Poolers poolers;
  private final Election election;
  private final int exitCode;
  private final StateMachine<Phase> phase;

  Leaving(Components parts, int exitCode) {
    out = parts.out;
    lock = parts.lock;
    jobs = parts.jobs;
    shutdown = parts.shutdown;
    poolers = parts.poolers;
    election = parts.election;
    this.exitCode = exitCode;
    phase = new StateMachine<>(out, new Beginning());
  }

  /**
   * Returns whether a leader should first let its standbys reconnect. Until its duties have named
   * them, the commits of a primary that has just started wait, so no pooler could be paused. This
   * ends before the primary would go on alone.
   */
  static boolean isPremature(Observation seen, ServerHealth health) {
    return !seen.policy().poolers().isEmpty()
        && seen.server() instanceof Server.Primary primary
        && (primary.syncNames().equals(Command.NOBODY)
            || Successors.ready(seen.cluster()).isEmpty())
        && Successors.canReplace(seen.cluster(), seen.node())
        && health.primaryMs(seen) + seen.since(seen.reportedAt()) < SyncStandby.RECONNECT_MS;
  }

  @Override
  public String phase() {
    return phase.name();
  }

  @Override
  public void step(Observation seen) {
    out.pollSoon();
    if (prepare(seen)) {
      return;
    }
    jobs.cancel();
    if (seen.running()) {
      shutdown.begin(seen, "rale-pg is stopping");
    } else if (phase.get() instanceof Exiting exiting) {
      exit(seen, exiting.keepsLock() ? 0 : lock.lease());
    } else if (!lock.held()) {
      exit(seen, lock.lease());
    } else if (seen.fresh()) {
      leaveLock(seen);
    } else {
      // Without the store, it is not known whether a standby has everything.
      exit(seen, 0);
    }
  }

  private void exit(Observation seen, long revoke) {
    boolean awaitsPrimary =
        seen.fresh()
            && !lock.held()
            && seen.cluster().members().stream().anyMatch(each -> !each.name().equals(seen.node()));
    if (poolers.finish(seen, awaitsPrimary)) {
      out.exit(exitCode, revoke);
    }
  }

  @Override
  public boolean holdsClients() {
    return phase.get() instanceof Pausing;
  }

  /** Keeps the outage short for a primary that has a successor. Returns false when that is over. */
  private boolean prepare(Observation seen) {
    boolean handsOver =
        lock.held()
            && seen.fresh()
            && !seen.paused()
            && seen.server() instanceof Server.Primary
            && !Successors.ready(seen.cluster()).isEmpty();
    if (phase.get() instanceof Beginning && handsOver) {
      phase.enter(new Checkpointing(seen.now()));
      if (jobs.isFree()) {
        jobs.run(new Job.Checkpoint(1), (later, result) -> {});
      }
    }
    if (phase.get() instanceof Checkpointing checkpointing && handsOver) {
      if (!jobs.isFree() && seen.since(checkpointing.since()) < CHECKPOINT_MS) {
        return true;
      }
      phase.enter(new Pausing(seen.now()));
    }
    if (phase.get() instanceof Pausing pausing
        && handsOver
        && seen.since(pausing.since()) < POOLERS_MS
        && !poolers.hold(seen)) {
      return true;
    }
    if (phase.get() instanceof Preparing) {
      phase.enter(new Stopping());
    }
    return false;
  }

  private void leaveLock(Observation seen) {
    ChangeCause cause =
        new ChangeCause(ChangeCause.Code.AGENT_STOPPED, "rale-pg was stopped on " + seen.node());
    Update update = PromotionHistory.recordRelease(seen, cause);
    if (!wouldLoseCommits(seen)) {
      phase.enter(new Exiting(false));
      if (!poolers.isIdle()) {
        // The agent stays to resume them, so the lock can't end with its lease.
        election.noteFailure(seen);
        update = Protocol.releaseLock(seen, cause);
      }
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
