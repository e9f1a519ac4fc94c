package org.rale.pg.rules;

import java.util.Optional;
import org.rale.postgres.ChangeCause;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Key;
import org.rale.postgres.Position;
import org.rale.postgres.Problem;
import org.rale.postgres.ProblemCode;
import org.rale.postgres.Successors;
import org.rale.postgres.Text;
import org.rale.postgres.Update;

/** What an agent does with the lock: it makes its server the primary, or releases the lock. */
final class Holder {
  /** PostgreSQL gets two restarts here; on another machine it may not crash. */
  private static final int MAX_FAILURES = 3;

  private static final int MAX_INITDB_FAILURES = 2;

  /** Each skipped timeline costs a file in pg_wal and in the archive. */
  private static final long MAX_SKIPPED_TIMELINES = 10_000;

  private final Context c;
  private final Recovery recovery;
  private final Candidate candidate;
  private final Succession succession;
  private final Leading leading;
  private final Switchover switchover;

  // These belong to one token.
  private long token;
  private long heldSince;
  private long servedOn;
  private int initdbFailures;
  private String failure = "";

  // These belong to one start of PostgreSQL.
  private int start;
  private long reserved;
  private boolean promoting;

  Holder(
      Context c,
      Recovery recovery,
      Shutdown shutdown,
      Candidate candidate,
      Publisher publisher,
      Succession succession,
      boolean inherited) {
    this.c = c;
    this.recovery = recovery;
    this.candidate = candidate;
    this.succession = succession;
    this.switchover = new Switchover(c, shutdown, publisher);
    this.leading = new Leading(c, publisher, succession, switchover, inherited);
  }

  /** Forgets what belonged to an earlier lock or an earlier start. */
  void observe() {
    if (token != c.lock.token()) {
      token = c.lock.token();
      heldSince = c.now;
      servedOn = 0;
      initdbFailures = 0;
      failure = "";
      reserved = 0;
      switchover.reset();
      if (c.lock.held()) {
        c.health.forgive();
      }
    }
    if (start != c.health.starts()) {
      start = c.health.starts();
      reserved = 0;
      promoting = false;
    }
  }

  /** Returns whether the server runs as the primary, even if it does not answer at the moment. */
  boolean serving() {
    return leading.serving();
  }

  /** Returns how far this agent saw its server write as the primary. */
  Position lastFlushed() {
    return leading.lastFlushed();
  }

  void step() {
    Server server = c.server();
    if (c.replacingData()) {
      return;
    }
    // A release may arrive late, so once it is decided this token is never used again.
    if (!failure.isEmpty()) {
      release(failure);
    } else if (switchover.hasStopped()) {
      switchover.finish();
    } else if (server instanceof Server.Empty) {
      initdb();
    } else if (server instanceof Server.Foreign foreign) {
      release(foreign.problem());
    } else if (Eligibility.isOtherSystem(c)) {
      release(Eligibility.otherSystem(c));
    } else if (!c.cluster.has(Key.SYSTEM)) {
      c.write(c.asHolder().ifUnchanged(c.cluster, Key.SYSTEM).put(Key.SYSTEM, c.data().system()));
    } else if (c.health.failures() >= MAX_FAILURES
        && !c.paused()
        && !(server instanceof Server.Primary && isAlone())) {
      release("PostgreSQL failed " + c.health.failures() + " times in a row; see the server log");
    } else if (server instanceof Server.Primary
        && reserved != 0
        && c.position().timeline() != reserved) {
      c.fence("it was promoted by hand, to a timeline that another server may have used");
    } else if (hasCrashed()
        && c.cluster.term() == token
        && !(server instanceof Server.Primary)
        && !c.isUnavailable(Server.Cause.SILENT)
        && !c.isUnavailable(Server.Cause.REFUSING)
        && !c.paused()
        && !isAlone()) {
      // A standby takes over sooner than crash recovery ends.
      release("PostgreSQL has crashed; see the server log");
    } else if (server instanceof Server.Primary primary) {
      candidate.unusedShutdown = Position.ZERO;
      servedOn = c.position().timeline();
      leading.step(primary);
    } else if (c.paused()) {
      c.tell(
          ProblemCode.BLOCKED_BY_MAINTENANCE,
          "PostgreSQL does not accept writes, and is not managed during maintenance",
          "run rale-pg resume");
    } else if (server instanceof Server.Stopped) {
      restart();
    } else if (!leading.carriesOnBlind()) {
      recover();
    }
  }

  /**
   * A postmaster that is killed during a visit looks as if it were stopping, which is no failure.
   */
  private boolean hasCrashed() {
    return c.health.failures() > 0
        || (c.server() instanceof Server.Stopped stopped
            && stopped.ending() == Server.Ending.CRASHED);
  }

  /** Returns whether no other server could take the lock. */
  private boolean isAlone() {
    return !Successors.canReplace(c.cluster, c.node());
  }

  private void initdb() {
    if (c.cluster.has(Key.SYSTEM)) {
      release("the data directory is empty");
    } else if (c.job() == null) {
      c.run(new Job.Initdb(), this::initdbEnded);
    }
  }

  private void initdbEnded(Job.Result result) {
    String problem = Repair.problemOf(result);
    if (!problem.isEmpty() && ++initdbFailures >= MAX_INITDB_FAILURES) {
      failure = "no database could be created: " + problem;
    }
  }

  private void restart() {
    c.hurry();
    if (!c.health.startProblem().isEmpty()) {
      release(c.health.startProblem());
    } else if (c.data().role() == Data.Role.HALF_REWOUND) {
      release("pg_rewind was interrupted here");
    } else if (Eligibility.mayResume(
            c, candidate.unusedShutdown, servedOn == c.position().timeline())
        && Eligibility.obstacle(c).isEmpty()) {
      resume();
    } else if (recovery.start(null)
        && c.data().role() == Data.Role.PRIMARY
        && !Eligibility.isForced(c.cluster)) {
      recovery.useArchive(false);
    }
  }

  private void resume() {
    Position end = c.position();
    if (!end.equals(candidate.unusedShutdown) || !end.equals(c.cluster.position(Key.RESUMED))) {
      // A snapshot of these data must not continue the timeline a second time.
      candidate.unusedShutdown = end;
      c.write(
          c.asHolder()
              .ifUnchanged(c.cluster, Key.TIMELINE, Key.RESUMED)
              .put(Key.TIMELINE, Math.max(end.timeline(), c.cluster.get(Key.TIMELINE).number()))
              .put(Key.RESUMED, end.encode()));
    } else if (c.health.mayStart()) {
      c.log("PostgreSQL starts as the primary, from its clean shutdown at " + end);
      c.lock.arm();
      c.health.start(new Command.Resume(recovery.firstSyncNames()));
    }
  }

  /** Sees a running server through recovery and promotion, however long its progress lasts. */
  private void recover() {
    c.hurry();
    long timeoutMs = c.policy.startTimeoutMs();
    if (promoting && !c.report.failure().isEmpty()) {
      c.fence("its promotion failed: " + c.report.failure());
    } else if (c.health.stalledMs(heldSince) > timeoutMs) {
      release(
          "PostgreSQL has made no progress towards accepting writes for "
              + timeoutMs / 1000
              + " s");
    } else if (c.server() instanceof Server.Standby standby) {
      recovery.endReaders();
      if (promoting) {
        c.problem =
            standby.replayed() < c.position().lsn()
                ? Problem.of(
                    ProblemCode.WAITING_FOR_REPLAY,
                    "the promotion is waiting for the replay of "
                        + Text.size(c.position().lsn() - standby.replayed())
                        + " of WAL")
                : null;
      } else if (!c.acted()) {
        promote(standby);
      }
    }
  }

  private void promote(Server.Standby standby) {
    Optional<Problem> obstacle = Eligibility.obstacle(c);
    if (obstacle.isPresent()) {
      if (standby.replay() == Server.Replay.IDLE) {
        release(obstacle.get().text());
      }
    } else if (reserved == 0) {
      if (recovery.scanArchive()) {
        reserve();
      }
    } else {
      c.log("PostgreSQL is promoted, with token " + token + ", to timeline " + reserved);
      promoting = true;
      c.lock.arm();
      // A promotion asks the archive six times. It has nothing that a proven candidate needs.
      recovery.useArchive(Eligibility.isForced(c.cluster));
      c.command(new Command.SetSyncNames(recovery.firstSyncNames()));
      c.command(new Command.Promote(reserved));
    }
  }

  /**
   * Two servers that are promoted from one timeline would choose the same number for theirs, and
   * pg_rewind could not tell them apart. So the store gives out each number once.
   */
  private void reserve() {
    ClusterState cluster = c.cluster;
    long own = c.position().timeline();
    long next =
        1 + Math.max(cluster.get(Key.TIMELINE).number(), Math.max(own, c.data().highestTimeline()));
    if (next - own > MAX_SKIPPED_TIMELINES) {
      release(
          "timeline " + next + " is too far beyond " + own + ": correct the key timeline in raled");
      return;
    }
    Update update =
        c.asHolder()
            .ifUnchanged(cluster, Key.TIMELINE, Key.SYNC, Key.POSITION)
            .put(Key.TIMELINE, next);
    boolean unproven = c.policy.mode() != Policy.Mode.OFF && !cluster.has(Key.SYNC);
    if (cluster.has(Key.TIMELINE) && (unproven || !cluster.has(Key.POSITION))) {
      update = update.put(Key.ABANDONED, next - 1);
    }
    succession.promoting(next);
    c.write(update, () -> reserved = next);
  }

  /** Gives the lock up, but only when no process of PostgreSQL is left. */
  private void release(String reason) {
    if (failure.isEmpty()) {
      failure = reason;
    }
    c.tell(ProblemCode.RELEASING_LOCK, "releasing the lock: " + failure);
    if (c.running()) {
      c.fence("the lock is being released");
      return;
    }
    candidate.failed();
    c.write(
        Succession.withReason(
                c,
                c.asHolder(),
                new ChangeCause(ChangeCause.Code.PRIMARY_FAILED, c.node() + " failed: " + failure))
            .delete(Key.PRIMARY));
  }
}
