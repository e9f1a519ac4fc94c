package org.rale.pg.rules.sites;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.AgentSiteView.Condition;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Update;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.sites.SiteSwitch.Refusal;

/**
 * Tries the ports of a drill before it begins (P-24). While {@link Key#DRILL_TRIAL} exists, the
 * servers of a following site run confined, but go on following. Production's agents learn the new
 * addresses from this site's, and their sessions then prove that they get their answers there. The
 * key ends with its command, so a trial that fails leaves nothing behind.
 *
 * @param servers where each running server is to listen, by name
 * @param answered the servers of the other site whose agents have answered the command
 */
public record DrillTrial(Map<String, Address> servers, List<String> answered) {

  /** The application_name of a session with which a server tries a peer, before its name. */
  public static final String PEER = "rale-pg drill ";

  private static final String OTHER_PORT = "or choose another port with --port.";

  /**
   * The sessions of the sites' login on one server.
   *
   * @param production the names of production's servers that have one
   * @param peers those of this site's
   */
  public record Callers(Set<String> production, Set<String> peers) {}

  /** Returns what the trial adds to the ports; 0 if there is none. */
  public static int portShift(ClusterState cluster) {
    if (!cluster.has(Key.DRILL_TRIAL)) {
      return 0;
    }
    Map<String, String> fields = Text.fields(cluster.get(Key.DRILL_TRIAL).value());
    // The key may outlive its command, and must not confine a site that has written since.
    boolean current =
        "1".equals(fields.get("version"))
            && cluster.site().state().number() == Text.number(fields.getOrDefault("number", ""));
    return current ? Site.parseDrillShift(fields) : 0;
  }

  /** Returns the update that begins a trial, which lasts as long as the lease. */
  public static Update beginning(ClusterState cluster, int portShift, long lease) {
    return Update.NONE
        .ifUnchanged(cluster, Key.SITE, Key.DRILL_TRIAL)
        .put(
            Key.DRILL_TRIAL.path(),
            "version=1 number=%d drill-shift=%d"
                .formatted(cluster.site().state().number(), portShift),
            lease);
  }

  /**
   * Returns the servers of production whose agents must get an answer from each server here. A busy
   * machine can make the command miss one that the agents hear.
   */
  public static Set<String> production(ClusterState cluster, List<String> answered) {
    Set<String> names = new TreeSet<>(answered);
    SiteSummary.of(cluster)
        .in(Condition.PRIMARY, Condition.STREAMING)
        .forEach(server -> names.add(server.name()));
    return names;
  }

  /** Returns the names of the servers whose agents have answered. */
  public static List<String> agentsIn(SiteReplies replies) {
    return replies.answers().stream()
        .filter(SiteReply.Answer::hasAgent)
        .map(SiteReply.Answer::node)
        .toList();
  }

  /** Returns the server that has yet to run at its new address. */
  public Optional<Refusal> unmoved(ClusterState cluster) {
    for (Map.Entry<String, Address> server : servers.entrySet()) {
      String name = server.getKey();
      AgentReport member = cluster.member(name);
      if (member == null
          || !server.getValue().equals(member.address())
          || member.state() != AgentReport.State.REPLICA) {
        String problem =
            member == null || member.agent().problem() == null
                ? ""
                : " (" + member.agent().problemText() + ")";
        return refusal(
            "%s has not started on the drill's port %d%s"
                .formatted(name, server.getValue().port(), problem),
            "See rale-pg list. If another program has that port, stop it, " + OTHER_PORT);
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the connection that has yet to be seen.
   *
   * @param callers for each server that has answered the command at its new address
   */
  public Optional<Refusal> unreached(ClusterState cluster, Map<String, Callers> callers) {
    Set<String> production = production(cluster, answered);
    for (Map.Entry<String, Address> server : servers.entrySet()) {
      Optional<Refusal> unreached =
          unreached(server.getKey(), server.getValue(), production, callers);
      if (unreached.isPresent()) {
        return unreached;
      }
    }
    return Optional.empty();
  }

  private Optional<Refusal> unreached(
      String name, Address address, Set<String> production, Map<String, Callers> callers) {
    String where = name + " at " + address.display();
    String hint =
        "Open TCP %d on this site's database servers for those of both sites. If another program has that port, stop it, %s"
            .formatted(address.port(), OTHER_PORT);
    Callers own = callers.get(name);
    if (own == null) {
      return refusal("this machine cannot reach " + where, hint);
    }
    for (String peer : servers.keySet()) {
      if (!peer.equals(name) && !own.peers().contains(peer)) {
        return refusal("%s of this site cannot reach %s".formatted(peer, where), hint);
      }
    }
    for (String remote : production) {
      if (!own.production().contains(remote)) {
        return refusal(
            "%s of production cannot reach %s, and could elect no primary after a boot"
                .formatted(remote, where),
            hint);
      }
    }
    return Optional.empty();
  }

  private static Optional<Refusal> refusal(String message, String hint) {
    return Optional.of(new Refusal(true, message, hint));
  }
}
