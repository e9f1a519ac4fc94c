package org.rale.pg.rules;

import static org.rale.pg.rules.Observation.LONG_AGO;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.postgres.Address;
import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.postgres.Position;
import org.rale.postgres.Problem;
import org.rale.postgres.ProblemCode;

/**
 * Finds out why a server can't follow the primary, and rewinds or clones it if the data are the
 * reason. A password or a network that fails costs no data.
 *
 * <p>The old primary is rewound with pg_rewind if its WAL has diverged, and cloned if that fails
 * three times or is interrupted. A standby is cloned if the WAL it needs is gone, if its recovery
 * fails four times, or if recovery stalls for 20 s and a restart does not help.
 *
 * <p>Another cluster's data is left alone. A failed clone is retried at intervals that grow from 5
 * seconds to 5 minutes.
 */
final class Repair {
  private static final long INSPECT_AGAIN_MS = 3000;
  private static final long FIRST_RETRY_MS = 5000;
  private static final long LAST_RETRY_MS = 300_000;
  private static final int MAX_REWINDS = 3;

  /** How long a standby may make no progress while the primary would serve it. */
  private static final long UNEXPLAINED_MS = 20_000;

  /** The pause before another clone, if the primary removed WAL while the last one was made. */
  private static final long CLONE_AGAIN_MS = 60_000;

  private static final long WAL_PAGE_BYTES = 8192;

  /** Why the primary is inspected. */
  enum Suspicion {
    FORMER_PRIMARY,
    FORCED_FAILOVER,
    STALLED,
    RECOVERY_FAILS,
    REINIT
  }

  sealed interface Phase {
    /** Returns the job that is running, or is to run once PostgreSQL has stopped. */
    default @Nullable Job job() {
      return null;
    }
  }

  record Idle() implements Phase {}

  record Rewinding(Job.Rewind job) implements Phase {}

  record Cloning(Job.Clone job) implements Phase {}

  /** What was found out about following one primary on one timeline. */
  private static final class Findings {
    final @Nullable Address source;
    final long timeline;
    boolean cleared;

    /** The timeline on which the server was last started since it was cleared; 0 if it was not. */
    long startedOn;

    boolean recovered;
    boolean skipsArchive;
    long reachableSince = LONG_AGO;
    long notBefore = LONG_AGO;
    int failures;
    @Nullable Problem problem;
    @Nullable Job refused;

    /** Whether the planned clone was found to be possible. */
    boolean checked;

    /** Where the standby stood when a clone was planned because of that; null otherwise. */
    @Nullable Position stalledAt;

    Findings(@Nullable Address source, long timeline) {
      this.source = source;
      this.timeline = timeline;
    }
  }

  /** What was tried since the server last streamed, from whichever primary. */
  private static final class Attempts {
    int rewinds;
    boolean restarted;
    boolean cloned;
  }

  private final Outbox out;
  private final JobSlot jobs;
  private final ServerHealth health;
  private final Shutdown shutdown;
  private final StateMachine<Phase> phase;

  final WalComparison comparison;
  final CloneRequest request = new CloneRequest();
  private Findings findings = new Findings(null, 0);
  private Attempts attempts = new Attempts();
  private Position lastFlushed = Position.ZERO;

  /** The timeline on which the data were first found to be unmanaged; 0 while they are not. */
  private long unmanagedSince;

  Repair(Outbox out, JobSlot jobs, ServerHealth health, Shutdown shutdown) {
    this.out = out;
    this.jobs = jobs;
    this.health = health;
    this.shutdown = shutdown;
    phase = new StateMachine<>(out, new Idle());
    comparison = new WalComparison(out);
  }

  /** Returns the name of the state, unless it is idle. */
  Optional<String> activity() {
    return phase.get() instanceof Idle ? Optional.empty() : Optional.of(phase.name());
  }

  void observe(Observation seen) {
    if (seen.data().role() != Data.Role.UNMANAGED) {
      unmanagedSince = 0;
    } else if (unmanagedSince == 0) {
      unmanagedSince = seen.position().timeline();
    }
  }

  /** Notes how far the server has written as the primary. */
  void noteFlushed(Position position) {
    lastFlushed = position;
  }

  /** Drops the findings and the plan. A job that is running goes on. */
  void forgetPrimary() {
    startOver(null, 0);
  }

  private void startOver(@Nullable Address source, long timeline) {
    phase.enter(new Idle(), "the primary has changed");
    findings = new Findings(source, timeline);
  }

  void succeeded() {
    forgetPrimary();
    comparison.settle();
    attempts = new Attempts();
  }

  void retryNow() {
    request.retryNow();
    findings.failures = 0;
    findings.notBefore = LONG_AGO;
  }

  /** Returns whether a former primary was found to have nothing beyond the primary's history. */
  boolean cleared(Observation seen) {
    // A promotion by hand begins a timeline that has not been inspected.
    return findings.cleared
        && (findings.startedOn == 0 || findings.startedOn == seen.position().timeline());
  }

  void noteStart(Observation seen) {
    findings.startedOn = seen.position().timeline();
  }

  /** Returns whether restore_command may be holding up a standby that can do without it. */
  boolean skipsArchive() {
    return findings.skipsArchive;
  }

  /** Returns false if the data are a fresh clone, so that another one would not help. */
  boolean mayClone() {
    return !attempts.cloned;
  }

  /** Continues a repair, and returns whether one is under way. */
  boolean step(Observation seen, Member leader, Address address) {
    if (leader.acceptsWrites()
        && (!address.equals(findings.source) || leader.timeline() != findings.timeline)) {
      // A server that has lost the lock may not close its connections.
      if (!address.equals(sourceOf(jobs.current()))) {
        jobs.cancel();
      }
      startOver(address, leader.timeline());
    }
    if (!jobs.isReplacingData() && request.update(seen)) {
      phase.enter(new Idle(), "the request for a clone has changed");
      findings.problem = null;
      findings.notBefore = LONG_AGO;
    }
    if (mustAwaitSync(seen, jobs.current())) {
      jobs.cancel();
    }
    if (findings.stalledAt != null
        && jobs.isFree()
        && seen.server() instanceof Server.Standby standby
        && standby.streaming()
        && seen.position().isAfter(findings.stalledAt)) {
      findings.stalledAt = null;
      phase.enter(new Idle(), "the standby streams again");
    }
    Job job = phase.get().job();
    if (jobs.isReplacingData() || job == null) {
      return jobs.isReplacingData();
    }
    reportWaiting();
    if (leader.acceptsWrites()
        && !seen.paused()
        && jobs.isFree()
        && seen.now() >= findings.notBefore) {
      if (job instanceof Job.Rewind rewind && leader.state() != Member.State.PRIMARY) {
        recoverMeanwhile(seen, rewind.fork());
      } else {
        proceed(seen, job);
      }
    }
    return true;
  }

  /**
   * pg_rewind may have to wait for the first checkpoint after a promotion, but its crash recovery
   * need not.
   */
  private void recoverMeanwhile(Observation seen, Position fork) {
    if (!findings.recovered
        && seen.server() instanceof Server.Stopped stopped
        && stopped.ending() != Server.Ending.CLEAN
        && seen.data().crashed()) {
      findings.recovered = true;
      // If it fails, the rewind repeats it and reports the failure.
      jobs.run(new Job.Recover(fork), (later, result) -> {});
    }
  }

  /** No server is stopped for a clone that would be refused. */
  private void proceed(Observation seen, Job job) {
    if (seen.running() && job instanceof Job.Clone clone && !findings.checked) {
      jobs.run(new Job.CheckClone(clone), (later, result) -> checked(later, job, result));
    } else if (seen.running()) {
      shutdown.begin(seen, "the data directory is to be repaired");
    } else if (mustAwaitSync(seen, job)) {
      out.reportQuietly(
          Problem.of(
              ProblemCode.WAITING_FOR_OTHER_SERVER,
              "the data are overwritten once the primary no longer counts on this server"));
    } else {
      request.retryNow();
      jobs.run(job, (later, result) -> ended(later, job, result));
    }
  }

  /** A server that {@link Key#SYNC} names is trusted to have every acknowledged commit (P-15). */
  private static boolean mustAwaitSync(Observation seen, @Nullable Job job) {
    return job instanceof Job.Clone clone
        && clone.overwrites()
        && seen.cluster().has(Key.SYNC)
        && seen.cluster().syncAllows(seen.node());
  }

  private void checked(Observation seen, Job job, Job.Result result) {
    if (!job.equals(phase.get().job())) {
      return;
    }
    if (result instanceof Job.Result.Done) {
      findings.checked = true;
    } else {
      ended(seen, job, result);
    }
  }

  private static @Nullable Address sourceOf(@Nullable Job job) {
    if (job instanceof Job.Rewind rewind) {
      return rewind.source();
    }
    return job instanceof Job.Clone clone ? clone.source() : null;
  }

  private void reportWaiting() {
    out.pollSoon();
    if (findings.problem != null) {
      out.report(findings.problem);
    }
  }

  /** Returns the primary's address if it accepts writes, and another attempt is due. */
  private @Nullable Address availableSource(Observation seen) {
    Member leader = seen.cluster().leader();
    return leader != null && leader.acceptsWrites() && seen.now() >= findings.notBefore
        ? findings.source
        : null;
  }

  /** Plans a clone of data that need no inspection. */
  void replace(Observation seen, boolean keep) {
    reportWaiting();
    Address from = availableSource(seen);
    if (from != null) {
      plan(
          seen.isOtherSystem()
              ? "the cluster has another database than this server"
              : seen.server() instanceof Server.Empty
                  ? "this server has no database yet, so it is cloned"
                  : "the server has no usable data",
          new Job.Clone(from, null, keep));
    }
  }

  /** Asks the primary, unless that was done a moment ago. */
  void inspect(Observation seen, Suspicion suspicion) {
    reportWaiting();
    Address from = availableSource(seen);
    if (from != null && !seen.paused() && jobs.isFree()) {
      int start = health.starts();
      jobs.run(
          new Job.Inspect(from),
          (later, result) -> {
            if (start == health.starts()
                && from.equals(findings.source)
                && (suspicion != Suspicion.REINIT || request.isPending())) {
              inspected(later, from, suspicion, result, seen);
            }
          });
    }
  }

  private void inspected(
      Observation seen, Address from, Suspicion suspicion, Job.Result result, Observation began) {
    if (!(result instanceof Job.Result.Inspected found)) {
      findings.problem = Problem.of(ProblemCode.PRIMARY_UNREACHABLE, result.problem());
      findings.reachableSince = LONG_AGO;
      findings.notBefore = seen.now() + INSPECT_AGAIN_MS;
      return;
    }
    Wal own = seen.data().wal();
    Position fork = own.forkFrom(found.primary());
    // A server that was forced may have written on a shared timeline, so even WAL before the fork
    // can hold commits that the primary lacks. Every clone then keeps the data.
    boolean abandoned = seen.cluster().isAbandoned(fork.timeline());
    // A second promotion by hand hides the first from the inspection, and with it any commits.
    boolean hidden =
        unmanagedSince != 0
            && unmanagedSince != seen.position().timeline()
            && fork.timeline() == unmanagedSince;
    boolean contained =
        found.endsAtFork() && Forks.endsAsPrimary(began) && Forks.endsAsPrimary(seen);
    comparison.inspected(began, found);
    if (comparison.differs()) {
      plan(
          "this server and the primary have different WAL on timeline "
              + fork.timeline()
              + ", as after a promotion by hand",
          new Job.Clone(from, null, /* keep= */ true));
    } else if (suspicion == Suspicion.FORCED_FAILOVER) {
      findings.problem = null;
    } else if (hidden
        || (!contained && Forks.isLookalike(seen, found.primary(), fork))
        || fork.timeline() == 0) {
      plan(
          "this server's timeline history does not match the primary's",
          new Job.Clone(from, null, hidden || abandoned || found.commits()));
    } else if (!contained && Forks.hasDiverged(seen, fork, found.commits())) {
      boolean forced = abandoned && seen.position().isAfter(fork);
      boolean keep =
          forced || (found.commits() && Forks.mayHoldAcknowledged(seen, fork, lastFlushed));
      boolean rewind = !keep && suspicion != Suspicion.REINIT && attempts.rewinds < MAX_REWINDS;
      plan(
          "this server may have written beyond "
              + fork
              + ", where the primary's history forks"
              + (keep && request.method() != Job.Clone.Method.DISCARDING
                  ? ". It may hold acknowledged commits, so its data are kept"
                  : ""),
          rewind ? new Job.Rewind(from, fork) : new Job.Clone(from, fork, keep || abandoned));
    } else if (suspicion == Suspicion.FORMER_PRIMARY) {
      findings.problem = null;
      findings.cleared = true;
      findings.startedOn = seen.running() ? seen.position().timeline() : 0;
    } else if (suspicion == Suspicion.STALLED) {
      stalled(seen, from, found, began.now(), abandoned);
    } else {
      plan(
          suspicion == Suspicion.REINIT
              ? "an administrator has asked for a clone"
              : "recovery keeps failing",
          new Job.Clone(from, null, abandoned));
    }
  }

  private void stalled(
      Observation seen, Address from, Job.Result.Inspected found, long began, boolean keep) {
    if (health.stalledMs(seen, LONG_AGO) < seen.since(began)) {
      // It has moved on meanwhile.
      return;
    }
    findings.notBefore = seen.now() + INSPECT_AGAIN_MS;
    if (findings.reachableSince == LONG_AGO) {
      findings.reachableSince = seen.now();
      findings.problem = null;
      out.command(new Command.Follow(from));
    }
    boolean restoring =
        seen.server() instanceof Server.Standby standby
            && standby.replay() == Server.Replay.RESTORING;
    boolean behind = seen.position().lsn() < found.oldest();
    boolean removed = seen.server() instanceof Server.Standby && !restoring && behind;
    // Until a server accepts sessions, the end of its WAL is known only to within a page.
    long slack = seen.server() instanceof Server.Standby ? 0 : WAL_PAGE_BYTES;
    boolean needsArchive = behind || seen.position().lsn() + slack < found.streamable();
    if (findings.skipsArchive
        ? needsArchive
        : !needsArchive && (restoring || seen.isUnavailable(Server.Cause.STARTING))) {
      // PostgreSQL streams only after restore_command has failed.
      findings.skipsArchive = !findings.skipsArchive;
      findings.reachableSince = seen.now();
      if (findings.skipsArchive) {
        out.warn(
            "recovery makes no progress, and the primary has the WAL: skipping restore_command");
      }
    }
    if (!behind
        && !restoring
        && (needsArchive || seen.isUnavailable(Server.Cause.STARTING))
        && health.stalledMs(seen, findings.reachableSince) < UNEXPLAINED_MS) {
      jobs.run(new Job.SupplyWal(from), (later, result) -> walSupplied(result));
    }
    // The archive may have what the primary has removed, and Follow makes the standby look there.
    if (health.stalledMs(seen, findings.reachableSince)
        < (removed ? INSPECT_AGAIN_MS : UNEXPLAINED_MS)) {
      return;
    }
    if (restoring) {
      findings.problem =
          Problem.of(
              ProblemCode.RESTORE_COMMAND_HANGS,
              "restore_command does not return, so the standby cannot stream",
              "check the archive");
    } else if (attempts.cloned
        && !(removed && health.stalledMs(seen, findings.reachableSince) >= CLONE_AGAIN_MS)) {
      findings.problem =
          Problem.of(
              ProblemCode.CLONE_NOT_STREAMING,
              "the standby does not stream even after a fresh clone",
              "see the server log, and check slot_size and the free space on the primary if WAL was"
                  + " removed");
    } else if (removed) {
      plan("the primary has removed WAL that this standby needs", new Job.Clone(from, null, keep));
      findings.stalledAt = seen.position();
    } else if (seen.server() instanceof Server.Standby standby
        && !standby.hot()
        && standby.delayed()) {
      // It may be waiting for recovery_min_apply_delay, which only a session would show.
      findings.problem = null;
    } else if (attempts.restarted) {
      plan("recovery makes no progress even after a restart", new Job.Clone(from, null, keep));
      findings.stalledAt = seen.position();
    } else {
      attempts.restarted = true;
      findings.reachableSince = LONG_AGO;
      shutdown.begin(
          seen,
          "restarting PostgreSQL, because it does not stream although the primary accepts it");
    }
  }

  private void walSupplied(Job.Result result) {
    if (!(result instanceof Job.Result.Done)) {
      findings.problem = Problem.of(ProblemCode.PRIMARY_UNREACHABLE, result.problem());
    }
  }

  private void plan(String reason, Job needed) {
    Job job = needed instanceof Job.Clone clone ? clone.by(request.method()) : needed;
    findings.checked = false;
    findings.stalledAt = null;
    phase.enterAttempt(
        job instanceof Job.Rewind rewind ? new Rewinding(rewind) : new Cloning((Job.Clone) job),
        reason,
        job.equals(findings.refused));
    findings.notBefore = LONG_AGO;
  }

  private void ended(Observation seen, Job job, Job.Result result) {
    boolean refused = result instanceof Job.Result.Refused || result instanceof Job.Result.NoRoom;
    phase.enterAttempt(
        new Idle(),
        result instanceof Job.Result.Done ? "the job has succeeded" : "the job has failed",
        refused && job.equals(findings.refused));
    findings.refused = refused ? job : null;
    findings.cleared = false;
    findings.startedOn = 0;
    findings.reachableSince = LONG_AGO;
    ProblemCode code =
        job instanceof Job.Rewind
            ? ProblemCode.REWIND_FAILED
            : result instanceof Job.Result.NoRoom
                ? ProblemCode.NO_ROOM_FOR_CLONE
                : ProblemCode.CLONE_FAILED;
    if (refused && job instanceof Job.Clone) {
      request.refused(seen, Problem.of(code, result.problem()));
    }
    findings.problem =
        result instanceof Job.Result.Done ? null : Problem.of(code, result.problem());
    if (job instanceof Job.Rewind && !(result instanceof Job.Result.Refused)) {
      attempts.rewinds++;
    }
    if (result instanceof Job.Result.Done) {
      attempts.cloned = job instanceof Job.Clone;
      // pg_rewind leaves a server as it is if it finds nothing to undo.
      findings.cleared = true;
      comparison.settle();
      health.resetFailures();
      retryNow();
    } else if (result instanceof Job.Result.Failed failed) {
      findings.problem = Problem.of(code, failed.problem(), failed.hint());
      // Each attempt loads the primary, too.
      findings.failures++;
      long pause =
          Math.min(
              LAST_RETRY_MS, FIRST_RETRY_MS << Math.min(6, Math.max(0, findings.failures - 3)));
      findings.notBefore = seen.now() + pause;
      out.warn(result.problem() + "; the next attempt is in " + pause / 1000 + " s");
    } else {
      findings.notBefore = seen.now() + INSPECT_AGAIN_MS;
    }
  }
}
