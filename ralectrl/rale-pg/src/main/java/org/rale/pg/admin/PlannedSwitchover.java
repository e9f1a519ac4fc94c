package org.rale.pg.admin;

import java.time.Duration;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SwitchoverRequest;
import org.rale.client.output.Failure;

/** Moves the primary to a standby without losing a commit. */
public final class PlannedSwitchover {
  /** The limit for waits in which no agent judges the progress. */
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** How a switchover ended. */
  public sealed interface Result {
    /** Returns the server that is the primary afterwards. */
    String primary();

    record Promoted(String primary) implements Result {}

    record Refused(String primary, Problem reason) implements Result {}
  }

  private PlannedSwitchover() {}

  /**
   * Requests a switchover, and waits for its end.
   *
   * @param standby the target; empty to let the primary choose
   * @param force whether it need not wait for the WAL archive
   */
  public static Result run(ClusterAdmin admin, String standby, boolean force)
      throws Failure, InterruptedException {
    ClusterState before = admin.store.read();
    requirePossible(before, standby);
    String to = standby.isEmpty() ? SwitchoverRequest.ANY : standby;
    ClusterState after = request(admin, before, to, force);
    if (isSameLock(before, after)) {
      return new Result.Refused(before.holder(), refusal(before, after));
    }
    String primary = awaitPrimary(admin, after);
    if (primary.isEmpty()) {
      throw Failure.failed("no switchover: the site was demoted meanwhile", "See rale-pg list.");
    }
    if (standby.isEmpty() && primary.equals(before.holder())) {
      throw Failure.failed(
          "no switchover: " + primary + " is primary again", "See the agents' logs.");
    }
    requirePrimary(primary, standby.isEmpty() ? primary : standby);
    return new Result.Promoted(primary);
  }

  /** Fails if {@link #run} would not even ask the primary. */
  public static void requirePossible(ClusterState state, String standby) throws Failure {
    SiteRefusal.requireOwnPrimary(state);
    if (!state.has(Key.PRIMARY)) {
      throw Failure.failed("there is no primary", "See rale-pg list.");
    }
    requireNoMaintenance(state);
    requireNoOther(state);
    if (!standby.isEmpty()) {
      AgentReport target = state.member(standby);
      // The primary waits for a standby that is starting.
      if (target == null
          || (target.state() != AgentReport.State.REPLICA
              && target.state() != AgentReport.State.STARTING)) {
        throw Failure.failed(
            standby
                + " is not a running standby; "
                + (standby.equals(state.holder())
                    ? "it is already the primary"
                    : "see rale-pg list"),
            null);
      }
    }
  }

  /** A request that waited for another switchover would undo it. */
  private static void requireNoOther(ClusterState state) throws Failure {
    AgentReport leader = state.leader();
    if (state.has(Key.SWITCHOVER)) {
      throw Failure.failed(
          "another switchover is under way, so nothing was done",
          "Wait for that command, or interrupt it.");
    } else if (leader != null && leader.state() == AgentReport.State.REPLICA) {
      throw Failure.failed(
          leader.name() + " is being promoted, so nothing was done", "See rale-pg list.");
    }
  }

  static void requireNoMaintenance(ClusterState state) throws Failure {
    if (state.has(Key.PAUSE)) {
      throw Failure.failed("the cluster is in maintenance", "Run rale-pg resume first.");
    }
  }

  /** Keeps the request alive, and returns the first state in which it or the lock is gone. */
  private static ClusterState request(
      ClusterAdmin admin, ClusterState before, String to, boolean force)
      throws Failure, InterruptedException {
    try (RequestLease lease = new RequestLease(admin)) {
      admin.write(
          SwitchoverRequest.submit(before, to, force, lease.id())
              .ifUnchanged(before, Key.SWITCHOVER));
      while (true) {
        ClusterState state = admin.next();
        if (!isSameLock(before, state) || !state.has(Key.SWITCHOVER)) {
          return state;
        }
        requireNoMaintenance(state);
        admin.progress(state.leader(), "hand over");
        lease.keepAlive();
      }
    }
  }

  private static boolean isSameLock(ClusterState before, ClusterState after) {
    return after.get(Key.PRIMARY).revision() == before.get(Key.PRIMARY).revision();
  }

  private static Problem refusal(ClusterState before, ClusterState after) {
    Problem reason = SwitchoverRequest.refusal(before, after);
    return reason != null
        ? reason
        : Problem.of(ProblemCode.UNKNOWN, "no reason was given", "see its log");
  }

  /**
   * Waits until a server accepts writes, and returns its name. A promotion may take any time, since
   * its agent gives up if it stalls. Only the time in which no server holds the lock is limited.
   *
   * @return empty if the site follows another, and so will have no primary
   */
  static String awaitPrimary(ClusterAdmin admin, ClusterState first)
      throws Failure, InterruptedException {
    ClusterState state = first;
    long leftNanos = PATIENCE.toNanos();
    while (!state.hasPrimary()) {
      if (state.site().state().follows() && !state.isRestored()) {
        return "";
      } else if (leftNanos <= 0) {
        SiteRefusal.requireOwnPrimary(state);
        throw Failure.failed("no server was promoted within a minute", "See rale-pg list.");
      }
      admin.progress(state.leader(), "accept writes");
      long began = System.nanoTime();
      state = admin.next();
      leftNanos -= state.leader() == null ? System.nanoTime() - began : 0;
    }
    return state.holder();
  }

  static void requirePrimary(String primary, String wanted) throws Failure {
    if (!primary.equals(wanted)) {
      throw Failure.failed("primary is " + primary + " now, not " + wanted, null);
    }
  }
}
