package org.rale.pg.rules;

import java.util.Optional;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Entry;
import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.postgres.Position;
import org.rale.postgres.Problem;
import org.rale.postgres.ProblemCode;
import org.rale.postgres.Successors;
import org.rale.postgres.Update;

/** What an agent does while the lock is free: it takes it, if it may and no server has more WAL. */
final class Candidate {
  /** How long to wait for an agent that may be about to report a position. */
  private static final long REPORT_WAIT_MS = 3000;

  /** How long to wait for a more advanced server to take the lock. */
  private static final long PRECEDENCE_MS = 5000;

  private static final long STALL_MS = 10_000;

  private final Context c;
  private final Recovery recovery;
  private final Shutdown shutdown;
  private final Takeover takeover;

  /** The revision of {@link Key#LAST} during this vacancy; -1 while the lock is held. */
  private long vacancy = -1;

  private long vacantSince;
  private long lastHolderAwayAt;
  private long releasedAt = Context.LONG_AGO;
  private boolean unstuck;

  /** See {@link Eligibility#mayResume}. */
  Position unusedShutdown = Position.ZERO;

  Candidate(Context c, Recovery recovery, Shutdown shutdown, Takeover takeover) {
    this.c = c;
    this.takeover = takeover;
    this.recovery = recovery;
    this.shutdown = shutdown;
  }

  void observe() {
    long current = c.cluster.has(Key.PRIMARY) ? -1 : c.cluster.get(Key.LAST).revision();
    if (current != vacancy) {
      vacancy = current;
      vacantSince = c.now;
      unstuck = false;
    }
    if (c.cluster.member(c.cluster.lastHolder()) == null) {
      lastHolderAwayAt = c.now;
    }
  }

  /** Returns the value for {@link Member#after}. */
  long after() {
    return vacancy > 0 && c.reportedAt >= vacantSince ? vacancy : 0;
  }

  /** Notes that this server failed as the holder of the lock. */
  void failed() {
    releasedAt = c.now;
  }

  /** Returns whether the server has failed recently, and lets the others go first. */
  boolean yields() {
    return c.now - releasedAt < c.policy.ttlMs();
  }

  void step() {
    c.hurry();
    if (c.replacingData()) {
      return;
    }
    c.cancel();
    Entry handover = c.cluster.get(Key.HANDOVER);
    if (c.lock.leftBehind()) {
      reclaim();
    } else if (c.paused()) {
      c.tell(
          ProblemCode.BLOCKED_BY_MAINTENANCE,
          "there is no primary, and no server is promoted during maintenance",
          "run rale-pg resume");
    } else if (handover.exists() && !c.cluster.handoverTarget().equals(c.node())) {
      c.tell(
          ProblemCode.WAITING_FOR_OTHER_SERVER,
          "the lock is reserved for " + c.cluster.handoverTarget());
    } else if (c.server() instanceof Server.Empty) {
      found();
    } else if (c.server() instanceof Server.Foreign foreign) {
      c.tell(ProblemCode.INVALID_DATA_DIRECTORY, foreign.problem());
    } else if (Eligibility.isOtherSystem(c)) {
      c.tell(
          ProblemCode.SYSTEM_ID_MISMATCH,
          Eligibility.otherSystem(c),
          "after pg_upgrade, run rale-pg adopt here; otherwise start the last primary, or correct"
              + " data_directory");
    } else if (c.data().role() == Data.Role.HALF_REWOUND) {
      c.tell(
          ProblemCode.NO_CLONE_SOURCE,
          "pg_rewind was interrupted, so this server must be cloned",
          "start another server");
    } else if (c.server() instanceof Server.Stopped) {
      startOrResume();
    } else if (c.server() instanceof Server.Standby standby) {
      stand(standby);
    } else {
      awaitSession();
    }
  }

  /** Takes the lock from a primary that has not objected to a challenge. */
  void preempt() {
    Optional<Problem> obstacle =
        Eligibility.isOtherSystem(c)
            ? Optional.of(Problem.of(ProblemCode.SYSTEM_ID_MISMATCH, Eligibility.otherSystem(c)))
            : Eligibility.obstacle(c);
    if (obstacle.isEmpty()) {
      acquire();
    } else {
      c.tell(obstacle.get());
    }
  }

  /** The last primary carries on if it is back in time: no other server has more WAL. */
  private void reclaim() {
    if (c.data().role() == Data.Role.PRIMARY && c.policy.mayLead() && !yields()) {
      c.log("this server takes its lock back");
      c.write(take(c.asHolder()));
    } else {
      c.write(c.asHolder().delete(Key.PRIMARY));
    }
  }

  /** Without any database, the first agent to take the lock creates one. */
  private void found() {
    if (c.cluster.has(Key.SYSTEM)) {
      c.tell(
          ProblemCode.NO_CLONE_SOURCE,
          "there is no primary to clone",
          "start a server that has the data");
      return;
    }
    for (Member member : c.cluster.members()) {
      if (member.state() != Member.State.EMPTY && member.state() != Member.State.INITDB) {
        c.tell(
            ProblemCode.WAITING_FOR_OTHER_SERVER,
            "waiting for " + member.name() + ", which has data, to become the primary");
        return;
      }
    }
    if (c.now - vacantSince < REPORT_WAIT_MS) {
      c.tell(
          ProblemCode.WAITING_FOR_OTHER_SERVER,
          "there is no database yet: waiting briefly for a server that has one");
    } else if (!yields()) {
      acquire();
    }
  }

  private void startOrResume() {
    // Its crash recovery would only compete with the promotion, and complicate the rewind.
    if (defers()) {
      return;
    }
    if (!c.policy.mayLead()
        || !Eligibility.mayResume(c, unusedShutdown, false)
        || !Eligibility.obstacle(c).isEmpty()) {
      recovery.start(null);
    } else if (c.health.mayStart()) {
      acquire();
    }
  }

  /** Waits for a server that runs but accepts no session, and helps it if it is stuck. */
  void awaitSession() {
    if (c.health.stalledMs(vacantSince) < STALL_MS) {
      return;
    }
    if (c.isUnavailable(Server.Cause.REFUSING) && !unstuck) {
      unstuck = true;
      c.log(
          "PostgreSQL is restarted to free a connection, because it may be needed as the primary");
      shutdown.begin();
    } else if (c.isUnavailable(Server.Cause.STARTING)) {
      c.tell(
          ProblemCode.RECOVERY_STALLED,
          "PostgreSQL does not accept connections, and recovery is making no progress",
          "see the server log: it may need WAL from another server");
      skipArchive();
    }
  }

  /** A restore_command that hangs keeps PostgreSQL even from the WAL in pg_wal. */
  private void skipArchive() {
    if (!unstuck && !Eligibility.isForced(c.cluster)) {
      unstuck = true;
      recovery.useArchive(false);
    }
  }

  private void stand(Server.Standby standby) {
    boolean handedOver = c.cluster.has(Key.HANDOVER);
    boolean fast = takeover.applies() && !handedOver;
    boolean free = fast ? takeover.step(standby) : takeover.hasWithdrawn(standby);
    if (c.acted() || c.reportedAt < vacantSince || (!handedOver && defers())) {
      return;
    }
    Optional<Problem> obstacle = Eligibility.obstacle(c);
    if (obstacle.isEmpty()) {
      if (free && (fast || handedOver || isFirst())) {
        acquire();
      }
      return;
    }
    if (standby.replay() == Server.Replay.BUSY) {
      c.problem =
          Problem.of(
              ProblemCode.WAITING_FOR_REPLAY,
              "there is no primary, and this server is still replaying WAL");
      return;
    }
    c.tell(obstacle.get());
    // After a restart, the WAL that it has received counts only once it is replayed.
    if (standby.replay() == Server.Replay.IDLE) {
      recovery.useArchive(!fast);
    } else if (c.policy.mayLead() && c.cluster.syncAllows(c.node())) {
      recovery.endReaders();
      if (c.health.stalledMs(vacantSince) >= STALL_MS) {
        skipArchive();
      }
    }
  }

  private boolean defers() {
    for (Member member : c.cluster.members()) {
      if (yields()
          && isRival(member)
          && member.state() == Member.State.REPLICA
          && Successors.canReplace(c.cluster, c.node())) {
        c.tell(
            ProblemCode.WAITING_FOR_OTHER_SERVER,
            "this server failed as the primary, so the other servers take precedence");
        return true;
      }
    }
    return false;
  }

  private boolean isRival(Member member) {
    return !member.name().equals(c.node())
        && member.mayLead()
        && !member.yields()
        && c.cluster.syncAllows(member.name());
  }

  /** Returns whether no other server has more WAL, or has had its time to take the lock. */
  private boolean isFirst() {
    // A primary that has just come back has the most WAL, and gets its own time to say so.
    boolean back = c.cluster.member(c.cluster.lastHolder()) != null;
    long waited = c.now - Math.max(vacantSince, back ? lastHolderAwayAt : vacantSince);
    Position own = Publisher.comparablePosition(c);
    for (Member member : c.cluster.members()) {
      Member.State state = member.state();
      boolean standby = state == Member.State.REPLICA;
      if (!isRival(member)
          || !(standby || state == Member.State.DEAD || state == Member.State.STARTING)) {
        continue;
      }
      if (!standby || member.after() != vacancy) {
        if (waited < REPORT_WAIT_MS) {
          return false;
        }
        continue;
      }
      int order = member.position().compareTo(own);
      if ((order > 0 || (order == 0 && member.name().compareTo(c.node()) < 0))
          && waited < PRECEDENCE_MS) {
        c.tell(
            ProblemCode.WAITING_FOR_OTHER_SERVER,
            member.name() + " has at least as much WAL, and takes precedence");
        return false;
      }
    }
    return true;
  }

  private void acquire() {
    if (!c.policy.mayLead()) {
      c.tell(
          ProblemCode.MAY_LEAD_OFF,
          "there is no primary, and may_lead is off here",
          "start another server, or turn may_lead on");
      return;
    }
    c.log("asking for the lock");
    c.write(
        take(
            Update.NONE
                .ifUnchanged(c.cluster, Key.PRIMARY, Key.PAUSE, Key.LAST, Key.HANDOVER)
                .ifUnchanged(c.cluster, Key.SYNC, Key.SUSPECT, Key.POSITION, Key.SYSTEM)
                .ifUnchanged(c.cluster, ClusterState.NODE + c.node())));
  }

  private Update take(Update conditions) {
    return conditions
        .put(Key.PRIMARY.path(), c.lock.owner().encode(), c.lock.lease())
        .put(Key.LAST, c.node())
        .delete(Key.SUSPECT)
        .delete(Key.HANDOVER);
  }
}
