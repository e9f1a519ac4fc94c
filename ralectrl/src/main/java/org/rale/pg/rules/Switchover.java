package org.rale.pg.rules;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.postgres.ChangeCause;
import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.postgres.Problem;
import org.rale.postgres.ProblemCode;
import org.rale.postgres.SwitchoverRequest;
import org.rale.postgres.Text;

/**
 * Hands the lock to a standby without losing a commit. All that can be checked is checked while
 * writes go on. The primary waits as long as things improve, and otherwise refuses.
 */
final class Switchover {
  private static final long STALL_MS = 15_000;

  /** The target must replay what the primary has within this time. */
  private static final long MAX_LAG_MS = 3000;

  private static final long CONFIRMATION_MS = 10_000;
  private static final long HANDOVER_MS = 10_000;

  private static final Problem MAINTENANCE =
      Problem.of(
          ProblemCode.BLOCKED_BY_MAINTENANCE,
          "the cluster is in maintenance",
          "run rale-pg resume first");

  private enum Check {
    STREAMING,
    SYNCHRONOUS,
    ARCHIVE,
    REPLAY
  }

  /**
   * @param amount how much is left to do; less is progress
   */
  private record Obstacle(Check check, long amount, Problem problem) {}

  private final Context c;
  private final Shutdown shutdown;
  private final Publisher publisher;

  // These belong to one request.
  private long request;
  private final Map<Check, Long> least = new EnumMap<>(Check.class);
  private long advancedAt;
  private boolean checkpointed;
  private @Nullable Problem refusal;
  private long mark;
  private long markedAt;

  /** The standby for which PostgreSQL was stopped; empty before that. */
  private String successor = "";

  private boolean forced;
  private long stoppedAt;
  private boolean handingOver;

  Switchover(Context c, Shutdown shutdown, Publisher publisher) {
    this.c = c;
    this.shutdown = shutdown;
    this.publisher = publisher;
  }

  /** Returns whether a standby has received the shutdown checkpoint of the stopped server. */
  static boolean hasShutdownRecord(Context c, Member standby) {
    return standby.timeline() == c.position().timeline() && standby.lsn() > c.position().lsn();
  }

  void reset() {
    request = 0;
    successor = "";
    handingOver = false;
  }

  boolean hasStopped() {
    return !successor.isEmpty();
  }

  /** Serves the request while the primary runs. */
  void step(Server.Primary primary) {
    c.hurry();
    if (request != c.cluster.get(Key.SWITCHOVER).revision()) {
      request = c.cluster.get(Key.SWITCHOVER).revision();
      forced = SwitchoverRequest.isForced(c.cluster);
      least.clear();
      advancedAt = c.now;
      checkpointed = false;
      refusal = c.paused() ? MAINTENANCE : null;
      mark = 0;
    }
    if (refusal != null) {
      refuse(refusal);
      return;
    }
    String target = target(primary);
    Obstacle obstacle = obstacle(primary, target);
    if (c.job() != null) {
      advancedAt = c.now;
    }
    if (obstacle != null) {
      await(obstacle);
    } else if (c.job() != null || c.paused()) {
      c.problem = c.paused() ? MAINTENANCE.causing("the switchover is waiting") : null;
    } else if (!checkpointed) {
      // The shutdown then has little left to write.
      c.run(new Job.Checkpoint(1), this::checkpointEnded);
    } else {
      c.log("switchover to " + target);
      successor = target;
      stoppedAt = Context.LONG_AGO;
      shutdown.begin(Set.of(target), /* archive= */ !forced);
    }
  }

  private void checkpointEnded(Job.Result result) {
    checkpointed = true;
    mark = 0;
    if (!(result instanceof Job.Result.Checkpointed)) {
      refusal =
          Problem.of(
              ProblemCode.SWITCHOVER_FAILED,
              "the preceding checkpoint failed: " + Repair.problemOf(result));
    }
  }

  private String target(Server.Primary primary) {
    String target = c.cluster.switchoverTarget();
    if (!target.equals(SwitchoverRequest.ANY)) {
      return target;
    }
    List<String> standbys = SyncStandby.standbys(c.cluster, primary);
    if (standbys.contains(primary.syncNames())) {
      return primary.syncNames();
    }
    return standbys.isEmpty() ? "" : standbys.get(0);
  }

  private @Nullable Obstacle obstacle(Server.Primary primary, String target) {
    Server.Sender sender = SyncStandby.sender(primary, target);
    Member member = c.cluster.member(target);
    if (sender == null
        || member == null
        || !SyncStandby.standbys(c.cluster, primary).contains(target)) {
      String message =
          target.isEmpty()
              ? "no streaming standby may lead"
              : target + " does not stream, or may not lead";
      return new Obstacle(
          Check.STREAMING,
          0,
          Problem.of(ProblemCode.SWITCHOVER_NO_TARGET, message, "see rale-pg status"));
    }
    if (c.policy.mode() != Policy.Mode.OFF && !c.cluster.quorum().contains(target)) {
      return new Obstacle(
          Check.SYNCHRONOUS,
          c.position().lsn() - sender.flushed(),
          Problem.of(
              ProblemCode.SWITCHOVER_TARGET_LAGGING,
              target + " has not caught up as the synchronous standby"));
    }
    // The standby would never archive these.
    if (primary.unarchived() > 0 && !forced) {
      return new Obstacle(Check.ARCHIVE, primary.unarchived(), unarchived(primary.unarchived()));
    }
    // A promotion ends a pause of replay.
    boolean paused = member.pause() == Member.Pause.REQUESTED;
    long reached = paused ? sender.flushed() : Math.max(sender.replayed(), member.replayed());
    if (mark == 0 || (reached >= mark && c.now - markedAt > MAX_LAG_MS)) {
      mark = c.position().lsn();
      markedAt = c.now;
    }
    long lag = c.position().lsn() - reached;
    return reached >= mark
        ? null
        : new Obstacle(
            Check.REPLAY,
            lag,
            Problem.of(
                ProblemCode.SWITCHOVER_TARGET_LAGGING,
                target + " has " + Text.size(lag) + " of WAL left to replay",
                "try again when it has caught up"));
  }

  private static Problem unarchived(int segments) {
    return Problem.of(
        ProblemCode.SWITCHOVER_ARCHIVE_PENDING,
        segments + (segments == 1 ? " WAL segment is" : " WAL segments are") + " not archived yet",
        "check archive_command, or accept a gap in the archive with --force");
  }

  private void await(Obstacle obstacle) {
    Long before = least.get(obstacle.check());
    if (before == null || obstacle.amount() < before) {
      least.put(obstacle.check(), obstacle.amount());
      advancedAt = c.now;
    }
    c.problem = obstacle.problem().causing("the switchover is waiting");
    if (c.now - advancedAt >= STALL_MS) {
      refusal = obstacle.problem();
    }
  }

  /** Hands the lock over, or gives up, once PostgreSQL has stopped. */
  void finish() {
    c.hurry();
    if (stoppedAt == Context.LONG_AGO) {
      stoppedAt = c.now;
    }
    if (!handingOver && refusal == null) {
      confirm();
    }
    if (handingOver) {
      // It may arrive late, so it is repeated until the lock is gone.
      c.write(
          publisher
              .withPosition(
                  Succession.withReason(c, c.asHolder(), ChangeCause.SWITCHOVER),
                  c.position().lsn())
              .delete(Key.PRIMARY)
              .delete(Key.SWITCHOVER)
              .putFor(Key.HANDOVER, successor, HANDOVER_MS));
    } else if (refusal != null) {
      refuse(refusal);
    }
  }

  private void confirm() {
    Member member = c.cluster.member(successor);
    if (!(c.server() instanceof Server.Stopped stopped)
        || stopped.ending() != Server.Ending.CLEAN) {
      refusal =
          Problem.of(
              ProblemCode.SWITCHOVER_FAILED,
              "PostgreSQL did not shut down cleanly",
              "see the server log");
    } else if (stopped.unarchived() > 0 && !forced) {
      refusal = unarchived(stopped.unarchived());
    } else if (member != null && hasShutdownRecord(c, member)) {
      handingOver = true;
    } else if (c.now - stoppedAt >= CONFIRMATION_MS) {
      // A shutdown is clean even if it gave up on a standby after wal_sender_timeout.
      refusal =
          Problem.of(
              ProblemCode.SWITCHOVER_FAILED,
              successor + " did not receive the end of the WAL",
              "check its connection");
    }
  }

  private void refuse(Problem reason) {
    c.tell(reason.causing("the switchover was canceled"));
    if (c.cluster.get(Key.SWITCHOVER).revision() != request) {
      reset();
      return;
    }
    c.write(SwitchoverRequest.refuse(c.cluster, reason, c.lock.lease()), this::reset);
  }
}
