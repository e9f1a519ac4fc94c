package org.rale.pg.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.pg.rules.model.Policy;
import org.rale.sim.Coverage;
import org.rale.sim.SimFailure;

/** One run: a cluster is founded, suffers faults, is healed, and then loses its primary. */
final class Simulation {
  private static final int SHOWN_EVENTS = 80;

  private Simulation() {}

  /**
   * @throws AssertionError with the seed and the last events, if a judge objects
   */
  static Coverage run(long seed) {
    World world = new World(seed, Set.of(), false);
    RuntimeException failure = failureOf(world);
    if (failure != null) {
      // Only a repetition pays for the trace.
      throw new AssertionError(report(seed, Set.of(), SHOWN_EVENTS), failure);
    }
    return world.coverage;
  }

  /** Runs the seed with a trace, and returns its last events and its verdict. */
  static String report(long seed, Set<Fault> omitted, int mostEvents) {
    World world = new World(seed, omitted, true);
    RuntimeException failure = failureOf(world);
    List<String> events = world.events;
    List<String> lines = new ArrayList<>();
    lines.add(world.plan + (omitted.isEmpty() ? "" : " without " + omitted));
    lines.addAll(events.subList(Math.max(0, events.size() - mostEvents), events.size()));
    for (Machine machine : world.machines) {
      lines.add(machine + " has " + machine.disk);
    }
    if (failure == null) {
      lines.add("seed " + seed + " holds");
    } else {
      lines.add(
          "seed " + seed + ": " + (failure instanceof SimFailure ? failure.getMessage() : failure));
      lines.add("again: scripts/sim --agent --seed " + seed);
    }
    return String.join("\n", lines);
  }

  /** Returns the objection of a judge or the crash of an agent; null if the run holds. */
  static @Nullable RuntimeException failureOf(World world) {
    try {
      play(world);
      return null;
    } catch (RuntimeException e) {
      return e;
    }
  }

  private static void play(World world) {
    Trials trials = new Trials(world);
    world.commits.configured(world.plan.mode());
    for (Machine machine : world.machines) {
      world.after(0, 1000, machine::start);
    }
    // Some runs have faults while the cluster is founded.
    if (world.dice.chance(0.85)) {
      trials.settle();
    }
    world.faults.begin();
    DataAtRisk.plan(world);
    world.await(world.plan.faultyMs(), () -> false);
    heal(world);
    Addresses.settle(world, trials);
    trials.maintain();
    trials.loseThePrimary();
  }

  /** Ends the causes of faults. Their consequences, such as a hung server, are left to agents. */
  static void heal(World world) {
    world.faults.end();
    world.await(1000, () -> false);
    world.trace("world", "the faults are over", "");
    world.store.heal();
    world.operator.resume();
    world.shared.resetAll();
    Policy.Mode mode = world.machines.get(0).configured.mode();
    for (Machine machine : world.machines) {
      machine.heal();
      if (!machine.wantsStandIn) {
        world.operator.switchStandIn(machine);
      }
      if (Operator.toleranceOf(machine) != Plan.UNSET) {
        world.operator.configureTolerance(machine, Plan.UNSET);
      }
      boolean fast = world.plan.isFast(machine.index);
      if (machine.configured.mode() != mode
          || !machine.configured.mayLead()
          || machine.wantsFast != fast) {
        machine.wantsFast = fast;
        world.operator.configure(machine, mode, true);
      }
    }
  }
}
