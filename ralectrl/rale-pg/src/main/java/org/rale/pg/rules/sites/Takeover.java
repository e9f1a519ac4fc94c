package org.rale.pg.rules.sites;

import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.SiteMark;

/**
 * Decides whether a forced promotion of the other site has replaced this one (P-20). That stops
 * production, so only the word of the other site's running primary counts.
 *
 * <p>The site remembers that word, so that it elects no primary after the line has failed again.
 * The memory alone stops no primary, because the other site may have been demoted since.
 */
final class Takeover {
  private Takeover() {}

  /** Returns the mark with what the other site's primary has just said. */
  static SiteMark learn(Observation seen, SiteMark known, RemoteServers remote) {
    long own = known.site().state().number();
    boolean named =
        known.site().state().writes()
            && remote
                .primary(seen, known.other())
                .filter(primary -> primary.report().replaces() == own)
                .isPresent();
    return named ? new SiteMark(known.site(), known.other().replacing(own)) : known;
  }

  /** Returns whether a primary that runs at this site must stop. */
  static boolean stopsPrimary(Observation seen, SiteMark known, RemoteServers remote) {
    if (!known.isReplaced() || hasFormerAgent(seen.cluster())) {
      return false;
    }
    // The primary's own machine may be the only one that does not reach the other site.
    return remote.primary(seen, known.other()).isPresent()
        || (seen.fresh() && SiteSummary.of(seen.cluster()).primary().isPresent());
  }

  /** BESIDE-0.9: such an agent would take over at once, so a stop would only be a failover. */
  private static boolean hasFormerAgent(ClusterState cluster) {
    return cluster.members().stream()
        .filter(AgentReport::mayLead)
        .anyMatch(member -> member.traits().release().startsWith("0.9."));
  }
}
