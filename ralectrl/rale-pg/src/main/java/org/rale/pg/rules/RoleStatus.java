package org.rale.pg.rules;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Inheritance;
import org.rale.pg.rules.model.Policy;

/**
 * What a load balancer may know of the local server.
 *
 * @param primary whether it accepts writes under the lock
 * @param standby whether it answers queries in recovery
 * @param barred whether a standby is to get no reads; see {@link AgentReport#barred} and {@link
 *     AgentReport#servesReads}
 * @param replayed the end of a standby's replayed WAL, in bytes
 * @param lagBytes how much of the WAL that the primary last reported a standby has not replayed,
 *     apart from what a delay explains; {@link #UNKNOWN_LAG} if it has not heard of a primary
 *     lately
 * @param forks see {@code Wal}
 */
public record RoleStatus(
    boolean primary,
    boolean standby,
    boolean streaming,
    boolean barred,
    Sync sync,
    Position position,
    long replayed,
    long lagBytes,
    boolean pendingRestart,
    List<Position> forks) {
  /** A lag that no limit admits. */
  public static final long UNKNOWN_LAG = Long.MAX_VALUE;

  /** The status of a server to which no client is to be sent. */
  public static final RoleStatus NONE =
      new RoleStatus(
          false, false, false, false, Sync.ASYNCHRONOUS, Position.ZERO, 0, 0, false, List.of());

  /** What {@link Key#SYNC} says of a standby. */
  public enum Sync {
    ASYNCHRONOUS,
    /** The server is the only synchronous standby. */
    SYNCHRONOUS,
    /** The server is one of several synchronous standbys. */
    QUORUM,
    /** The key named it, but the primary may have gone on without it since. */
    UNKNOWN;

    /**
     * @param current whether the key can still be believed
     */
    static Sync of(ClusterState cluster, String node, boolean current) {
      if (!cluster.quorum().contains(node)) {
        return ASYNCHRONOUS;
      } else if (!current) {
        return UNKNOWN;
      }
      return cluster.quorum().standbys().size() > 1 ? QUORUM : SYNCHRONOUS;
    }
  }

  /**
   * Returns the role of an inherited server, for as long as no agent has looked at it.
   *
   * @param cluster has the last report of the previous agent; null if the store has not answered
   * @param ageMs how long ago the store gave that state
   */
  public static RoleStatus asReported(
      @Nullable ClusterState cluster, long ageMs, Policy policy, Inheritance inheritance) {
    if (inheritance.confinement().drill()) {
      return NONE;
    }
    boolean armed = inheritance.deadline() != Action.Deadline.NONE;
    AgentReport self = cluster == null ? null : cluster.member(policy.node());
    if (cluster == null || self == null) {
      long unknownLag = armed ? 0 : UNKNOWN_LAG;
      return new RoleStatus(
          armed,
          !armed,
          false,
          !policy.traits().reads().admits(/* delayed= */ false),
          Sync.ASYNCHRONOUS,
          Position.ZERO,
          0,
          unknownLag,
          false,
          List.of());
    }
    boolean standby = !armed && self.isHotStandby();
    long lag =
        self.streaming() && ageMs < policy.ttlMs()
            ? Math.max(
                0, cluster.position().lsn() - (self.delayed() ? self.lsn() : self.replayed()))
            : UNKNOWN_LAG;
    return new RoleStatus(
        armed && (self.acceptsWrites() || self.state() == AgentReport.State.BUSY),
        standby,
        self.streaming(),
        self.barred() || !self.servesReads(),
        Sync.of(
            cluster,
            policy.node(),
            self.streaming() && ageMs < Freshness.promiseMs(policy.in(cluster))),
        new Position(self.timeline(), self.lsn()),
        self.replayed(),
        standby ? lag : 0,
        !self.pendingRestart().isEmpty(),
        List.of());
  }
}
