package org.rale.pg.sim;

import org.rale.pg.rules.model.Action;
import org.rale.sim.SimFailure;

/** Demands that no two servers accept writes at the same moment. */
final class OneWriter {
  private OneWriter() {}

  /** Judges a server that has just become writable, or that its guard lets run. */
  static void check(World world, Machine opened) {
    for (Machine other : world.machines) {
      if (other != opened && other.isWritable() && !isExcused(other) && !isExcused(opened)) {
        throw new SimFailure(opened + " and " + other + " both accept writes");
      }
    }
  }

  private static boolean isExcused(Machine machine) {
    Postgres postgres = machine.postgres;
    boolean doomed = machine.deadline == Action.Deadline.NONE || postgres.isDying();
    return machine.world.clocksWereWrong
        || postgres.frozen
        || machine.has(Trouble.SUSPENDED)
        || (machine.isOnShortLease() && (machine.guard == null || machine.guard.isStopped()))
        || postgres.unguarded
        || (postgres.isPromotedByHand() && doomed);
  }
}
