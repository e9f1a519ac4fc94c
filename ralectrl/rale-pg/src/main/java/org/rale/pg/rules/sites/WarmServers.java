package org.rale.pg.rules.sites;

import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Update;

/**
 * The servers that may be elected without an answer of the other site: the value of {@link
 * Key#SITE_WARM}. It names each with its {@link AgentReport#instance}, so an entry ends when the
 * machine boots, however long the store keeps it.
 *
 * @param instances by the names of the servers
 */
record WarmServers(Map<String, String> instances) {

  static WarmServers of(ClusterState cluster) {
    Map<String, String> fields = Text.fields(cluster.get(Key.SITE_WARM).value());
    Map<String, String> instances = new TreeMap<>();
    if ("1".equals(fields.get("version"))) {
      for (String entry : fields.getOrDefault("servers", "").split(",")) {
        String[] parts = entry.split("/", 2);
        if (parts.length == 2 && cluster.server(parts[0]) != null) {
          instances.put(parts[0], parts[1]);
        }
      }
    }
    return new WarmServers(instances);
  }

  boolean has(String node, String instance) {
    return instance.equals(instances.get(node));
  }

  /** Adds the servers whose agents run. The others keep their entries, for a restart. */
  WarmServers withMembersOf(ClusterState cluster) {
    Map<String, String> next = new TreeMap<>(instances);
    for (AgentReport member : cluster.members()) {
      if (cluster.server(member.name()) != null && Text.isName(member.instance())) {
        next.put(member.name(), member.instance());
      }
    }
    return new WarmServers(next);
  }

  /** Extends an update so that it lets the servers whose agents run be elected. */
  static Update admit(Update update, ClusterState cluster) {
    return update.put(
        Key.SITE_WARM,
        of(cluster).withMembersOf(cluster).instances.entrySet().stream()
            .map(each -> each.getKey() + "/" + each.getValue())
            .collect(Collectors.joining(",", "version=1 servers=", "")));
  }
}
