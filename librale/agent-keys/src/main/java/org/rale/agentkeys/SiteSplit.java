package org.rale.agentkeys;

import java.util.Map;

/**
 * A time in which neither site follows the other: the value of {@link Key#SITE_SPLIT}.
 *
 * @param bothWrite whether this site was promoted with {@code --both-write}. The other site has
 *     then not been left behind, and may well be the one that production uses
 * @param sinceMs since when this site has had commits that the other lacks, in epoch milliseconds;
 *     0 if unknown. It is too late if the primary's agent had restarted before it could tell
 */
public record SiteSplit(boolean bothWrite, long sinceMs) {
  public static final SiteSplit NONE = new SiteSplit(false, 0);

  /** Returns {@link #NONE} if the key is from before the site's last promotion or demotion. */
  public static SiteSplit of(ClusterState cluster) {
    Map<String, String> fields = Text.fields(cluster.get(Key.SITE_SPLIT).value());
    return "1".equals(fields.get("version"))
            && Text.number(fields.getOrDefault("number", "")) == cluster.site().state().number()
        ? new SiteSplit(
            "1".equals(fields.get("both-write")),
            Math.max(0, Text.number(fields.getOrDefault("since", ""))))
        : NONE;
  }

  /** Returns the value for a site in this state. */
  public String encode(SiteState site) {
    return "version=1 number="
        + site.number()
        + (" both-write=" + (bothWrite ? 1 : 0))
        + (" since=" + sinceMs);
  }
}
