package org.rale.pg.sim;

import java.util.List;
import java.util.Map;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.UnloggedTables;
import org.rale.pg.rules.model.Policy;

/** Gives some seeds rows in unlogged tables, and tells the judges which tolerance follows. */
final class DataAtRisk {
  private DataAtRisk() {}

  /** The rows appear amid the faults, so that the lease grows at the worst moments too. */
  static void plan(World world) {
    if (world.plan.seed() % 23 < 4) {
      world.after(0, world.plan.faultyMs(), () -> world.machines.forEach(each -> fill(each, true)));
    }
  }

  static void fill(Machine machine, boolean filled) {
    machine.inventory =
        new Inventory(150_000, List.of(), List.of(), Map.of())
            .withUnlogged(UnloggedTables.UNASKED.withFilled(filled));
  }

  /** Returns the tolerance that agents without a pause_tolerance must have. It asks no agent. */
  static long toleranceMs(World world) {
    UnloggedTables tables = world.machines.getFirst().inventory.unlogged();
    return tables != null && tables.filled()
        ? world.plan.derivedToleranceMs()
        : Policy.SHORTEST_TOLERANCE_MS;
  }

  /** Returns by how much {@link #toleranceMs} exceeds the shortest. */
  static long extraMs(World world) {
    return toleranceMs(world) - Policy.SHORTEST_TOLERANCE_MS;
  }

  /** Returns how much longer a failover may take: 7.6 s instead of 0.8 s, as the manual says. */
  static long failoverDelayMs(World world) {
    return extraMs(world) * 3 / 2;
  }
}
