package org.rale.pg.rules.repair;

import java.util.Optional;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Key;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SiteReply;

/**
 * The source of a standby: the server from which it streams, and from which it is rewound or
 * cloned. The rules for following know nothing else of that server.
 *
 * @param tenure changes whenever a server becomes the source, even the same server again
 * @param abandoned the highest timeline that the source's own site has abandoned (P-07)
 */
public record Upstream(
    String name, Address address, long timeline, State state, long tenure, long abandoned) {
  enum State {
    /** The source is not known to accept writes, as during its start or its promotion. */
    NOT_READY,
    /** The source serves clients, but does not answer its agent at the moment. */
    BUSY,
    /**
     * The source accepts writes, but the first checkpoint after its promotion may be incomplete.
     */
    PROMOTED,
    /** The source accepts writes, and pg_rewind would find it on its timeline. */
    PRIMARY
  }

  /** Returns the holder of the lock, if that is another server and has reported its address. */
  public static Optional<Upstream> lockHolder(Observation seen) {
    AgentReport leader = seen.cluster().leader();
    Address address = leader == null ? null : leader.address();
    if (leader == null || address == null || leader.name().equals(seen.node())) {
      return Optional.empty();
    }
    return Optional.of(
        new Upstream(
            leader.name(),
            address,
            leader.timeline(),
            stateOf(leader.state()),
            seen.token(),
            Math.max(0, seen.cluster().get(Key.ABANDONED).number())));
  }

  /** Returns the primary of the other site. Its tenure is negative, unlike those of this site. */
  public static Upstream atOtherSite(SiteReply.Answer primary) {
    ServerReport report = primary.report();
    return new Upstream(
        report.node() + " at the other site",
        primary.address(),
        report.wal().end().timeline(),
        stateOf(report.state()),
        Long.MIN_VALUE + report.token(),
        report.abandoned());
  }

  private static State stateOf(AgentReport.State reported) {
    return switch (reported) {
      case PRIMARY -> State.PRIMARY;
      case PROMOTED -> State.PROMOTED;
      case BUSY -> State.BUSY;
      case EMPTY, FOREIGN, DEAD, STARTING, HUNG, REPLICA, INITDB, CLONE, REWIND, UNKNOWN ->
          State.NOT_READY;
    };
  }

  /** Returns whether the source can be inspected and cloned, and its timeline is final. */
  public boolean acceptsWrites() {
    return state == State.PRIMARY || state == State.PROMOTED;
  }

  /**
   * Before PostgreSQL 16, pg_rewind takes the source's timeline from the last checkpoint. Right
   * after a promotion it would find both servers on one timeline, and undo nothing.
   */
  boolean allowsRewind() {
    return state == State.PRIMARY;
  }
}
