package org.rale.pg.rules.sites;

import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.AgentSiteView;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.diagnosis.SiteSummary;

/** What this site's agents see of the other site, beside the replies that a command gets itself. */
public final class SecondOpinion {
  private SecondOpinion() {}

  /**
   * Returns a forced promotion with the risk that only the agents see, if there is one. The
   * command's machine alone may be cut off, and an agent's session outlasts a change of the
   * password or a shortage of connections. Likewise, an error counts that only an agent gets.
   *
   * @param cluster has the agents' reports, and may be newer than the basis
   */
  public static Optional<SiteSwitch.Change> on(
      SiteSwitch.Verdict verdict, SiteSwitch basis, ClusterState cluster) {
    if (!(verdict instanceof SiteSwitch.Change change)
        || change.risk() == SiteSwitch.Risk.BOTH_WRITE) {
      return Optional.empty();
    } else if (reachesPrimary(cluster)) {
      return Optional.of(new SiteSwitch.Change(change.update(), SiteSwitch.Risk.BOTH_WRITE));
    }
    // The command's own replies are newer than what the agents have reported.
    boolean cutOff = basis.heard().answers().isEmpty() && basis.heard().errors().isEmpty();
    return cutOff && !SiteSummary.of(cluster).errors().isEmpty()
        ? Optional.of(new SiteSwitch.Change(change.update(), SiteSwitch.Risk.MAY_BOTH_WRITE))
        : Optional.empty();
  }

  private static boolean reachesPrimary(ClusterState cluster) {
    return cluster.members().stream()
        .map(member -> Objects.requireNonNullElse(member.agent().site(), AgentSiteView.NONE))
        .flatMap(status -> status.remote().stream())
        .anyMatch(remote -> remote.condition() == AgentSiteView.Condition.PRIMARY);
  }

  /** Returns the servers of the other site that every running agent finds unreachable. */
  public static Set<Address> lostServers(ClusterState cluster) {
    Set<Address> lost = new HashSet<>();
    cluster
        .otherSite()
        .servers()
        .forEach((name, address) -> {
          if (!cluster.members().isEmpty()
              && cluster.members().stream().allMatch(each -> misses(each, name))) {
            lost.add(address);
          }
        });
    return lost;
  }

  private static boolean misses(AgentReport member, String remote) {
    AgentSiteView status = member.agent().site();
    return status != null
        && status.remote().stream()
            .anyMatch(each ->
                each.name().equals(remote)
                    && each.condition() == AgentSiteView.Condition.UNREACHABLE);
  }
}
