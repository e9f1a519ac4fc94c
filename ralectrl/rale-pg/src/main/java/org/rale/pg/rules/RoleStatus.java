package org.rale.pg.rules;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.postgres.Position;

/**
 * What a load balancer may know of the local server.
 *
 * @param primary whether it accepts writes under the lock
 * @param standby whether it answers queries in recovery
 * @param synchronous whether {@link Key#SYNC} names it as a standby
 * @param quorum whether it is one of several synchronous standbys
 * @param replayed the end of a standby's replayed WAL, in bytes
 * @param lagBytes how much of the WAL that the primary last reported a standby has not replayed;
 *     {@link Long#MAX_VALUE} at a following site that has not heard of a primary lately
 * @param forks see {@link Wal}
 */
public record RoleStatus(
    boolean primary,
    boolean standby,
    boolean streaming,
    boolean synchronous,
    boolean quorum,
    Position position,
    long replayed,
    long lagBytes,
    boolean pendingRestart,
    List<Position> forks) {

  /**
   * Returns the role of an inherited server, for as long as no agent has looked at it.
   *
   * @param cluster has the last report of the previous agent; null if the store does not answer
   */
  public static RoleStatus asReported(
      @Nullable ClusterState cluster, String node, Agent.Inheritance inheritance) {
    boolean armed = inheritance.deadline() != Action.Deadline.NONE;
    Member self = cluster == null ? null : cluster.member(node);
    if (cluster == null || self == null) {
      long unknownLag = armed ? 0 : Long.MAX_VALUE;
      return new RoleStatus(
          armed, !armed, false, false, false, Position.ZERO, 0, unknownLag, false, List.of());
    }
    boolean standby = !armed && self.isHotStandby();
    boolean synchronous = cluster.quorum().contains(node);
    return new RoleStatus(
        armed && (self.acceptsWrites() || self.state() == Member.State.BUSY),
        standby,
        self.streaming(),
        synchronous,
        synchronous && cluster.quorum().standbys().size() > 1,
        new Position(self.timeline(), self.lsn()),
        self.replayed(),
        standby ? Math.max(0, cluster.position().lsn() - self.replayed()) : 0,
        !self.pendingRestart().isEmpty(),
        List.of());
  }
}
