package org.rale.pg.rules;

import java.util.List;
import java.util.Optional;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Update;
import org.rale.agentkeys.diagnosis.Successors;
import org.rale.pg.rules.cycle.AgentInvariant;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.StateMachine;
import org.rale.pg.rules.cycle.Transitions;
import org.rale.pg.rules.failover.LockContest;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.health.Shutdown;
import org.rale.pg.rules.history.PromotionHistory;
import org.rale.pg.rules.lock.Eligibility;
import org.rale.pg.rules.lock.LockUpdates;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.lock.ResetBar;
import org.rale.pg.rules.lock.ShortLease;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.repair.StandbyRecovery;
import org.rale.pg.rules.sites.Drill;
import org.rale.pg.rules.sites.Sites;
import org.rale.pg.rules.switchover.Switchover;
import org.rale.pg.rules.sync.Resignation;
import org.rale.pg.rules.sync.StandbyProgress;
import org.rale.pg.rules.sync.SyncSetting;
import org.slf4j.event.Level;

/**
 * The role of the agent that has the lock, for the life of one token: it makes its server the
 * primary, or releases the lock (P-03, P-04).
 *
 * <p>With {@code failover = lease}, the lock is released at the third crash without a minute of
 * operation in between.
 */
final class Leader implements AgentRole {
  private static final int MAX_INITDB_FAILURES = 2;

  /** Each skipped timeline costs a file in pg_wal and in the archive. */
  private static final long MAX_SKIPPED_TIMELINES = 10_000;

  sealed interface Phase {}

  /** The database is being created, started or recovered. */
  record Starting() implements Phase {}

  /** The store has given this run of PostgreSQL the number of its next timeline. */
  record Reserved(long timeline) implements Phase {}

  record Promoting(long timeline) implements Phase {}

  record Primary() implements Phase {}

  /** PostgreSQL is stopping, or has stopped, for a {@link Switchover}. */
  record SwitchingOver() implements Phase {}

  /**
   * No transition leaves this state. A release may reach the store late, and would then free the
   * lock of a server that accepts writes again.
   */
  record Releasing(String reason, boolean failed) implements Phase {
    Releasing(String reason) {
      this(reason, true);
    }
  }

  static final Transitions TRANSITIONS =
      Transitions.of("leader")
          .report(Starting.class, "starting")
          .report(Reserved.class, "reserved")
          .report(Promoting.class, "promoting")
          .report(Primary.class, "primary")
          .report(SwitchingOver.class, "switching-over")
          .report(Releasing.class, "releasing")
          .allow(List.of(Starting.class), Reserved.class, "a timeline is reserved")
          .allow(List.of(Reserved.class), Promoting.class, "the promotion is requested")
          .allow(
              List.of(Starting.class, Reserved.class, Promoting.class),
              Primary.class,
              "PostgreSQL accepts writes")
          .allow(
              List.of(Reserved.class, Promoting.class, Primary.class),
              Starting.class,
              "PostgreSQL has stopped")
          .allow(List.of(Primary.class), SwitchingOver.class, "the switchover's target is ready")
          .allow(List.of(SwitchingOver.class), Starting.class, "the switchover was canceled")
          .allowFromAny(Releasing.class, "the server cannot be the primary")
          .announce(Promoting.class, Level.INFO, "")
          .announce(Starting.class, Level.INFO, "");

  private final Outbox out;
  private final Resignation resignation;
  private final ShortLease shortLease;
  private final PrimaryLock lock;
  private final JobSlot jobs;
  private final ServerHealth health;
  private final Shutdown shutdown;
  private final StandbyRecovery recovery;
  private final SyncSetting syncSetting;
  private final Eligibility eligibility;
  private final LockContest contest;
  private final PromotionHistory history;
  private final Sites sites;
  private final Drill drill;
  private final Switchover switchover;
  private final StandbyProgress progress;
  private final PrimaryDuties duties;
  private final long token;
  private final long heldSince;
  private final StateMachine<Phase> phase;

  /** The timeline on which the server last accepted writes with this token. */
  private long servedOn;

  /** The start of PostgreSQL that a switchover last stopped; see {@link ServerHealth#starts}. */
  private int stoppedForSwitchover = -1;

  /**
   * When the server last served clients while it refused the agent; at first, {@link #heldSince}.
   */
  private long servedAt;

  private int initdbFailures;

  Leader(Components parts, Observation seen) {
    out = parts.out;
    resignation = parts.resignation;
    shortLease = parts.shortLease;
    lock = parts.lock;
    jobs = parts.jobs;
    health = parts.health;
    shutdown = parts.shutdown;
    recovery = parts.recovery;
    syncSetting = parts.syncSetting;
    eligibility = parts.eligibility;
    contest = parts.contest;
    history = parts.history;
    sites = parts.sites;
    drill = parts.sites.drill;
    switchover = new Switchover(parts.out, parts.lock, parts.jobs, parts.shutdown, parts.poolers);
    progress = new StandbyProgress(parts.out, parts.disk, parts.witnesses);
    duties = new PrimaryDuties(parts, switchover, progress);
    token = seen.token();
    heldSince = seen.now();
    servedAt = heldSince;
    phase = new StateMachine<>(out, TRANSITIONS, new Starting());
  }

  @Override
  public boolean holdsClients() {
    return switchover.holdsClients();
  }

  long token() {
    return token;
  }

  @Override
  public String phase() {
    return phase.name();
  }

  @Override
  public void observe(Observation seen) {
    switchover.observe(seen);
    Phase current = phase.get();
    boolean ended =
        switch (current) {
          case Reserved _, Promoting _ -> !seen.running();
          case Primary _ -> !seen.running() || seen.server() instanceof Server.Standby;
          case SwitchingOver _ -> !switchover.hasStoppedServer();
          case Starting _, Releasing _ -> false;
        };
    if (ended) {
      phase.enter(new Starting());
    } else if (current instanceof Releasing releasing) {
      report(releasing);
    }
  }

  /**
   * A process that waits for a hung disk can't be killed, so the lock can't be released. The leader
   * challenges itself instead, and a standby takes the lock once the short lease has run out.
   */
  void resignIfFaulty(Observation seen) {
    if (!lock.held() || seen.token() != token || phase.get() instanceof Releasing) {
      return;
    }
    resignation
        .decide(seen, heldSince, progress)
        .ifPresent(reason -> {
          phase.enter(new Releasing(reason), reason);
          shortLease.surrender(token);
          contest.noteFailure(seen);
          shutdown.fence(seen, reason + ", so a standby is to take over");
        });
  }

  /** Returns whether this would still be the agent's role, if it were not {@link Leaving}. */
  boolean isInCharge(Observation seen) {
    return seen.fresh()
        && lock.held()
        && seen.token() == token
        && !seen.cluster().has(Key.RESTORED)
        && Cutover.underWay(seen.cluster()) == null;
  }

  boolean isStalled(String standby) {
    return progress.isStalled(standby);
  }

  boolean isServing(Observation seen) {
    return isInCharge(seen)
        && phase.get() instanceof Primary
        && health.isServing(seen)
        && !seen.isUnavailable(Server.Cause.STARTING);
  }

  /**
   * Does the one duty that cannot rest while a primary that {@link #isServing} prepares to stop.
   */
  void keepCommitsFlowing(Observation seen) {
    if (seen.server() instanceof Server.Primary primary) {
      duties.replicate(seen, primary);
    } else {
      duties.stepWithoutSession(seen);
    }
  }

  @Override
  public List<Problem> warnings() {
    return phase.get() instanceof Primary ? duties.warnings() : List.of();
  }

  private void report(Releasing releasing) {
    out.report(ProblemCode.RELEASING_LOCK, "releasing the lock: " + releasing.reason());
  }

  @Override
  public void step(Observation seen) {
    AgentInvariant.check(
        lock.isOwned(seen) && seen.token() == token,
        "a leader acts only under its own token (P-03)");
    if (!lock.held() || jobs.isReplacingData()) {
      return;
    }
    switch (phase.get()) {
      case Releasing releasing -> release(seen, releasing);
      case Phase _ when sites.isReplaced() && !lock.armed() ->
          release(seen, new Releasing(Sites.REPLACED, /* failed= */ false));
      case SwitchingOver _ -> switchover.finish(seen);
      case Starting _, Reserved _, Promoting _, Primary _ -> {
        if (ensureDatabase(seen) && ensureHealth(seen)) {
          lead(seen);
        }
      }
    }
  }

  /** Returns whether the server has the cluster's database; otherwise acts on that. */
  private boolean ensureDatabase(Observation seen) {
    switch (seen.server()) {
      case Server.Empty _ -> initdb(seen);
      case Server.Foreign(String problem) -> release(seen, problem);
      case Server _ when seen.isOtherSystem() -> release(seen, Eligibility.otherSystem(seen));
      case Server _ when ResetBar.obstacle(seen).isPresent() && !seen.paused() ->
          release(seen, "its WAL was reset by pg_resetwal");
      case Server _ when !seen.cluster().has(Key.SYSTEM) ->
          out.write(
              seen,
              seen.asHolder()
                  .ifUnchanged(seen.cluster(), Key.SYSTEM)
                  .put(Key.SYSTEM, seen.data().system()));
      case Server.Running _, Server.Stopped _, Server.Undecided _ -> {
        return true;
      }
    }
    return false;
  }

  /** Returns whether the server is fit to be the primary; otherwise acts on that. */
  private boolean ensureHealth(Observation seen) {
    boolean answers = seen.server() instanceof Server.Primary;
    if (health.failures() >= ServerHealth.MAX_PRIMARY_FAILURES
        && !seen.paused()
        && !(answers && isAlone(seen))) {
      release(
          seen, "PostgreSQL failed " + health.failures() + " times in a row; see the server log");
    } else if (answers
        && reservedTimeline() != 0
        && seen.position().timeline() != reservedTimeline()) {
      shutdown.fence(
          seen, "it was promoted by hand, to a timeline that another server may have used");
    } else if (hasCrashed(seen)
        && seen.cluster().term() == token
        && !seen.mayBeServing()
        && !seen.paused()
        && !isAlone(seen)) {
      // A standby takes over sooner than crash recovery ends.
      release(seen, "PostgreSQL has crashed; see the server log");
    } else {
      return true;
    }
    return false;
  }

  private void lead(Observation seen) {
    switch (seen.server()) {
      case Server.Primary primary -> {
        phase.enter(new Primary());
        eligibility.dropClaim();
        servedOn = seen.position().timeline();
        duties.step(seen, primary);
        if (switchover.hasStoppedServer()) {
          stoppedForSwitchover = health.starts();
          phase.enter(new SwitchingOver());
        }
      }
      case Server _ when duties.stepWithoutSession(seen) -> {
        phase.enter(new Primary());
        servedAt = seen.now();
      }
      case Server _ when seen.paused() ->
          out.report(
              ProblemCode.BLOCKED_BY_MAINTENANCE,
              "PostgreSQL does not accept writes, and is not managed during maintenance",
              "run rale-pg resume");
      case Server.Stopped _ -> start(seen);
      case Server.Standby _,
          Server.Unavailable _,
          Server.Undecided _,
          Server.Empty _,
          Server.Foreign _ ->
          recover(seen);
    }
  }

  /** Returns the timeline that the server is to be promoted to; 0 if there is none. */
  private long reservedTimeline() {
    return switch (phase.get()) {
      case Reserved(long timeline) -> timeline;
      case Promoting(long timeline) -> timeline;
      case Starting _, Primary _, SwitchingOver _, Releasing _ -> 0;
    };
  }

  /**
   * A postmaster that is killed during a poll looks as if it were stopping, which is no failure.
   * After a canceled switchover this server remains the primary, as the administrator was told.
   */
  private boolean hasCrashed(Observation seen) {
    return health.failures() > 0
        || (seen.server() instanceof Server.Stopped stopped
            && stopped.ending() == Server.Ending.CRASHED
            && health.starts() != stoppedForSwitchover);
  }

  /** Returns whether no other server could take the lock. */
  private boolean isAlone(Observation seen) {
    return !Successors.canReplace(seen.cluster(), seen.node());
  }

  private void initdb(Observation seen) {
    if (seen.cluster().has(Key.SYSTEM)) {
      // A volume may not be mounted. An empty database must not take the place of the real one.
      release(seen, "the data directory is empty");
    } else if (jobs.isFree()) {
      jobs.runOnData(seen, new Job.Initdb(), (_, result) -> initdbEnded(result));
    }
  }

  private void initdbEnded(Job.Result result) {
    if (!(result instanceof Job.Result.Done) && ++initdbFailures >= MAX_INITDB_FAILURES) {
      phase.enter(new Releasing("could not create the database: " + result.problem()));
    }
  }

  private void start(Observation seen) {
    out.pollSoon();
    if (!health.startProblem().isEmpty()) {
      release(seen, health.startProblem());
    } else if (seen.data().role() == Data.Role.HALF_REWOUND) {
      release(seen, "pg_rewind was interrupted");
    } else if (eligibility.mayResume(seen, servedOn == seen.position().timeline())) {
      resume(seen);
    } else if (recovery.start(seen, null)
        && seen.data().role() == Data.Role.PRIMARY
        && !Eligibility.isForced(seen.cluster())) {
      recovery.useArchive(false);
    }
  }

  private void resume(Observation seen) {
    Position end = seen.position();
    if (!eligibility.hasClaimedShutdown(seen)) {
      // A snapshot of these data must not continue the timeline a second time.
      eligibility.claimShutdown(seen);
      out.write(
          seen,
          seen.asHolder()
              .ifUnchanged(seen.cluster(), Key.TIMELINE, Key.RESUMED)
              .put(
                  Key.TIMELINE, Math.max(end.timeline(), seen.cluster().get(Key.TIMELINE).number()))
              .put(Key.RESUMED, end.encode()));
    } else if (health.mayStart(seen)) {
      out.info("starting PostgreSQL as the primary, from its clean shutdown at " + end);
      lock.arm();
      syncSetting.starting(recovery.firstSyncNames(seen));
      health.start(seen, new Command.Resume(recovery.firstSyncNames(seen), drill.starting(seen)));
    }
  }

  /** Sees a running server through recovery and promotion, however long its progress lasts. */
  private void recover(Observation seen) {
    out.pollSoon();
    boolean promoting = phase.get() instanceof Promoting;
    long timeoutMs = seen.policy().startTimeoutMs();
    if (promoting && !seen.report().failure().isEmpty()) {
      shutdown.fence(seen, "its promotion failed: " + seen.report().failure());
    } else if (health.stalledMs(seen, servedAt) > timeoutMs) {
      release(
          seen,
          "PostgreSQL has made no progress towards accepting writes for "
              + timeoutMs / 1000
              + " s");
    } else if (seen.server() instanceof Server.Standby standby) {
      recovery.endReaders(seen);
      if (promoting) {
        out.reportQuietly(
            standby.replayed() < seen.position().lsn()
                ? Problem.of(
                    ProblemCode.WAITING_FOR_REPLAY,
                    "the promotion is waiting for the replay of "
                        + Text.size(seen.position().lsn() - standby.replayed())
                        + " of WAL")
                : null);
      } else if (!out.hasActed()) {
        promote(seen, standby);
      }
    }
  }

  private void promote(Observation seen, Server.Standby standby) {
    Optional<Problem> obstacle = eligibility.obstacle(seen);
    if (obstacle.isPresent()) {
      if (standby.replay() == Server.Replay.IDLE) {
        release(seen, obstacle.get().text());
      }
    } else if (phase.get() instanceof Reserved reserved) {
      phase.enter(
          new Promoting(reserved.timeline()),
          "promoting PostgreSQL to timeline " + reserved.timeline() + ", with token " + token);
      lock.arm();
      // A promotion asks the archive six times. It has nothing that a proven candidate needs.
      recovery.useArchive(Eligibility.isForced(seen.cluster()));
      syncSetting.set(recovery.firstSyncNames(seen));
      out.command(new Command.Promote(reserved.timeline()));
      recovery.forgetScan();
    } else if (recovery.scanArchive(seen)) {
      reserve(seen);
    }
  }

  /**
   * Two servers that are promoted from one timeline would choose the same number for theirs, and
   * pg_rewind could not tell them apart. So the store gives out each number once.
   */
  private void reserve(Observation seen) {
    ClusterState cluster = seen.cluster();
    long own = seen.position().timeline();
    long highest = Math.max(own, seen.data().highestTimeline());
    long next = cluster.site().timelineAfter(Math.max(cluster.get(Key.TIMELINE).number(), highest));
    if (next - own > MAX_SKIPPED_TIMELINES) {
      release(
          seen,
          "timeline " + next + " is too far beyond " + own + ": correct the key timeline in raled");
      return;
    }
    Update update =
        seen.asHolder()
            .ifUnchanged(cluster, Key.TIMELINE, Key.SYNC, Key.POSITION)
            .put(Key.TIMELINE, next);
    boolean unproven = seen.policy().mode() != Policy.Mode.OFF && !cluster.has(Key.SYNC);
    // Without a proof that this server has every commit, a rewind of the others could erase
    // the only copy of one. The key makes them keep their data (P-07).
    if (cluster.has(Key.TIMELINE) && (unproven || !cluster.has(Key.POSITION))) {
      update = update.put(Key.ABANDONED, next - 1);
    }
    history.promoting(seen, next);
    out.write(seen, update, _ -> phase.enter(new Reserved(next)));
  }

  /**
   * Releases the lock once no process of PostgreSQL is left. A backend that outlives its postmaster
   * could otherwise commit beside the next primary (P-03).
   */
  private void release(Observation seen, String reason) {
    release(seen, new Releasing(reason));
  }

  private void release(Observation seen, Releasing releasing) {
    phase.enter(releasing);
    report(releasing);
    if (seen.running()) {
      shutdown.fence(seen, "the lock is being released");
      return;
    }
    ChangeCause cause = ChangeCause.SITE_REPLACED;
    if (releasing.failed()) {
      contest.noteFailure(seen);
      cause =
          new ChangeCause(
              ChangeCause.Code.PRIMARY_FAILED, seen.node() + " failed: " + releasing.reason());
    }
    out.write(seen, LockUpdates.releaseLock(seen, cause));
  }
}
