package org.rale.pg.rules.sites;

import java.util.List;
import java.util.Map;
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
 */
public record SiteFollowers(List<String> names) {

  public static SiteFollowers of(ClusterState cluster) {
    Map<String, String> fields = Text.fields(cluster.get(Key.SITE_FOLLOWERS).value());
    boolean current =
        "1".equals(fields.get("version")) && period(cluster.site()).equals(fields.get("since"));
    return new SiteFollowers(
        Stream.of(fields.getOrDefault("servers", "").split(","))
            .filter(name -> current && cluster.server(name) != null)
            .toList());
  }

  /** Returns the update that adds a server. */
  public static Update adding(String node, ClusterState cluster) {
    List<String> next =
        Stream.concat(of(cluster).names.stream(), Stream.of(node)).sorted().toList();
    return Update.NONE
        .ifUnchanged(cluster, Key.SITE_FOLLOWERS)
        .put(
            Key.SITE_FOLLOWERS,
            "version=1 since=" + period(cluster.site()) + " servers=" + String.join(",", next));
  }

  private static String period(Site site) {
    return site.pairing().id() + "/" + site.state().number();
  }

  public boolean has(String node) {
    return names.contains(node);
  }
}
