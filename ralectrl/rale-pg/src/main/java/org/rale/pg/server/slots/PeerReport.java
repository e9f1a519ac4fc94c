package org.rale.pg.server.slots;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Position;
import org.rale.pg.host.Host;
import org.rale.pg.rules.model.SiteReply;

/**
 * What the slots depend on in the report of another server, of either site.
 *
 * @param slots those that it keeps for other servers
 */
record PeerReport(
    AgentReport.State state,
    Position position,
    boolean acceptsWrites,
    boolean streaming,
    List<String> slots) {

  /** A server of the other site whose agent calls, but which can't answer yet. */
  private static final PeerReport CALLING =
      new PeerReport(AgentReport.State.CLONE, Position.ZERO, false, false, List.of());

  static @Nullable PeerReport of(@Nullable AgentReport member) {
    return member == null
        ? null
        : new PeerReport(
            member.state(),
            member.position(),
            member.acceptsWrites(),
            member.streaming(),
            member.slots().names());
  }

  private static PeerReport of(SiteReply.Answer answer) {
    return new PeerReport(
        answer.report().state(),
        answer.wal().end(),
        answer.writable(),
        answer.report().streaming(),
        answer.report().slots());
  }

  /** Returns the report of the server at an address; null if there is none. */
  static @Nullable PeerReport at(Host host, @Nullable Address address, ClusterState cluster) {
    if (address == null) {
      return null;
    }
    for (AgentReport member : cluster.members()) {
      if (address.equals(member.address())) {
        return of(member);
      }
    }
    return host.remote().answerOf(address).map(PeerReport::of).orElse(null);
  }

  /**
   * Returns the report of a server of the other site; null if it is absent, or has no use for the
   * WAL of this database system.
   */
  static @Nullable PeerReport ofRemote(Host host, String node, String system) {
    Address address = host.remote().mark().other().servers().get(node);
    SiteReply.Answer answer = address == null ? null : host.remote().answerOf(address).orElse(null);
    if (answer == null) {
      return host.remote().callers().containsKey(node) ? CALLING : null;
    }
    return answer.report().system().equals(system) ? of(answer) : null;
  }
}
