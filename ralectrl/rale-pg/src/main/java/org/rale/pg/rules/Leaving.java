package org.rale.pg.rules;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ArchiveRetention;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Update;
import org.rale.agentkeys.diagnosis.Successors;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.StateMachine;
import org.rale.pg.rules.cycle.Transitions;
import org.rale.pg.rules.failover.LockContest;
import org.rale.pg.rules.health.Poolers;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.health.Shutdown;
import org.rale.pg.rules.health.ShutdownPreparation;
import org.rale.pg.rules.lock.AcknowledgedWal;
import org.rale.pg.rules.lock.LockUpdates;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.switchover.Switchover;
import org.rale.pg.rules.switchover.SwitchoverChecks;
import org.rale.pg.rules.sync.StandbyChoice;
import org.rale.pg.rules.sync.SyncStandby;
import org.slf4j.event.Level;

/**
 * The last role of an agent: it stops PostgreSQL, then hands the lock back. A primary takes the
 * steps of a {@link Switchover}, but goes ahead after a limited time where that would refuse.
 */
final class Leaving implements AgentRole {
  private static final long STANDBY_WAIT_MS = 5000;

  /** After this time, the standbys choose among themselves. */
  private static final long SUCCESSOR_WAIT_MS = 2000;

  private static final long ARCHIVE_MS = 120_000;
  private static final long CHECKPOINT_MS = 30_000;

  /** Allows three attempts, since one slow commit can spoil any of them. */
  private static final long POOLERS_MS = 8000;

  sealed interface Phase {}

  sealed interface Preparing extends Phase {}

  record Beginning() implements Preparing {}

  /**
   * No successor has the WAL that waits for the archive, and this machine may never return.
   *
   * @param least the fewest segments that were seen waiting
   */
  record Archiving(long since, int least, long advancedAt) implements Preparing {}

  /** See {@link ShutdownPreparation}. */
  record Checkpointing(long since) implements Preparing {}

  record Pausing(long since) implements Preparing {}

  record Stopping() implements Phase {}

  record AwaitingStandby(long since) implements Phase {}

  /**
   * @param keepsLock whether the lock is left to expire, so that this server can return in time
   */
  record Exiting(boolean keepsLock) implements Phase {}

  static final Transitions TRANSITIONS =
      Transitions.of("leaving")
          .report(Beginning.class, "beginning")
          .report(Archiving.class, "archiving")
          .report(Checkpointing.class, "checkpointing")
          .report(Pausing.class, "pausing")
          .report(Stopping.class, "stopping")
          .report(AwaitingStandby.class, "awaiting-standby")
          .report(Exiting.class, "exiting")
          .allow(
              List.of(Beginning.class),
              Archiving.class,
              "no other server would archive the remaining WAL")
          .allow(
              List.of(Beginning.class, Archiving.class),
              Checkpointing.class,
              "the shutdown is to have little left to do")
          .allow(List.of(Checkpointing.class), Pausing.class, "the checkpoint has ended")
          .allow(
              List.of(Beginning.class, Archiving.class, Checkpointing.class, Pausing.class),
              Stopping.class,
              "nothing is left to prepare")
          .allow(
              List.of(Stopping.class),
              AwaitingStandby.class,
              "no standby has the end of the WAL yet")
          .allowFromAny(Exiting.class, "the primary has stopped")
          .announce(Archiving.class, Level.INFO, "waiting for the archive first: ");

  private final Outbox out;
  private final PrimaryLock lock;
  private final JobSlot jobs;
  private final Shutdown shutdown;
  private final Poolers poolers;
  private final LockContest contest;
  private final int exitCode;
  private final StateMachine<Phase> phase;
  private final ShutdownPreparation preparation;

  /** The previous role, if that was the leader's. */
  private final @Nullable Leader leader;

  /** The standby that the shutdown has waited for; empty if none was chosen. */
  private String successor = "";

  /** Whether the archiver is still behind although it has had its time. */
  private boolean archiveOverdue;

  Leaving(Components parts, int exitCode, @Nullable Leader leader) {
    out = parts.out;
    lock = parts.lock;
    jobs = parts.jobs;
    shutdown = parts.shutdown;
    poolers = parts.poolers;
    contest = parts.contest;
    this.exitCode = exitCode;
    this.leader = leader;
    preparation = new ShutdownPreparation(out, jobs);
    phase = new StateMachine<>(out, TRANSITIONS, new Beginning());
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
    if (phase.get() instanceof Preparing) {
      if (leader != null && leader.isServing(seen) && prepare(seen)) {
        if (!out.hasActed()) {
          leader.keepCommitsFlowing(seen);
        }
        return;
      }
      phase.enter(new Stopping());
    }
    jobs.cancel();
    if (seen.running()) {
      stop(seen);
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

  /** Does what can be done while clients are served. Returns false when that is over. */
  private boolean prepare(Observation seen) {
    if (awaitsArchive(seen)) {
      return true;
    }
    switch (phase.get()) {
      case Beginning _, Archiving _ -> phase.enter(new Checkpointing(seen.now()));
      case Checkpointing _, Pausing _, Stopping _, AwaitingStandby _, Exiting _ -> {}
    }
    if (phase.get() instanceof Checkpointing checkpointing) {
      if (seen.since(checkpointing.since()) >= CHECKPOINT_MS) {
        preparation.hurry();
      }
      if (seen.since(checkpointing.since()) < 2 * CHECKPOINT_MS
          && !preparation.step(
              seen,
              !(seen.server() instanceof Server.Primary primary)
                  || leavesBacklog(seen, choose(seen, primary)))) {
        return true;
      }
      phase.enter(new Pausing(seen.now()));
    }
    return phase.get() instanceof Pausing pausing
        && !candidates(seen).isEmpty()
        && seen.since(pausing.since()) < POOLERS_MS
        && !poolers.hold(seen);
  }

  private boolean awaitsArchive(Observation seen) {
    if (!(seen.server() instanceof Server.Primary primary)
        || !SwitchoverChecks.mustArchiveFirst(seen, primary, choose(seen, primary))) {
      return false;
    }
    switch (phase.get()) {
      case Beginning _ -> phase.enter(new Archiving(seen.now(), primary.unarchived(), seen.now()));
      case Archiving last when primary.unarchived() < last.least() ->
          phase.enter(new Archiving(last.since(), primary.unarchived(), seen.now()));
      case Archiving _, Checkpointing _, Pausing _, Stopping _, AwaitingStandby _, Exiting _ -> {}
    }
    if (!(phase.get() instanceof Archiving archiving)) {
      return false;
    }
    archiveOverdue =
        seen.since(archiving.advancedAt()) >= SwitchoverChecks.STALL_MS
            || seen.since(archiving.since()) >= ARCHIVE_MS;
    return !archiveOverdue;
  }

  private boolean leavesBacklog(Observation seen, String standby) {
    return archiveOverdue || ArchiveRetention.of(seen.cluster(), standby) != ArchiveRetention.NONE;
  }

  private static List<String> candidates(Observation seen) {
    return seen.paused() ? List.of() : Successors.ready(seen.cluster());
  }

  /** Returns the standby to hand over to; empty if none could take over. */
  private String choose(Observation seen, Server.Primary primary) {
    List<String> standbys = StandbyChoice.standbys(seen.cluster(), primary);
    standbys.retainAll(candidates(seen));
    List<String> lagging =
        seen.cluster().members().stream()
            .filter(member ->
                member.lagSeconds() * 1000 >= SwitchoverChecks.MAX_LAG_MS
                    || (leader != null && leader.isStalled(member.name())))
            .map(AgentReport::name)
            .toList();
    if (!lagging.containsAll(standbys)) {
      standbys.removeAll(lagging);
    }
    return SwitchoverChecks.best(seen, primary, standbys);
  }

  private void stop(Observation seen) {
    String reason = "rale-pg is stopping";
    if (leader == null
        || !leader.isServing(seen)
        || !(seen.server() instanceof Server.Primary primary)) {
      // Nothing could be archived in advance, as when all machines shut down and raled goes first.
      if (seen.fresh()
          && candidates(seen).stream().anyMatch(standby -> leavesBacklog(seen, standby))) {
        shutdown.begin(seen, reason);
      } else {
        shutdown.begin(seen, reason, Shutdown.ArchiveWait.EVERYTHING);
      }
      return;
    }
    successor = choose(seen, primary);
    Shutdown.ArchiveWait archive =
        leavesBacklog(seen, successor)
            ? preparation.archiveWait(seen)
            : Shutdown.ArchiveWait.LAST_SEGMENT;
    if (successor.isEmpty()) {
      shutdown.begin(seen, reason, archive);
    } else {
      shutdown.beginHandover(seen, reason, successor, archive, preparation.isCheckpointSlow(seen));
    }
  }

  private void leaveLock(Observation seen) {
    ChangeCause cause =
        shutdown.explain(
            new ChangeCause(
                ChangeCause.Code.AGENT_STOPPED, "rale-pg was stopped on " + seen.node()));
    Update update = LockUpdates.recordRelease(seen, cause);
    long waitedMs =
        phase.get() instanceof AwaitingStandby waiting ? seen.since(waiting.since()) : 0;
    AgentReport chosen = runningSuccessor(seen);
    if (chosen != null && shutdown.hasReached(seen, chosen)) {
      phase.enter(new Exiting(false));
      contest.noteFailure(seen);
      out.write(seen, Switchover.handOver(seen, cause, successor, shutdown.end(seen)));
    } else if (!wouldLoseCommits(seen) && (chosen == null || waitedMs >= SUCCESSOR_WAIT_MS)) {
      phase.enter(new Exiting(false));
      if (!poolers.isIdle()) {
        // The agent stays to resume them, so the lock can't end with its lease.
        contest.noteFailure(seen);
        update = LockUpdates.releaseLock(seen, cause);
      }
      out.write(seen, update);
    } else if (!(phase.get() instanceof AwaitingStandby)) {
      phase.enter(new AwaitingStandby(seen.now()));
    } else if (waitedMs >= STANDBY_WAIT_MS) {
      phase.enter(
          new Exiting(true),
          "no standby has all commits, so the lock is left to expire: start rale-pg here within "
              + seen.policy().ttlMs() / 1000
              + " s to lose none");
      out.write(seen, AcknowledgedWal.withPosition(seen, update, shutdown.end(seen).lsn()));
    }
  }

  /** Returns the successor's report, if the lock can still be handed to it. */
  private @Nullable AgentReport runningSuccessor(Observation seen) {
    AgentReport member = seen.cluster().member(successor);
    return member != null
            && member.state() == AgentReport.State.REPLICA
            && shutdown.wasOrderly(seen)
            && leader != null
            && leader.isInCharge(seen)
        ? member
        : null;
  }

  /** Returns whether a standby could be promoted that lacks the end of the WAL. */
  private boolean wouldLoseCommits(Observation seen) {
    if (seen.cluster().has(Key.SYNC) || !shutdown.wasOrderly(seen)) {
      return false;
    }
    boolean rivals = false;
    for (AgentReport member : seen.cluster().members()) {
      if (!member.name().equals(seen.node()) && member.mayTakeOver()) {
        if (shutdown.hasReached(seen, member)) {
          return false;
        }
        rivals = true;
      }
    }
    return rivals;
  }
}
