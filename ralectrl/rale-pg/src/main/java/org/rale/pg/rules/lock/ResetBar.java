package org.rale.pg.rules.lock;

import java.util.Optional;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.Data;

/**
 * Keeps a server whose WAL was reset stopped, until an administrator chooses it (P-25). Its
 * position has moved forward, although it may have lost any commit since its last checkpoint.
 */
public final class ResetBar {
  private ResetBar() {}

  /** Returns why the server must not run; empty if it may. */
  public static Optional<Problem> obstacle(Observation seen) {
    if (seen.data().role() != Data.Role.RESET || isChosen(seen)) {
      return Optional.empty();
    }
    return Optional.of(
        Problem.of(
            ProblemCode.WAL_RESET,
            "the WAL of this server was reset by pg_resetwal, so it may lack commits and stays"
                + " stopped",
            hint(seen)));
  }

  /**
   * Returns whether the store asks no commit of the next primary, and prefers no other server. That
   * is so after {@link LockUpdates#forceReset}, and for a database that is being adopted.
   */
  private static boolean isChosen(Observation seen) {
    ClusterState cluster = seen.cluster();
    return !cluster.has(Key.RESTORED)
        && !cluster.site().hasNoLeader()
        && cluster.position().timeline() == 0
        && cluster.quorum().isEmpty()
        && cluster.syncAllows(seen.node())
        && !isChoiceUsedUp(seen);
  }

  /**
   * Returns whether the chosen server may have been promoted already. In mode off it acknowledges
   * commits before the store has its position, and another reset could have lost those. So once a
   * timeline is reserved, the choice holds only for the run of PostgreSQL that is being promoted.
   */
  private static boolean isChoiceUsedUp(Observation seen) {
    ClusterState cluster = seen.cluster();
    boolean lockedSinceChoice =
        cluster.has(Key.POSITION)
            && cluster.get(Key.LAST).revision() > cluster.get(Key.POSITION).revision();
    // The choice has abandoned every timeline that was reserved before it.
    boolean reserved = !cluster.isAbandoned(cluster.get(Key.TIMELINE).number());
    boolean beingPromoted = seen.running() && cluster.holder().equals(seen.node());
    return lockedSinceChoice && reserved && !beingPromoted;
  }

  private static String hint(Observation seen) {
    ClusterState cluster = seen.cluster();
    if (cluster.site().hasNoLeader() && !cluster.site().isTakingOver()) {
      return "it is cloned once either site has a primary, and its data are kept";
    }
    String force = "accept the loss with rale-pg failover --to " + seen.node();
    return cluster.servers().stream().allMatch(server -> server.name().equals(seen.node()))
        ? "restore a backup, or " + force
        : "let another server take over; only if none has sound data, " + force;
  }
}
