package org.rale.pg.rules.model;

import java.util.List;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.Update;

/**
 * The two keys about the sites. Each server keeps a copy beside its data, because a restored or
 * emptied store would forget that its site has been demoted (P-17).
 */
public record SiteMark(Site site, OtherSite other) {

  public static final SiteMark NONE = new SiteMark(Site.NONE, OtherSite.NONE);

  public static SiteMark of(ClusterState cluster) {
    return new SiteMark(cluster.site(), cluster.otherSite());
  }

  /** Reverses {@link #encode}; returns {@link #NONE} for an empty text. */
  public static SiteMark parse(String text) {
    List<String> lines = text.strip().lines().map(String::strip).toList();
    return lines.isEmpty()
        ? NONE
        : new SiteMark(
            Site.parse(lines.get(0)), OtherSite.parse(lines.size() > 1 ? lines.get(1) : ""));
  }

  /** Returns a line for each key. */
  public String encode() {
    return site.encode() + "\n" + other.encode() + "\n";
  }

  /** Returns whether the other site has replaced this one (P-20). */
  public boolean isReplaced() {
    return other.hasReplaced(site.state());
  }

  /** Returns the newer value of each key. Among equals, this one counts. */
  public SiteMark merge(SiteMark copy) {
    SiteMark newer = copy.site.isNewerThan(site) ? copy : this;
    SiteMark older = copy.site.isNewerThan(site) ? this : copy;
    return newer.site.pairing().id().equals(older.site.pairing().id())
        ? new SiteMark(newer.site, newer.other.merge(older.other))
        : newer;
  }

  /** Returns the update that writes the keys that differ, unless either has changed meanwhile. */
  public Update replacing(ClusterState cluster) {
    Update update = Update.NONE.ifUnchanged(cluster, Key.SITE, Key.OTHER_SITE);
    if (!site.equals(cluster.site())) {
      update = update.put(Key.SITE, site.encode());
    }
    return other.equals(cluster.otherSite()) ? update : update.put(Key.OTHER_SITE, other.encode());
  }
}
