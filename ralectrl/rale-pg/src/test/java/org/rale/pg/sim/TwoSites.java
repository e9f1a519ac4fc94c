package org.rale.pg.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SiteState;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.sites.SitePairing;
import org.rale.sim.Coverage;
import org.rale.sim.SimFailure;

/** Two clusters in one run, with the link between them and the judges that look at both. */
final class TwoSites {
  private static final long PAIRING_MS = 120_000;

  final World first;
  final World second;
  final List<World> both;
  final List<Machine> machines = new ArrayList<>();
  final Coverage coverage = new Coverage(SiteSeen.values());
  final SiteNetwork network;
  final SiteWriters writers;
  final SiteData data;
  final ColdBoots coldBoots;
  final Drills drills;
  final Takeovers takeovers;
  private final HintJudge hints;

  /** Runs whenever a site's key has changed. */
  Consumer<World> onChange = site -> {};

  private Pairing pairing = Pairing.NONE;

  TwoSites(World first, int secondServers) {
    this.first = first;
    Plan plan = first.plan.forSecondSite(secondServers);
    second = new World(~plan.seed(), dice -> plan, Set.of(), first.isTraced(), first);
    both = List.of(first, second);
    for (World site : both) {
      site.sites = this;
      site.commits.configured(plan.mode());
      machines.addAll(site.machines);
    }
    network = new SiteNetwork(first);
    writers = new SiteWriters(this);
    data = new SiteData(this);
    coldBoots = new ColdBoots(this);
    drills = new Drills(this);
    takeovers = new Takeovers(this);
    hints = new HintJudge(this);
  }

  World other(World site) {
    return site == first ? second : first;
  }

  /** Returns the pairing as this site has it. */
  Pairing pairing(World site) {
    return site == first ? pairing : pairing.opposite();
  }

  static SiteState state(World site) {
    return site.store.state().site().state();
  }

  void saw(SiteSeen situation) {
    coverage.saw(situation);
  }

  /** Runs {@code site add} at the first site, and {@code setup --follow} at the second. */
  void pair() {
    first.store.write(SitePairing.begin(first.store.state(), "pairing", "salt"));
    pairing = first.store.state().site().pairing();
    Machine primary = first.primary();
    if (!first.await(PAIRING_MS, () -> primary.report != null)) {
      throw new SimFailure("the first site does not answer after the pairing");
    }
    ServerReport report = primary.report;
    second.store.write(
        SitePairing.follow(
            second.store.state(),
            pairing.opposite(),
            new OtherSite(report.site(), report.servers()),
            first.store.state().otherSite().state(),
            report.system()));
  }

  void tick() {
    first.tickCluster();
    second.tickCluster();
    writers.tick();
    coldBoots.tick();
    drills.tick();
    takeovers.tick();
    hints.tick();
    if (first.now() % 500 < World.TICK_MS) {
      for (Machine machine : machines) {
        if (machine.agent != null) {
          machine.agent.site.noteCallers();
        }
      }
    }
  }

  void applied(SiteCommand command) {
    writers.applied(command);
    data.applied(command);
    coldBoots.applied(command);
    drills.applied(command);
    takeovers.applied(command);
    saw(
        switch (command.kind) {
          case DEMOTE, DEMOTE_FORCED -> SiteSeen.DEMOTED;
          case PROMOTE -> SiteSeen.PROMOTED;
          case PROMOTE_FORCED, BOTH_WRITE -> SiteSeen.FORCED;
          case CONFIRM -> SiteSeen.CONFIRMED;
          case BEGIN_DRILL -> SiteSeen.DRILL_BEGUN;
          case END_DRILL -> SiteSeen.DRILL_ENDED;
        });
  }

  void storeChanged(World site, ClusterState before, ClusterState after) {
    if (before.has(Key.RESTORED) && !after.has(Key.RESTORED) && after.site().hasNoLeader()) {
      saw(SiteSeen.STORE_RESTORED);
    }
    if (before.site().equals(after.site())) {
      return;
    }
    if (after.site().state().follows()
        || before.site().state().isDrill() != after.site().state().isDrill()) {
      // A demotion is a reason to stop even a promotion that makes progress.
      site.machines.forEach(
          each -> each.disturbedUntil = Math.max(each.disturbedUntil, site.now() + 60_000));
    }
    Machine chosen = site.machine(after.handoverTarget());
    if (before.site().isChoosing()
        && after.site().state().equals(before.site().state())
        && !after.site().isChoosing()
        && !site.restores.isPending()
        && chosen != null) {
      // From here on, the judges of one cluster go by this server's WAL.
      site.cutovers.forget();
      site.commits.chosenBySite(chosen);
    }
    onChange.accept(site);
  }

  /** Returns whether the agent of a server reports this problem in the store. */
  static boolean reports(Machine machine, ProblemCode code) {
    AgentReport member = machine.world.store.state().member(machine.name);
    Problem problem = member == null ? null : member.agent().problem();
    return problem != null && problem.code() == code;
  }
}
