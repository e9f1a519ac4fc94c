package org.rale.pg.rules.sites;

import java.util.Map;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.AgentInvariant;
import org.rale.pg.rules.lock.LockUpdates;
import org.rale.pg.rules.model.SiteMark;

/**
 * The writes that begin and end a pairing. The numbers of a site keep rising through both, so the
 * mark of a server that was away meanwhile never looks newer than the store.
 */
public final class SitePairing {

  private SitePairing() {}

  /** Makes a cluster that has no other site the first of two. */
  public static Update begin(ClusterState cluster, String id, String salt) {
    Pairing pairing = new Pairing(id, true, cluster.get(Key.TIMELINE).number(), salt);
    Site site = cluster.site().withPairing(pairing).become(SiteState.Role.WRITING, SiteState.NONE);
    OtherSite other = new OtherSite(new SiteState(SiteState.Role.FOLLOWING, 0), Map.of());
    return new SiteMark(site, other)
        .replacing(cluster)
        .ifUnchanged(cluster, Key.TIMELINE, Key.RESTORED);
  }

  /**
   * Makes a cluster that has never had a primary follow another.
   *
   * @param pairing as this site is to have it
   * @param earlier the last state that the other site has known of this side of the pairing, as
   *     when a site that was lost is built again
   * @param system the other site's database system
   */
  public static Update follow(
      ClusterState cluster, Pairing pairing, OtherSite other, SiteState earlier, String system) {
    Site site = cluster.site().withPairing(pairing).become(SiteState.Role.FOLLOWING, earlier);
    Update update =
        new SiteMark(site, other)
            .replacing(cluster)
            .ifUnchanged(cluster, Key.PRIMARY, Key.SYSTEM, Key.TIMELINE, Key.RESTORED)
            .put(Key.SYSTEM, system)
            .put(Key.TIMELINE, pairing.timeline());
    return LockUpdates.promiseNoServer(update);
  }

  /** Changes the sites' password. */
  public static Update changeSalt(ClusterState cluster, String salt) {
    Pairing now = cluster.site().pairing();
    Pairing next = new Pairing(now.id(), now.first(), now.timeline(), salt);
    return new SiteMark(cluster.site().withPairing(next), cluster.otherSite())
        .replacing(cluster)
        .ifUnchanged(cluster, Key.RESTORED);
  }

  /** Ends the pairing at a site that writes. At a following site, it would be a promotion. */
  public static Update end(ClusterState cluster) {
    AgentInvariant.check(
        !cluster.site().hasNoLeader() && !cluster.site().state().isDrill(),
        "only a promotion ends following (P-17)");
    Site site = cluster.site().become(SiteState.Role.UNPAIRED, cluster.otherSite().state());
    return new SiteMark(site, OtherSite.NONE).replacing(cluster).ifUnchanged(cluster, Key.RESTORED);
  }
}
