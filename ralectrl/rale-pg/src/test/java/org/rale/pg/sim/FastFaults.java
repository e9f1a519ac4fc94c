package org.rale.pg.sim;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Key;
import org.rale.sim.Dice;

/** Carries out the faults that only seeds with fast failover have. */
final class FastFaults {
  private final World world;
  private final Dice dice;

  /** A primary whose WAL is to arrive just after a standby was told to detach. */
  private @Nullable Machine returning;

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
      case NETWORK_OUTAGE -> {
        world.store.fail(forMs);
        for (Machine each : world.machines) {
          world.faults.strike(
              Fault.ISOLATION, each, forMs + (each == machine ? Math.min(1000, forMs / 2) : 0));
        }
      }
      case UNHEARD -> silence(forMs + 3000);
      case CLOCK_WRONG -> spoilClock(machine, dice.pick(List.of(0.01, 0.2, 3.0, 6.0)));
      case FAST_CHANGED -> changeFailover(machine, forMs);
      case TOLERANCE_CHANGED -> changeTolerance(forMs);
      default -> {}
    }
  }

  private void changeTolerance(long forMs) {
    for (Machine machine : world.machines) {
      if (dice.chance(0.7)) {
        world.operator.configureTolerance(
            machine, dice.pick(List.of(Plan.UNSET, 300L, 1000L, world.plan.ttlMs() / 2)));
      }
    }
    world.after(
        0,
        1000,
        () -> {
          if (world.faults.isActive() && dice.chance(0.4)) {
            silence(forMs + 3000);
          }
        });
  }

  private void spoilClock(Machine machine, double rate) {
    world.saw(Seen.CLOCK_WRONG);
    world.clocksWereWrong = true;
    machine.setClockRate(rate);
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

  /**
   * Cuts standbys off from a primary that can't object. Other faults of the plan join in where they
   * do most harm.
   */
  private void silence(long forMs) {
    Machine primary = world.primary();
    if (primary == null || world.store.state().term() == 0) {
      return;
    }
    List<Fault> planned = world.plan.faults();
    world.faults.strike(
        dice.pick(List.of(Fault.STORE_CUT, Fault.AGENT_STOPPED, Fault.STORE_READ_ONLY)),
        primary,
        forMs);
    if (planned.contains(Fault.CLOCK_WRONG)) {
      spoilClock(primary, 0.01);
    } else if (planned.contains(Fault.GUARD_STOPPED)) {
      world.faults.strike(Fault.GUARD_STOPPED, primary, forMs);
    }
    boolean kills = planned.contains(Fault.POSTGRES_KILLED);
    returning = planned.contains(Fault.SLOW_SIGNALS) ? primary : null;
    Machine hearing = kills || returning == null ? dice.pick(world.machines) : primary;
    for (Machine standby : world.machines) {
      if (standby != hearing) {
        primary.dropTo(standby, forMs);
      }
      if (returning != null && dice.chance(0.4)) {
        standby.suffer(Trouble.SLOW_SIGNALS, forMs);
      }
    }
    if (kills && hearing != primary) {
      world.after(200, 1500, () -> loseWithWitness(primary, hearing));
    }
  }

  /** Only one standby has the last commits. It restarts, or else reports before the others. */
  private void loseWithWitness(Machine primary, Machine standby) {
    if (!world.faults.isActive()) {
      return;
    }
    long forMs = 2 * world.plan.ttlMs();
    world.faults.strike(Fault.POWER_LOST, primary, forMs);
    if (dice.chance(0.7)) {
      world.faults.strike(Fault.SLOW_REPLAY, standby, forMs);
      world.faults.strike(Fault.POSTGRES_KILLED, standby, 0);
    } else {
      for (Machine other : world.machines) {
        if (other != standby) {
          world.faults.strike(Fault.AGENT_PAUSED, other, 1500);
        }
      }
    }
  }

  /** Lets WAL through again, and holds the challenger up so that it acts on an old report. */
  void detaching(Machine standby) {
    Machine primary = returning;
    Machine challenger = world.machine(world.store.state().get(Key.SUSPECT).value());
    if (primary != null && challenger != null && challenger != standby) {
      returning = null;
      world.after(100, 200, () -> primary.deliverTo(standby));
      if (world.faults.isActive()) {
        standby.suffer(Trouble.SLOW_SIGNALS, dice.chance(0.5) ? 1000 : 0);
        world.faults.strike(Fault.AGENT_PAUSED, challenger, dice.between(300, 550));
      }
    }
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
