package org.rale.pg.sim;

import java.util.List;
import org.rale.sim.Dice;

/** Carries out the faults that only seeds with fast failover have. */
final class FastFaults {
  private final World world;
  private final Dice dice;

  FastFaults(World world, Dice dice) {
    this.world = world;
    this.dice = dice;
  }

  void strike(Fault fault, Machine machine, long forMs) {
    long pauseMs = Math.min(forMs, Fault.LONGEST_PAUSE_MS);
    switch (fault) {
      case SUSPENDED -> machine.suspend(forMs);
      case MACHINE_PAUSED -> machine.suspend(pauseMs);
      case AGENT_PAUSED -> {
        if (machine.agent != null) {
          machine.agent.stoppedUntil = world.now() + pauseMs;
        }
      }
      case STORE_PAUSED -> world.store.pause(pauseMs);
      case ONE_WAY_CUT, PARTIAL_CUT -> cut(machine, fault == Fault.PARTIAL_CUT, forMs);
      case UNHEARD -> silence(machine, forMs);
      case CLOCK_WRONG -> {
        world.saw(Seen.CLOCK_WRONG);
        world.clocksWereWrong = true;
        machine.setClockRate(dice.pick(List.of(0.01, 0.2, 3.0, 6.0)));
      }
      case FAST_CHANGED -> changeFailover(machine, forMs);
      default -> {}
    }
  }

  private void cut(Machine machine, boolean bothWays, long forMs) {
    boolean outgoing = dice.chance(0.5);
    for (Machine other : world.machines) {
      if (other != machine && dice.chance(0.6)) {
        if (bothWays || outgoing) {
          machine.dropTo(other, forMs);
        }
        if (bothWays || !outgoing) {
          other.dropTo(machine, forMs);
        }
      }
    }
  }

  /** The primary can't object to a challenge, and yet goes on with the standbys that hear it. */
  private void silence(Machine victim, long forMs) {
    Machine primary = world.primary();
    if (primary == null) {
      return;
    }
    if (dice.chance(0.5)) {
      world.faults.strike(Fault.STORE_CUT, primary, forMs);
    } else {
      world.faults.strike(Fault.AGENT_STOPPED, primary, forMs);
    }
    Machine standby = victim != primary ? victim : dice.pick(world.machines);
    // If the cut ends during the challenge, this standby receives WAL again, too.
    primary.dropTo(standby, dice.chance(0.5) ? forMs : dice.between(400, 1200));
  }

  /** Switches fast failover off or on, on one server for a while or on each in turn. */
  private void changeFailover(Machine machine, long forMs) {
    boolean fast = !machine.wantsFast;
    if (dice.chance(0.5)) {
      world.operator.configureFailover(machine, fast);
      world.schedule.after(forMs, () -> changeWhileActive(machine, !fast));
    } else {
      world.machines.forEach(each -> world.after(0, 1000, () -> changeWhileActive(each, fast)));
    }
  }

  private void changeWhileActive(Machine machine, boolean fast) {
    if (world.faults.isActive()) {
      world.operator.configureFailover(machine, fast);
    }
  }
}
