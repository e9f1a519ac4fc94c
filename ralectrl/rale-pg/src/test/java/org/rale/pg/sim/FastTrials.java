package org.rale.pg.sim;

import java.util.List;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.sim.Dice;
import org.rale.sim.SimFailure;

/** Demands that fast failover comes into effect, raises no false alarm, and is fast. */
final class FastTrials {
  /** From the loss of the primary's machine to the first commit on its successor. */
  private static final long FAILOVER_MS = 2_000;

  /** A standby that has seen the primary pause waits up to this much longer. */
  private static final long PATIENCE_MS = 2_700;

  private static final long LONGEST_COMMIT_MS = 500;

  private static final List<Fault> NO_REASONS =
      List.of(
          Fault.AGENT_PAUSED,
          Fault.AGENT_RESTARTED,
          Fault.STORE_PAUSED,
          Fault.STORE_OUTAGE,
          Fault.SLOW_DISK);

  private final World world;
  private final Dice dice;

  FastTrials(World world) {
    this.world = world;
    dice = world.dice;
  }

  /** Returns whether the settings of all servers ask for fast failover. */
  boolean isWanted() {
    for (Machine machine : world.machines) {
      if (!machine.configured.fast()) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns whether the right standbys are in the quorum, grant the lease, and are asked for it.
   */
  boolean isInEffect(Machine primary) {
    ClusterState state = world.store.state();
    List<Machine> wanted = world.standbysToAwait(primary);
    int standbys = wanted.size();
    if (state.term() != state.get(Key.PRIMARY).revision()
        || state.has(Key.SUSPECT)
        || state.has(Key.LEASE_EXTENSION) != (DataAtRisk.extraMs(world) > 0)
        || state.quorum().standbys().size() != standbys
        || state.quorum().required() != (standbys + 1) / 2) {
      return false;
    }
    for (Machine machine : world.machines) {
      Grantor grantor = machine.postgres.grantor;
      if (wanted.contains(machine)
          && (grantor.term() != state.term()
              || grantor.callSilentMs() < 0
              || !primary.postgres.syncCommit.counts(machine.name))) {
        return false;
      }
    }
    return true;
  }

  /** Tries one fault that must not disturb the primary of a calm cluster. */
  void disturb(Machine primary, long choice) {
    Machine standby =
        dice.pick(world.machines.stream().filter(machine -> machine != primary).toList());
    long beyondTtl = world.plan.ttlMs() + 1500;
    if (choice == 0) {
      endure(primary, Fault.STORE_OUTAGE, primary, beyondTtl);
      world.saw(Seen.TRIAL_LONG_OUTAGE);
    } else if (choice == 1 && world.machines.size() > 2) {
      endure(primary, dice.pick(List.of(Fault.POWER_LOST, Fault.ISOLATION)), standby, beyondTtl);
      world.saw(Seen.TRIAL_STANDBY_LOST);
    } else {
      long forMs = dice.between(100, Fault.LONGEST_PAUSE_MS);
      endure(primary, dice.pick(NO_REASONS), dice.chance(0.6) ? primary : standby, forMs);
      world.saw(Seen.TRIAL_FALSE_ALARM);
    }
  }

  /** Pauses the primary's machine for nearly as long as its data at risk must be waited for. */
  void pause(Machine primary) {
    Postgres postgres = primary.postgres;
    long token = world.store.state().get(Key.PRIMARY).revision();
    long forMs = DataAtRisk.toleranceMs(world) * dice.between(50, 90) / 100;
    world.trace("trial", "of a pause of", forMs);
    world.faults.strike(Fault.SUSPENDED, primary, forMs);
    if (world.await(
        forMs + world.plan.ttlMs(),
        () ->
            primary.postgres != postgres
                || world.store.state().get(Key.PRIMARY).revision() != token)) {
      throw new SimFailure("a pause of " + forMs + " ms empties unlogged tables");
    }
    world.saw(Seen.TRIAL_PAUSE);
  }

  private void endure(Machine primary, Fault fault, Machine victim, long forMs) {
    Postgres postgres = primary.postgres;
    long token = world.store.state().get(Key.PRIMARY).revision();
    world.clientsAreBusy = true;
    world.faults.strike(fault, victim, forMs);
    long began = world.now();
    while (world.now() < began + forMs + 1500) {
      world.tick();
      long waitedMs = world.now() - Math.max(began, postgres.lastAcknowledgedAt);
      String harm = "";
      if (primary.postgres != postgres
          || world.store.state().get(Key.PRIMARY).revision() != token) {
        harm = "causes a failover";
      } else if (postgres.frozen) {
        harm = "freezes the primary";
      } else if (fault != Fault.SLOW_DISK && waitedMs > LONGEST_COMMIT_MS) {
        harm = "stops writes";
      }
      if (!harm.isEmpty()) {
        throw new SimFailure(fault + " on " + victim + " " + harm);
      }
    }
    world.clientsAreBusy = false;
  }

  /**
   * Returns how long a failover may take. In half of the runs the standbys first get new agents,
   * which know of no earlier pause of the primary.
   */
  long prepareFailover(Machine primary) {
    long limitMs = FAILOVER_MS + DataAtRisk.failoverDelayMs(world);
    if (dice.chance(0.5)) {
      return limitMs + PATIENCE_MS;
    }
    for (Machine machine : world.machines) {
      if (machine != primary) {
        machine.endAgent(dice.between(1, 100));
      }
    }
    world.await(1000, () -> false);
    world.saw(Seen.TRIAL_FAST_FAILOVER);
    return limitMs;
  }
}
