package org.rale.pg.rules;

import java.util.List;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Update;
import org.rale.agentkeys.diagnosis.Successors;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.StateMachine;
import org.rale.pg.rules.cycle.Transitions;
import org.rale.pg.rules.health.Poolers;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.health.Shutdown;
import org.rale.pg.rules.lock.Eligibility;
import org.rale.pg.rules.lock.LockUpdates;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;

/**
 * The role of every agent during a {@link Cutover} (P-14). No server takes the lock meanwhile.
 *
 * <ol>
 *   <li>The last primary shuts down, releases the lock, and completes the new database beside the
 *       old one.
 *   <li>One write to the store either commits the cutover or cancels it. Any failure cancels it,
 *       and so does any other agent if that server's is gone.
 *   <li>The server installs or discards the new database, as the store says, however much later it
 *       reads that.
 * </ol>
 */
final class CuttingOver implements AgentRole {
  private static final long POOLERS_MS = 8000;
  private static final long HANDOVER_MS = 10_000;
  private static final long RETRY_MS = 2000;
  private static final long STANDBY_MS = 10_000;

  sealed interface Phase {}

  record Waiting() implements Phase {}

  record Pausing(long since) implements Phase {}

  record Stopping() implements Phase {}

  /** This agent has found the stopped data fit for that cutover, and is releasing the lock. */
  record Converting(String id) implements Phase {}

  record Deciding(String id, Job.Result result) implements Phase {}

  record Concluding(long retryAt, String problem) implements Phase {}

  static final Transitions TRANSITIONS =
      Transitions.of("cutover")
          .report(Waiting.class, "waiting")
          .report(Pausing.class, "pausing")
          .report(Stopping.class, "stopping")
          .report(Converting.class, "converting")
          .report(Deciding.class, "deciding")
          .report(Concluding.class, "concluding")
          .allow(List.of(Waiting.class), Pausing.class, "the poolers must be paused")
          .allowFromAny(Stopping.class, "the old database must stop")
          .allowFromAny(Converting.class, "the old database has stopped")
          .allow(List.of(Converting.class), Deciding.class, "the conversion has ended")
          .allowFromAny(Concluding.class, "the store has decided which database stays");

  private final Outbox out;
  private final PrimaryLock lock;
  private final JobSlot jobs;
  private final ServerHealth health;
  private final Shutdown shutdown;
  private final Poolers poolers;
  private final Eligibility eligibility;
  private final StateMachine<Phase> phase;
  private long lastRunningAt = Observation.LONG_AGO;

  CuttingOver(Components parts) {
    out = parts.out;
    lock = parts.lock;
    jobs = parts.jobs;
    health = parts.health;
    shutdown = parts.shutdown;
    poolers = parts.poolers;
    eligibility = parts.eligibility;
    phase = new StateMachine<>(out, TRANSITIONS, new Waiting());
  }

  /** Returns whether no other role could use the data directory as it is. */
  static boolean occupiesData(Observation seen, JobSlot jobs) {
    return seen.server() instanceof Server.Undecided || jobs.current() instanceof Job.OfCutover;
  }

  @Override
  public String phase() {
    return phase.name();
  }

  @Override
  public boolean holdsClients() {
    return phase.get() instanceof Pausing;
  }

  @Override
  public boolean keepsServerStopped() {
    return !(phase.get() instanceof Waiting);
  }

  @Override
  public void observe(Observation seen) {
    if (seen.running()) {
      lastRunningAt = seen.now();
    }
  }

  @Override
  public void step(Observation seen) {
    out.pollSoon();
    Cutover cutover = seen.cluster().has(Key.RESTORED) ? null : Cutover.underWay(seen.cluster());
    if (cutover == null) {
      conclude(seen);
    } else if (!cutover.node().equals(seen.cluster().lastHolder())
        || seen.cluster().member(cutover.node()) == null) {
      cancel(
          seen, cutover, "the agent of " + cutover.node() + " has stopped, or cannot reach raled");
    } else if (!cutover.node().equals(seen.node())) {
      conclude(seen);
    } else if (cutover.phase() == Cutover.Phase.STOPPING) {
      stop(seen, cutover);
    } else if (phase.get().equals(new Converting(cutover.id()))) {
      convert(seen, cutover);
    } else if (phase.get() instanceof Deciding deciding && deciding.id().equals(cutover.id())) {
      decide(seen, cutover, deciding.result());
    } else {
      cancel(seen, cutover, "the agent of " + seen.node() + " was interrupted");
    }
  }

  private void stop(Observation seen, Cutover cutover) {
    jobs.cancel();
    boolean needsStandby = cutover.method() == Cutover.Method.IN_PLACE_WITH_STANDBY;
    if (seen.running()) {
      if (!awaitsPoolers(seen, cutover)) {
        phase.enter(new Stopping());
        shutdown.begin(seen, "the " + cutover.kind().word() + " replaces the database");
      }
    } else if (occupiesData(seen, jobs)) {
      cancel(seen, cutover, seen.node() + " has not concluded an earlier restore or upgrade");
    } else if ((cutover.kind() == Cutover.Kind.UPGRADE || needsStandby) && !hasAllCommits(seen)) {
      cancel(seen, cutover, seen.node() + " did not shut down cleanly as the primary");
    } else if (needsStandby && !isWholeOnStandby(seen)) {
      if (seen.since(lastRunningAt) >= STANDBY_MS) {
        cancel(seen, cutover, "no standby that could take over has the last commit");
      }
    } else if (jobs.isFree()
        && (!seen.cluster().has(Key.PRIMARY) || lock.isOwned(seen) || lock.leftBehind(seen))) {
      phase.enter(new Converting(cutover.id()));
      out.write(seen, LockUpdates.beginConversion(seen, cutover));
    }
  }

  private boolean awaitsPoolers(Observation seen, Cutover cutover) {
    if (!cutover.pausesPoolers() || !health.isServing(seen)) {
      return false;
    }
    if (phase.get() instanceof Waiting) {
      phase.enter(new Pausing(seen.now()));
    }
    return phase.get() instanceof Pausing pausing
        && seen.since(pausing.since()) < POOLERS_MS
        && !poolers.hold(seen);
  }

  /** The lease of the lock ends with a reboot, so these data are not an earlier snapshot. */
  private boolean hasAllCommits(Observation seen) {
    return lock.held()
        && !seen.isOtherSystem()
        && eligibility.mayResume(seen, /* uninterrupted= */ true);
  }

  /**
   * Returns whether a standby that could take over has all WAL. That standby is the way back once
   * the local data are overwritten (P-15).
   */
  private boolean isWholeOnStandby(Observation seen) {
    ClusterState cluster = seen.cluster();
    return Successors.canReplace(cluster, seen.node())
        && cluster.members().stream()
            .anyMatch(member ->
                member.state() == AgentReport.State.REPLICA
                    && member.mayTakeOver()
                    && cluster.syncAllows(member.name())
                    && shutdown.hasReached(seen, member));
  }

  private void convert(Observation seen, Cutover cutover) {
    if (seen.running()) {
      cancel(seen, cutover, "PostgreSQL was started on " + seen.node() + " meanwhile");
    } else if (jobs.isFree()) {
      jobs.runOnData(
          seen,
          new Job.Convert(cutover.id()),
          (_, result) -> phase.enter(new Deciding(cutover.id(), result)));
    }
  }

  private void decide(Observation seen, Cutover cutover, Job.Result result) {
    if (result instanceof Job.Result.Converted converted) {
      out.write(seen, LockUpdates.commitCutover(seen, cutover, converted, HANDOVER_MS));
    } else {
      // The primary keeps its role, and with that its unlogged tables.
      Update canceled = cutover.canceled(result.problem()).replacing(seen.cluster());
      out.write(
          seen,
          cutover.kind() == Cutover.Kind.UPGRADE
              ? canceled.putFor(Key.HANDOVER, seen.node(), HANDOVER_MS)
              : canceled,
          _ -> out.warn("the conversion has failed: " + result.problem()));
    }
  }

  private void cancel(Observation seen, Cutover cutover, String reason) {
    out.write(
        seen,
        cutover.canceled(reason).replacing(seen.cluster()),
        _ -> out.warn("the " + cutover.kind().word() + " is canceled: " + reason));
  }

  /**
   * Undoes or completes whatever this server has begun for a cutover that the store has decided.
   */
  private void conclude(Observation seen) {
    if (jobs.current() instanceof Job.Convert) {
      jobs.cancel();
    } else if (lock.isOwned(seen)) {
      // The former role may have given this token up, so no new one may use it (P-03).
      phase.enter(new Stopping());
      if (seen.running()) {
        shutdown.begin(seen, LockUpdates.CUTOVER_CANCELED.message());
      } else {
        out.write(seen, LockUpdates.releaseLock(seen, LockUpdates.CUTOVER_CANCELED));
      }
    } else if (phase.get() instanceof Concluding failed && seen.now() < failed.retryAt()) {
      out.report(ProblemCode.INVALID_DATA_DIRECTORY, failed.problem());
    } else if (seen.server() instanceof Server.Undecided undecided && jobs.isFree()) {
      phase.enter(new Concluding(seen.now(), ""));
      health.resetFailures();
      jobs.runOnData(
          seen,
          Cutover.isCommitted(seen.cluster(), undecided.id())
              ? new Job.Install()
              : new Job.Revert(),
          (later, result) -> {
            if (!result.problem().isEmpty()) {
              phase.enter(new Concluding(later.now() + RETRY_MS, result.problem()));
            }
          });
    }
  }
}
