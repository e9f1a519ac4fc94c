package org.rale.pg.site;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.pg.host.Interval;
import org.rale.pg.rules.sites.DrillTrial;

/**
 * Keeps a session with each other server of this site during a {@link DrillTrial}, whose command
 * looks for these sessions. It is thread-safe.
 */
final class DrillPeers {
  private final String node;
  private final Executor background;
  private final Map<Address, SiteLink> links = new HashMap<>();
  private final Interval interval = new Interval(500);
  private int asking;

  DrillPeers(String node, Executor background) {
    this.node = node;
    this.background = background;
  }

  /** Opens and closes the sessions, without waiting for them. */
  synchronized void step(ClusterState cluster, String password) {
    if (DrillTrial.portShift(cluster) == 0) {
      links.values().forEach(SiteLink::close);
      links.clear();
    } else if (asking == 0 && interval.due()) {
      for (AgentReport member : cluster.members()) {
        Address address = member.address();
        if (address != null && member.traits().drillShift() != 0 && !member.name().equals(node)) {
          ask(
              links.computeIfAbsent(
                  address,
                  _ ->
                      new SiteLink(
                          address, password, cluster.site().pairing(), DrillTrial.PEER + node)));
        }
      }
    }
  }

  private void ask(SiteLink link) {
    background.execute(() -> {
      var _ = link.ask();
      synchronized (this) {
        asking--;
      }
    });
    asking++;
  }
}
