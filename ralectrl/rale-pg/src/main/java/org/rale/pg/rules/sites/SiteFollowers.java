package org.rale.pg.rules.sites;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Update;

/**
 * The servers that have given up their source at this site since it began to follow: the value of
 * {@link Key#SITE_FOLLOWERS}. Only the store can give such a server a local source again, and the
 * store tells of a drill too. So it may miss the start of a drill, but no other server may (P-24).
 *
 * @param moving those of them whose agents can move to a drill's port. An agent of release 0.9
 *     would join a drill on its usual one
 */
public record SiteFollowers(List<String> names, List<String> moving) {

  public static SiteFollowers of(ClusterState cluster) {
    return new SiteFollowers(listed(cluster, "servers"), listed(cluster, "moving"));
  }

  private static List<String> listed(ClusterState cluster, String field) {
    Map<String, String> fields = Text.fields(cluster.get(Key.SITE_FOLLOWERS).value());
    boolean current =
        "1".equals(fields.get("version")) && period(cluster.site()).equals(fields.get("since"));
    return Stream.of(fields.getOrDefault(field, "").split(","))
        .filter(name -> current && cluster.server(name) != null)
        .toList();
  }

  /** Returns the update that adds a server. */
  public static Update adding(String node, ClusterState cluster) {
    SiteFollowers before = of(cluster);
    String value =
        "version=1 since=%s servers=%s moving=%s"
            .formatted(period(cluster.site()), with(node, before.names), with(node, before.moving));
    return Update.NONE.ifUnchanged(cluster, Key.SITE_FOLLOWERS).put(Key.SITE_FOLLOWERS, value);
  }

  private static String with(String node, List<String> names) {
    return Stream.concat(names.stream(), Stream.of(node))
        .distinct()
        .sorted()
        .collect(Collectors.joining(","));
  }

  private static String period(Site site) {
    return site.pairing().id() + "/" + site.state().number();
  }

  /** Returns whether a drill may begin without this server. */
  public boolean has(String node) {
    return moving.contains(node);
  }
}
