package org.rale.pg.sim;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.rale.agentkeys.ClusterState;
import org.rale.pg.rules.RoleStatus;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.sites.DrillSwitch;
import org.rale.pg.rules.sites.DrillTrial;
import org.rale.pg.rules.sites.SiteSwitch;
import org.rale.sim.SimFailure;

/** Judges that a drill cannot hurt production: DRILL_IGNORED and DRILL_APART of sites.pml. */
final class Drills {
  private final TwoSites sites;

  /** The stints of drills, until a forced promotion of their site may have made them real. */
  private final Set<Stint> tests = new HashSet<>();

  /** The stints that have left {@link #tests}. */
  private final Set<Stint> adopted = new HashSet<>();

  /** The sites that were promoted by force since their last drill began. */
  private final Set<World> forced = new HashSet<>();

  Drills(TwoSites sites) {
    this.sites = sites;
  }

  void applied(SiteCommand command) {
    World site = command.site;
    switch (command.kind) {
      case BEGIN_DRILL -> forced.remove(site);
      case PROMOTE_FORCED -> {
        forced.add(site);
        site.stints.stream().filter(tests::remove).forEach(adopted::add);
      }
      case END_DRILL ->
          require(command.cluster.site().state().isDrill(), "demote --drill demotes a site");
      case DEMOTE ->
          require(
              !(command.verdict instanceof SiteSwitch.Change change
                  && change.risk() == SiteSwitch.Risk.NONE
                  && command.cluster.site().state().writes()
                  && command.replies.stream()
                      .anyMatch(
                          each -> each instanceof SiteReply.Answer answer && answer.writable())),
              "production is demoted in favor of a drill");
      default -> {}
    }
  }

  /** Does what the command does before a drill, which may end at any time. */
  static void tryPorts(World site, long forMs) {
    ClusterState cluster = site.store.state();
    if (!site.store.isDown()
        && new SiteSwitch(cluster, List.of())
                .drills()
                .begin(DrillSwitch.DEFAULT_PORT_SHIFT, /* force= */ true)
            instanceof SiteSwitch.Change) {
      long lease = site.store.grant(Math.max(1000, forMs));
      site.store.write(DrillTrial.beginning(cluster, DrillSwitch.DEFAULT_PORT_SHIFT, lease));
    }
  }

  /** Judges a server that an agent has made writable. */
  void opened(Machine primary, Stint stint) {
    World site = primary.world;
    if (primary.postgres.confined) {
      require(
          !primary.mark.site().state().writes() || forced.contains(site),
          primary + " becomes a real primary with the settings of a drill");
      (forced.contains(site) ? adopted : tests).add(stint);
      return;
    }
    require(
        !primary.mark.site().state().isDrill(),
        primary + " is promoted for a drill without its settings");
    require(!hasWriteOf(tests, stint.base), primary + " makes the writes of a drill real");
    if (stint.base != null && adopted.contains(stint.base.stint())) {
      sites.saw(SiteSeen.DRILL_MADE_REAL);
    }
  }

  void tick() {
    if (tests.isEmpty()) {
      return;
    }
    for (Machine machine : sites.machines) {
      if (machine.disk == null || !tests.contains(machine.disk.log.stint())) {
        continue;
      }
      require(
          machine.world.stints.contains(machine.disk.log.stint()),
          machine + " has taken WAL from the other site's drill");
      require(
          machine.postgres == null || machine.postgres.confined || !machine.postgres.isInRecovery(),
          machine + " has the data of a drill, and runs without its settings");
      require(
          machine.postgresAt(machine.configured.address()) == null,
          machine + " has the data of a drill at an address that production's clients know");
      if (machine.agent != null && machine.postgres != null && !machine.agent.isStopped()) {
        RoleStatus status = machine.agent.roleStatus();
        require(
            !status.primary() && !status.standby(),
            machine + " offers clients the data of a drill");
      }
    }
  }

  /** Judges what an agent does. */
  static void judge(Machine machine, Action action) {
    boolean reachesOut =
        switch (action) {
          case Action.Promoted _, Action.PausePoolers _, Action.ResumePoolers _ -> true;
          case Action.Exchange _,
              Action.Poll _,
              Action.Deadline _,
              Action.ShortLease _,
              Action.Fence _,
              Action.ProbeDisk _,
              Action.AskWitnesses _,
              Action.AskSite _,
              Action.PublishSite _,
              Action.Run _,
              Action.Cancel _,
              Action.Remember _,
              Action.RememberSync _,
              Action.Log _,
              Action.Transition _,
              Action.Exit _ ->
              false;
        };
    if (reachesOut && machine.postgres != null && machine.postgres.confined) {
      throw new SimFailure("in a drill, the agent of " + machine + " does " + action);
    }
  }

  private static boolean hasWriteOf(Set<Stint> stints, Log log) {
    for (Log part = log; part != null; part = part.stint().base) {
      if (stints.contains(part.stint())) {
        return true;
      }
    }
    return false;
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new SimFailure(otherwise);
    }
  }
}
