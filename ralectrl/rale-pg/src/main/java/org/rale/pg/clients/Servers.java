package org.rale.pg.clients;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.AgentSiteView.Condition;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.ServeReads;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.sites.DrillSwitch;

/**
 * The database servers of a cluster, including those that are down, ordered by name.
 *
 * @param pauseToleranceMs the longest pause_tolerance in effect among those that run
 * @param remote those of them that belong to the other site. They come last
 */
public record Servers(
    String cluster, List<Server> all, long pauseToleranceMs, List<Server> remote) {
  /**
   * @param healthPort its agent's http_port; 0 if it has none
   * @param running if false, {@code healthPort} is assumed to be as on the local server
   * @param unused whether it is known neither to lead nor to serve reads
   */
  public record Server(
      String name, Address address, long healthPort, boolean running, boolean unused) {}

  /** Returns the servers that the store knows, and the local one. */
  public static Servers of(Settings local, ClusterState state) {
    Map<String, Server> servers = new TreeMap<>();
    int localPort = local.httpPort().number();
    for (KnownServer server : state.servers()) {
      Address address = server.address();
      if (address != null) {
        // A server that has been down since a drill is still recorded with that port (P-24).
        int shift = state.site().drillShift();
        boolean moved =
            Math.abs(address.port() - shift - local.address().port()) * 2 < Math.abs(shift);
        Address usual = moved ? new Address(address.host(), address.port() - shift) : address;
        servers.put(server.name(), assumed(server.name(), usual, local));
      }
    }
    for (AgentReport member : state.members()) {
      Address address = member.usualAddress();
      if (address != null) {
        servers.put(
            member.name(),
            new Server(
                member.name(), address, member.traits().httpPort(), true, isUnused(member, state)));
      }
    }
    AgentReport self = state.member(local.node());
    boolean unused =
        self == null
            ? local.applyDelayMs() != 0 && local.policy().traits().reads() == ServeReads.OFF
            : isUnused(self, state);
    servers.put(local.node(), new Server(local.node(), local.address(), localPort, true, unused));
    long toleranceMs =
        state.members().stream()
            .mapToLong(member -> member.traits().pauseToleranceMs())
            .reduce(local.policy().in(state).pauseToleranceMs(), Math::max);
    return new Servers(local.cluster(), List.copyOf(servers.values()), toleranceMs, List.of());
  }

  private static boolean isUnused(AgentReport member, ClusterState state) {
    return !member.mayLead() && !member.servesReads() && !member.name().equals(state.holder());
  }

  /**
   * Fails if a server of the other site may be recorded with the port of a drill, which no client
   * may get (P-24). A drill's port is never one that a server of either site usually has.
   */
  public void requireNoDrillPort(SiteSummary site) throws Failure {
    Set<Integer> usual = new HashSet<>();
    all.forEach(server -> usual.add(server.address().port()));
    site.in(Condition.PRIMARY, Condition.STREAMING, Condition.WAITING)
        .forEach(server -> usual.add(server.address().port()));
    for (SiteSummary.Server server : site.servers()) {
      int port = server.address().port();
      if (!usual.contains(port)
          && (server.answer().condition() == Condition.DRILL
              || usual.contains(port - DrillSwitch.DEFAULT_PORT_SHIFT))) {
        throw Failure.failed(
            "%s of the other site was last seen at %s, which may be the port of a drill"
                .formatted(server.name(), server.address().display()),
            "Try again when rale-pg list shows that it follows, or leave out --both-sites.");
      }
    }
  }

  /** Adds the servers of the other site, under names that no server of this one can have. */
  public Servers withOtherSite(Settings local, OtherSite other) {
    List<Server> added =
        other.servers().entrySet().stream()
            .map(each -> assumed(Pairing.receiverName(each.getKey()), each.getValue(), local))
            .toList();
    return new Servers(
        cluster, Stream.concat(all.stream(), added.stream()).toList(), pauseToleranceMs, added);
  }

  private static Server assumed(String name, Address address, Settings local) {
    int localPort = local.httpPort().number();
    int port = localPort == 0 ? 0 : localPort - local.address().port() + address.port();
    return new Server(name, address, port, false, false);
  }

  /** Returns what to add to a timeout that suits the default tolerance. */
  long extraSeconds() {
    return pauseToleranceMs <= Policy.SHORTEST_TOLERANCE_MS ? 0 : (pauseToleranceMs + 999) / 1000;
  }

  public List<Address> addresses() {
    return all.stream().map(Server::address).toList();
  }

  /** Returns the addresses for a driver, which asks no agent whether a server is to get reads. */
  List<Address> forDrivers() {
    List<Address> used =
        all.stream().filter(server -> !server.unused()).map(Server::address).toList();
    // An empty list would mean the client's own machine.
    return used.isEmpty() ? addresses() : used;
  }
}
