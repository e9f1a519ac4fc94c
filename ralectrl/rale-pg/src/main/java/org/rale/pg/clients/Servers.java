package org.rale.pg.clients;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.rale.pg.config.Settings;
import org.rale.pg.rules.Policy;
import org.rale.postgres.Address;
import org.rale.postgres.ClusterState;
import org.rale.postgres.KnownServer;
import org.rale.postgres.Member;

/**
 * The database servers of a cluster, including those that are down, ordered by name.
 *
 * @param pauseToleranceMs the longest pause_tolerance among those that run
 */
public record Servers(String cluster, List<Server> all, long pauseToleranceMs) {
  /**
   * @param healthPort its agent's http_port; 0 if it has none
   * @param running if false, {@code healthPort} is assumed to be as on the local server
   */
  public record Server(String name, Address address, long healthPort, boolean running) {}

  /** Returns the servers that the store knows, and the local one. */
  public static Servers of(Settings local, ClusterState state) {
    Map<String, Server> servers = new TreeMap<>();
    int localPort = local.httpPort().number();
    for (KnownServer server : state.servers()) {
      Address address = server.address();
      if (address != null) {
        int assumed = localPort == 0 ? 0 : localPort - local.address().port() + address.port();
        servers.put(server.name(), new Server(server.name(), address, assumed, false));
      }
    }
    for (Member member : state.members()) {
      Address address = member.address();
      if (address != null) {
        servers.put(
            member.name(), new Server(member.name(), address, member.traits().httpPort(), true));
      }
    }
    servers.put(local.node(), new Server(local.node(), local.address(), localPort, true));
    long toleranceMs =
        state.members().stream()
            .mapToLong(member -> member.traits().pauseToleranceMs())
            .reduce(local.policy().pauseToleranceMs(), Math::max);
    return new Servers(local.cluster(), List.copyOf(servers.values()), toleranceMs);
  }

  /** Returns what to add to a timeout that suits the default tolerance. */
  long extraSeconds() {
    return pauseToleranceMs <= Policy.SHORTEST_TOLERANCE_MS ? 0 : (pauseToleranceMs + 999) / 1000;
  }

  public List<Address> addresses() {
    return all.stream().map(Server::address).toList();
  }
}
