package org.rale.pg.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.pg.rules.model.SiteReply;
import org.rale.sim.Coverage;
import org.rale.sim.SimFailure;

/**
 * One run with two sites: they are paired, suffer faults and commands, and are healed and tried.
 */
final class SiteSimulation {
  private static final int SHOWN_EVENTS = 80;

  final TwoSites sites;
  private final SiteFaults faults;

  SiteSimulation(long seed, boolean traced) {
    World first = new World(seed, dice -> SiteFaults.plan(seed, dice), Set.of(), traced, null);
    sites = new TwoSites(first, first.dice.pick(List.of(2, 2, 3)));
    faults = new SiteFaults(sites);
  }

  /**
   * @throws AssertionError with the seed and the last events, if a judge objects
   */
  static Coverage run(long seed) {
    SiteSimulation simulation = new SiteSimulation(seed, false);
    RuntimeException failure = simulation.failure();
    if (failure != null) {
      // Only a repetition pays for the trace.
      SiteSimulation traced = new SiteSimulation(seed, true);
      throw new AssertionError(traced.report(traced.failure(), SHOWN_EVENTS), failure);
    }
    return simulation.sites.coverage;
  }

  /** Prints all events of a seed, and returns whether it holds. */
  static boolean print(long seed) {
    SiteSimulation simulation = new SiteSimulation(seed, true);
    RuntimeException failure = simulation.failure();
    System.out.println(simulation.report(failure, Integer.MAX_VALUE));
    if (failure != null && !(failure instanceof SimFailure)) {
      failure.printStackTrace(System.out);
    }
    return failure == null;
  }

  private String report(@Nullable RuntimeException failure, int mostEvents) {
    List<String> events = sites.first.events;
    long seed = sites.first.plan.seed();
    List<String> lines = new ArrayList<>(List.of(sites.first.plan + " " + faults.kinds));
    lines.addAll(events.subList(Math.max(0, events.size() - mostEvents), events.size()));
    for (Machine machine : sites.machines) {
      AgentReport member = machine.world.store.state().member(machine.name);
      String status =
          member == null ? "" : ": " + member.agent().state() + ", " + member.agent().problem();
      lines.add(
          machine + " has " + machine.disk + ", " + machine.mark.site().state().encode() + status);
    }
    if (failure == null) {
      lines.add("seed " + seed + " holds");
    } else {
      lines.add(
          "seed " + seed + ": " + (failure instanceof SimFailure ? failure.getMessage() : failure));
      lines.add("again: scripts/sim --agent --sites --seed " + seed);
    }
    return String.join("\n", lines);
  }

  /** Plays the run, and returns the objection of a judge or the crash of an agent; null if none. */
  @Nullable RuntimeException failure() {
    try {
      play();
      return null;
    } catch (RuntimeException e) {
      return e;
    }
  }

  private void play() {
    World first = sites.first;
    SiteTrials trials = new SiteTrials(sites);
    first.machines.forEach(machine -> first.after(0, 1000, machine::start));
    new Trials(first).settle();
    sites.pair();
    sites.second.machines.forEach(machine -> first.after(0, 1000, machine::start));
    trials.settle();
    faults.begin();
    first.await(first.plan.faultyMs(), () -> false);
    faults.end();
    sites.both.forEach(site -> site.faults.end());
    sites.both.forEach(Simulation::heal);
    sites.network.heal();
    first.await(SiteTrials.LATE_WRITE_MS + 2 * SiteReply.TIMEOUT_MS, () -> false);
    trials.finish();
  }
}
