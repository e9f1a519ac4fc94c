package org.rale.pg.sim;

import java.util.HashSet;
import java.util.Set;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SiteSplit;
import org.rale.agentkeys.SiteState;
import org.rale.sim.SimFailure;

/** Judges the first election at a site whose machines were all off: COLD_OUT of sites.pml. */
final class ColdBoots {
  /** An agent may act on an answer for this long, by a slow clock. */
  private static final long ANSWER_MS = 6000;

  private final TwoSites sites;

  /**
   * The sites that have had no primary, promotion or confirmation since they were without power.
   */
  private final Set<World> cold = new HashSet<>();

  ColdBoots(TwoSites sites) {
    this.sites = sites;
  }

  /** Returns whether an agent of the site says that it waits for the other site. */
  static boolean waits(World site) {
    return site.machines.stream()
        .anyMatch(each -> each.up && TwoSites.reports(each, ProblemCode.SITE_UNCONFIRMED));
  }

  void tick() {
    for (World site : sites.both) {
      if (site.machines.stream().noneMatch(each -> each.up)) {
        cold.add(site);
      } else if (site.machines.stream()
          .anyMatch(each -> each.postgres != null && !each.postgres.isInRecovery())) {
        cold.remove(site);
      }
      if (site.now() % 1000 < World.TICK_MS && waits(site)) {
        sites.saw(SiteSeen.UNCONFIRMED);
      }
    }
  }

  void applied(SiteCommand command) {
    if (TwoSites.state(command.site).writes()) {
      cold.remove(command.site);
    }
  }

  void requestsLock(AgentProcess agent) {
    Machine machine = agent.machine;
    World site = machine.world;
    SiteState own = machine.mark.site().state();
    OtherSite other = site.store.state().otherSite();
    boolean neverFollowed = other.state().number() == 0 && other.servers().isEmpty();
    boolean leftBehind =
        own.supersedes(other.state()) && !SiteSplit.of(site.store.state()).bothWrite();
    if (cold.contains(site)
        && own.writes()
        && machine.policy.waitsForOtherSite()
        && !neverFollowed
        && !leftBehind
        && agent.site.answeredAt < site.now() - ANSWER_MS) {
      throw new SimFailure(machine + " requests the lock after a cold boot, without an answer");
    }
  }
}
