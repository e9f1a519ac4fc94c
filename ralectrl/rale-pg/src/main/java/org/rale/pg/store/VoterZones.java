package org.rale.pg.store;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Text;
import org.rale.client.output.Failure;
import org.rale.pg.config.StoreSettings;
import org.rale.request.NodeInfo;
import org.rale.request.Response;

/**
 * The zones of raled's voters.
 *
 * @param zones one for each voter; empty if the voter is offline, or its zone is unknown
 */
public record VoterZones(List<String> zones) {
  /** Asks the voters. One without node_zone is in the zone of a database server at its address. */
  public static VoterZones read(StoreChannel channel, StoreSettings settings, ClusterState cluster)
      throws Failure {
    List<String> zones = new ArrayList<>();
    for (MemberStatus member : MemberStatus.read(channel, settings)) {
      NodeInfo node = member.node();
      if (!node.role().equals("learner")) {
        String zone = member.report() == null ? "" : zoneOf(member.report());
        zones.add(zone.isEmpty() && node.online() ? zoneAt(node.host(), cluster) : zone);
      }
    }
    return new VoterZones(zones);
  }

  /** Returns why raled would have no majority without this zone; empty if it would have one. */
  public String obstacle(String zone) {
    long left = zones.stream().filter(each -> !each.isEmpty() && !each.equals(zone)).count();
    return 2 * left > zones.size()
        ? ""
        : "only %d of raled's %d voters %s known to run in another zone"
                .formatted(left, zones.size(), left == 1 ? "is" : "are")
            + (zones.contains("") ? " (set node_zone on each witness)" : "");
  }

  private static String zoneOf(Response.StatusReport status) {
    String zone = status.text("node_zone");
    return zone != null && Text.isName(zone) ? zone.toLowerCase(Locale.ROOT) : "";
  }

  private static String zoneAt(String host, ClusterState cluster) {
    List<String> found =
        cluster.members().stream()
            .filter(member -> member.address() != null && member.address().host().equals(host))
            .map(member -> member.traits().zone())
            .distinct()
            .toList();
    return found.size() == 1 ? found.getFirst() : "";
  }
}
