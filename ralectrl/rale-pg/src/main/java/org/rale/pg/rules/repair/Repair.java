package org.rale.pg.rules.repair;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.StateMachine;
import org.rale.pg.rules.cycle.Transitions;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.health.Shutdown;
import org.rale.pg.rules.lock.Eligibility;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.repair.RejoinDecision.Evidence;
import org.rale.pg.rules.repair.RejoinDecision.Reason;
import org.rale.pg.rules.repair.RejoinDecision.Suspicion;
import org.rale.pg.rules.repair.RejoinDecision.Verdict;
import org.slf4j.event.Level;

/**
 * Runs the jobs that let a server follow its {@link Upstream}: an inspection, and then whatever
 * {@link RejoinDecision} or {@link StallDecision} makes of the result. A failed inspection leads to
 * no decision, so a wrong password or a broken network costs no data.
 *
 * <p>A failed clone is retried at intervals that grow from 5 seconds to 5 minutes.
 */
public final class Repair {
  private static final long INSPECT_AGAIN_MS = 3000;
  private static final long FIRST_RETRY_MS = 5000;
  private static final long LAST_RETRY_MS = 300_000;

  /** How long a rewind waits for another copy at a following site, before a clone replaces it. */
  private static final long LAST_COPY_MS = 30_000;

  private static final Problem HUNG_ARCHIVE =
      Problem.of(
          ProblemCode.RESTORE_COMMAND_HANGS,
          "restore_command does not return, so the standby cannot stream",
          "check the archive");
  private static final Problem USELESS_CLONE =
      Problem.of(
          ProblemCode.CLONE_NOT_STREAMING,
          "the standby does not stream even after a fresh clone",
          "see the server log, and check slot_size and the free space on the primary if WAL was"
              + " removed");

  sealed interface Phase {
    /** Returns the job that is running, or is to run once PostgreSQL has stopped. */
    default Job.@Nullable OfRepair job() {
      return null;
    }
  }

  record Idle() implements Phase {}

  record Rewinding(Job.Rewind job) implements Phase {}

  record Cloning(Job.Clone job) implements Phase {}

  /** The data are whole, and the job waits for its {@link RepairTurn}. */
  record Queued(Job.OfRepair job) implements Phase {}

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

    /** Since when a rewind has waited for another copy; {@link Long#MAX_VALUE} if none does. */
    long lastCopySince = Long.MAX_VALUE;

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

  static final Transitions TRANSITIONS =
      Transitions.of("repair")
          .report(Idle.class, "idle")
          .report(Rewinding.class, "rewinding")
          .report(Cloning.class, "cloning")
          .report(Queued.class, "queued")
          .allowFromAny(Rewinding.class, "the server has changes that the primary lacks")
          .allowFromAny(Cloning.class, "the server has no usable data")
          .allow(
              List.of(Rewinding.class, Cloning.class),
              Queued.class,
              "the site needs this server's data until another server has been repaired")
          .allowFromAny(Idle.class, "the job has ended or is needless, or the primary has changed")
          .announce(Rewinding.class, Level.INFO, "")
          .announce(Cloning.class, Level.INFO, "a clone is needed: ");

  private final Outbox out;
  private final JobSlot jobs;
  private final ServerHealth health;
  private final Shutdown shutdown;
  private final Eligibility eligibility;
  private final StateMachine<Phase> phase;

  private final WalComparison comparison;
  public final CloneRequest request = new CloneRequest();
  private Findings findings = new Findings(null, 0);
  private Attempts attempts = new Attempts();
  private Position lastFlushed = Position.ZERO;

  public Repair(
      Outbox out, JobSlot jobs, ServerHealth health, Shutdown shutdown, Eligibility eligibility) {
    this.out = out;
    this.jobs = jobs;
    this.health = health;
    this.shutdown = shutdown;
    this.eligibility = eligibility;
    phase = new StateMachine<>(out, TRANSITIONS, new Idle());
    comparison = new WalComparison(out);
  }

  /** Returns whether the server must not get any of the primary's WAL before an inspection. */
  public boolean holdsBack(Observation seen, Upstream source) {
    return comparison.holdsBack(seen, source);
  }

  /** Returns the name of the state, unless it is idle. */
  public Optional<String> activity() {
    return phase.get() instanceof Idle ? Optional.empty() : Optional.of(phase.name());
  }

  /** Notes how far the server has written as the primary. */
  public void noteFlushed(Position position) {
    lastFlushed = position;
  }

  /** Drops the findings and the plan. A job that is running goes on. */
  public void forgetPrimary() {
    startOver(null, 0);
  }

  /** Drops a plan that cannot be carried out, because the other servers would wait for it. */
  public void giveUpTurn() {
    phase.enter(new Idle(), "there is no primary");
  }

  private void startOver(@Nullable Address source, long timeline) {
    phase.enter(new Idle(), "the primary has changed");
    findings = new Findings(source, timeline);
  }

  public void succeeded() {
    forgetPrimary();
    comparison.settle();
    attempts = new Attempts();
  }

  public void retryNow() {
    request.retryNow();
    findings.failures = 0;
    findings.notBefore = LONG_AGO;
  }

  /** Returns whether a former primary was found to have nothing beyond the primary's history. */
  public boolean cleared(Observation seen) {
    // If the server was promoted by hand since, it would follow with writes that nobody inspected.
    return findings.cleared
        && (findings.startedOn == 0 || findings.startedOn == seen.position().timeline());
  }

  public void noteStart(Observation seen) {
    findings.startedOn = seen.position().timeline();
  }

  /** Returns whether restore_command may be holding up a standby that can do without it. */
  public boolean skipsArchive() {
    return findings.skipsArchive;
  }

  /** Returns false if the data are a fresh clone, so that another one would not help. */
  public boolean mayClone() {
    return !attempts.cloned;
  }

  /** Continues a repair, and returns whether one is under way. */
  public boolean step(Observation seen, Upstream source) {
    Address address = source.address();
    if (source.acceptsWrites()
        && (!address.equals(findings.source) || source.timeline() != findings.timeline)) {
      // A former source may never close its connections, and the job would wait for it forever.
      if (!(jobs.current() instanceof Job.OfRepair running && address.equals(running.source()))) {
        jobs.cancel();
      }
      startOver(address, source.timeline());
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
    Job.OfRepair job = phase.get().job();
    if (jobs.isReplacingData() || job == null) {
      return jobs.isReplacingData();
    }
    reportWaiting();
    if (isAttemptDue(seen, source) && !seen.paused() && jobs.isFree()) {
      if (job instanceof Job.Rewind rewind && !source.allowsRewind()) {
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
      jobs.runOnData(seen, new Job.Recover(fork), (_, _) -> {});
    }
  }

  /** No server is stopped for a clone that would be refused. */
  private void proceed(Observation seen, Job.OfRepair job) {
    RepairTurn.Wait wait = RepairTurn.obstacle(seen, job).orElse(null);
    if (wait != null && wait.cause() != RepairTurn.Cause.UNANNOUNCED && RepairTurn.hasCopy(seen)) {
      phase.enter(new Queued(job));
    } else {
      phase.enterAttempt(planned(job), "it is this server's turn", /* repeated= */ true);
    }
    if (job instanceof Job.Rewind && (wait == null || wait.cause() != RepairTurn.Cause.LAST_COPY)) {
      findings.lastCopySince = Long.MAX_VALUE;
    }
    if (wait != null) {
      awaitTurn(seen, job, wait);
    } else if (seen.running() && job instanceof Job.Clone clone && !findings.checked) {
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
      jobs.runOnData(seen, job, (later, result) -> ended(later, job, result));
    }
  }

  private void awaitTurn(Observation seen, Job.OfRepair job, RepairTurn.Wait wait) {
    if (wait.cause() == RepairTurn.Cause.UNANNOUNCED) {
      out.reportQuietly(wait.problem());
      return;
    }
    out.report(wait.problem());
    if (wait.cause() != RepairTurn.Cause.LAST_COPY || !(job instanceof Job.Rewind)) {
      return;
    }
    findings.lastCopySince = Math.min(findings.lastCopySince, seen.now());
    if (mustKeepLastCopy(seen)) {
      out.info("no other server of this site could be promoted, so this one is not rewound");
      phase.enter(new Idle());
    }
  }

  /** A clone takes longer than a rewind, but leaves the data whole until it is complete. */
  private boolean mustKeepLastCopy(Observation seen) {
    return findings.lastCopySince <= seen.now() - LAST_COPY_MS
        && !RepairTurn.hasSpareCopy(seen, /* equal= */ true);
  }

  private static Phase planned(Job.OfRepair job) {
    return switch (job) {
      case Job.Rewind rewind -> new Rewinding(rewind);
      case Job.Clone clone -> new Cloning(clone);
    };
  }

  /**
   * A server that {@link Key#SYNC} names may have the only other copy of a commit. If it were
   * overwritten and the primary then failed, that commit would be lost (P-15).
   */
  private static boolean mustAwaitSync(Observation seen, @Nullable Job job) {
    return job instanceof Job.Clone clone
        && clone.overwrites()
        && seen.cluster().has(Key.SYNC)
        && seen.cluster().syncAllows(seen.node());
  }

  private void checked(Observation seen, Job.OfRepair job, Job.Result result) {
    if (!job.equals(phase.get().job())) {
      return;
    }
    if (result instanceof Job.Result.Done) {
      findings.checked = true;
    } else {
      ended(seen, job, result);
    }
  }

  private void reportWaiting() {
    out.pollSoon();
    if (findings.problem != null) {
      out.report(findings.problem);
    }
  }

  private boolean isAttemptDue(Observation seen, Upstream source) {
    return source.acceptsWrites() && seen.now() >= findings.notBefore;
  }

  /** Plans a clone of data that need no inspection. */
  public void replace(Observation seen, Upstream source, RejoinDecision decision) {
    reportWaiting();
    if (isAttemptDue(seen, source)) {
      plan(decision, source);
    }
  }

  /** Compares the data with the source's, unless that was done a moment ago. */
  public void inspect(Observation seen, Upstream source, Suspicion suspicion) {
    reportWaiting();
    if (isAttemptDue(seen, source) && !seen.paused() && jobs.isFree()) {
      int start = health.starts();
      jobs.run(
          new Job.Inspect(source.address()),
          (later, result) -> {
            // An outdated result could replace data that have changed since, or serve a request
            // that was withdrawn.
            if (start == health.starts()
                && source.address().equals(findings.source)
                && (suspicion != Suspicion.REINIT || request.isPending())) {
              inspected(later, source, suspicion, result, seen);
            }
          });
    }
  }

  private void inspected(
      Observation seen,
      Upstream source,
      Suspicion suspicion,
      Job.Result result,
      Observation began) {
    if (!(result instanceof Job.Result.Inspected found)) {
      findings.problem = Problem.of(ProblemCode.PRIMARY_UNREACHABLE, result.problem());
      findings.reachableSince = LONG_AGO;
      findings.notBefore = seen.now() + INSPECT_AGAIN_MS;
      return;
    }
    comparison.inspected(began, source, found);
    Evidence evidence =
        new Evidence(
            began,
            seen,
            found,
            comparison.differs(),
            eligibility.unmanagedSince(),
            lastFlushed,
            source.abandoned());
    int rewinds = mustKeepLastCopy(seen) ? RejoinDecision.MAX_REWINDS : attempts.rewinds;
    RejoinDecision decision = RejoinDecision.of(evidence, suspicion, rewinds);
    if (decision.verdict() != Verdict.FOLLOW) {
      plan(decision, source);
    } else if (suspicion == Suspicion.STALLED) {
      stalled(evidence, source);
    } else {
      findings.problem = null;
      if (suspicion == Suspicion.FORMER_PRIMARY) {
        findings.cleared = true;
        findings.startedOn = seen.running() ? seen.position().timeline() : 0;
      }
    }
  }

  private void stalled(Evidence evidence, Upstream source) {
    Observation seen = evidence.seen();
    if (health.stalledMs(seen, LONG_AGO) < seen.since(evidence.began().now())) {
      // The standby has advanced during the inspection.
      return;
    }
    findings.notBefore = seen.now() + INSPECT_AGAIN_MS;
    if (findings.reachableSince == LONG_AGO) {
      findings.reachableSince = seen.now();
      findings.problem = null;
      // This also makes the standby look in the archive for WAL that the source has removed.
      out.command(new Command.Follow(source.address()));
    }
    StallDecision decision =
        StallDecision.of(
            seen,
            evidence.found(),
            new StallDecision.Tried(findings.skipsArchive, attempts.restarted, attempts.cloned),
            health.stalledMs(seen, findings.reachableSince));
    if (decision.skipsArchive() != findings.skipsArchive) {
      findings.skipsArchive = decision.skipsArchive();
      findings.reachableSince = seen.now();
      if (findings.skipsArchive) {
        out.warn(
            "recovery makes no progress, and the primary has the WAL: skipping restore_command");
      }
    }
    apply(decision.remedy(), evidence, source);
  }

  private void apply(StallDecision.Remedy remedy, Evidence evidence, Upstream source) {
    Observation seen = evidence.seen();
    switch (remedy) {
      case WAIT -> {}
      case SUPPLY_WAL ->
          jobs.run(new Job.SupplyWal(source.address()), (_, result) -> walSupplied(result));
      case ACCEPT_DELAY -> findings.problem = null;
      case RESTART -> {
        attempts.restarted = true;
        findings.reachableSince = LONG_AGO;
        shutdown.begin(
            seen,
            "restarting PostgreSQL, because it does not stream although the primary accepts it");
      }
      case CLONE_FOR_REMOVED_WAL -> cloneStalled(evidence, source, Reason.WAL_REMOVED);
      case CLONE_AFTER_RESTART -> cloneStalled(evidence, source, Reason.RECOVERY_STALLS);
      case REPORT_HUNG_ARCHIVE -> findings.problem = HUNG_ARCHIVE;
      case REPORT_USELESS_CLONE -> findings.problem = USELESS_CLONE;
    }
  }

  private void cloneStalled(Evidence evidence, Upstream source, Reason reason) {
    plan(RejoinDecision.toClone(evidence, reason), source);
    findings.stalledAt = evidence.seen().position();
  }

  private void walSupplied(Job.Result result) {
    if (!(result instanceof Job.Result.Done)) {
      findings.problem = Problem.of(ProblemCode.PRIMARY_UNREACHABLE, result.problem());
    }
  }

  private void plan(RejoinDecision decision, Upstream source) {
    plan(decision.explain(request.method()), decision.job(source.address()));
  }

  private void plan(String reason, Job.OfRepair needed) {
    Job.OfRepair job = needed instanceof Job.Clone clone ? clone.by(request.method()) : needed;
    findings.checked = false;
    findings.stalledAt = null;
    phase.enterAttempt(planned(job), reason, job.equals(findings.refused));
    findings.notBefore = LONG_AGO;
  }

  private void ended(Observation seen, Job.OfRepair job, Job.Result result) {
    boolean refused =
        switch (result) {
          case Job.Result.Refused _, Job.Result.NoRoom _ -> true;
          case Job.Result.Done _,
              Job.Result.Failed _,
              Job.Result.NeedsClone _,
              Job.Result.Converted _,
              Job.Result.Inspected _ ->
              false;
        };
    phase.enterAttempt(
        new Idle(),
        result instanceof Job.Result.Done ? "the job has succeeded" : "the job has failed",
        refused && job.equals(findings.refused));
    findings.refused = refused ? job : null;
    findings.cleared = false;
    findings.startedOn = 0;
    findings.reachableSince = LONG_AGO;
    ProblemCode code =
        switch (job) {
          case Job.Rewind _ -> ProblemCode.REWIND_FAILED;
          case Job.Clone _ when result instanceof Job.Result.NoRoom ->
              ProblemCode.NO_ROOM_FOR_CLONE;
          case Job.Clone _ -> ProblemCode.CLONE_FAILED;
        };
    if (refused && job instanceof Job.Clone) {
      request.refused(seen, Problem.of(code, result.problem()));
    }
    findings.problem =
        result instanceof Job.Result.Done ? null : Problem.of(code, result.problem());
    if (job instanceof Job.Rewind && !(result instanceof Job.Result.Refused)) {
      attempts.rewinds++;
    }
    switch (result) {
      case Job.Result.Done _ -> {
        attempts.cloned = job instanceof Job.Clone;
        // pg_rewind leaves a server as it is if it finds nothing to undo.
        findings.cleared = true;
        comparison.settle();
        health.resetFailures();
        retryNow();
      }
      case Job.Result.NeedsClone(String problem) -> {
        attempts.rewinds = RejoinDecision.MAX_REWINDS;
        out.warn("this server is cloned instead of being rewound: " + problem);
      }
      case Job.Result.Failed(String problem, String hint) -> {
        findings.problem = Problem.of(code, problem, hint);
        // Each attempt loads the primary, too.
        findings.failures++;
        long pause =
            Math.min(LAST_RETRY_MS, FIRST_RETRY_MS << Math.clamp(findings.failures - 3, 0, 6));
        findings.notBefore = seen.now() + pause;
        out.warn(problem + "; the next attempt is in " + pause / 1000 + " s");
      }
      case Job.Result.Refused _,
          Job.Result.NoRoom _,
          Job.Result.Converted _,
          Job.Result.Inspected _ ->
          findings.notBefore = seen.now() + INSPECT_AGAIN_MS;
    }
  }
}
