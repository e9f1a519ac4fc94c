package org.rale.pg.sim;

import java.util.List;
import org.rale.pg.rules.model.Policy;
import org.rale.sim.SimFailure;

/**
 * Demands that commits resume in time after one lasting fault, and that a healthy primary stays.
 */
final class SingleFaults {
  /** Commits have resumed once they have flowed for this long. */
  private static final long STEADY_MS = 500;

  /** From the moment that a standby has caught up until it may be promoted. */
  private static final long PROTECTION_MS = 3000;

  private static final long HOUR_MS = 3_600_000;

  private enum Victim {
    PRIMARY,
    STANDBY,
    ALL
  }

  /**
   * @param ms the longest time without commits; for all servers, how long the fault lasts
   */
  private record Case(Victim victim, Fault fault, long ms) {
    /** Returns how many times stall_timeout the manual allows for the response. */
    int stalls() {
      return fault == Fault.DISK_CRAWLS ? 4 : victim == Victim.PRIMARY ? 2 : 1;
    }
  }

  private static final List<Case> CASES =
      List.of(
          new Case(Victim.STANDBY, Fault.POWER_LOST, 3000),
          new Case(Victim.STANDBY, Fault.ISOLATION, 3000),
          new Case(Victim.STANDBY, Fault.DISK_HANGS, 3000),
          new Case(Victim.STANDBY, Fault.DISK_CRAWLS, 12_000),
          new Case(Victim.PRIMARY, Fault.DISK_HANGS, 10_000),
          new Case(Victim.PRIMARY, Fault.DISK_FULL, 10_000),
          new Case(Victim.PRIMARY, Fault.NETWORK_CUT, 10_000),
          new Case(Victim.PRIMARY, Fault.DISK_CRAWLS, 20_000),
          new Case(Victim.ALL, Fault.DISK_CRAWLS, 12_000),
          new Case(Victim.ALL, Fault.DISK_FULL, 6000),
          new Case(Victim.ALL, Fault.NETWORK_OUTAGE, 2000));

  private final World world;

  SingleFaults(World world) {
    this.world = world;
  }

  void judge(Machine primary) {
    Case tried = world.dice.pick(CASES);
    world.trace("trial", "of", tried);
    world.clientsAreBusy = true;
    // A disk counts as strained for a while after an earlier fault.
    world.await(3000, () -> false);
    Postgres before = primary.postgres;
    // A stall counts after stall_timeout, which is at least the tolerance, or after a multiple of
    // it.
    long stallsMs = Math.max(0, DataAtRisk.toleranceMs(world) - Plan.STALL_TIMEOUT_MS);
    long limitMs = tried.ms() + tried.stalls() * stallsMs;
    // Neither commits nor their protection may wait for a checkpoint.
    boolean checkpointing =
        world.dice.chance(0.5) && world.machines.stream().allMatch(machine -> machine.syncObeyed);
    if (checkpointing) {
      world.machines.forEach(machine -> machine.suffer(Trouble.CHECKPOINTER_BUSY, HOUR_MS));
    }
    if (tried.victim() == Victim.ALL) {
      for (Machine machine :
          tried.fault() == Fault.NETWORK_OUTAGE ? List.of(primary) : world.machines) {
        world.faults.strike(tried.fault(), machine, tried.ms());
      }
      world.await(tried.ms(), () -> false);
      limitMs = 4000;
    } else {
      int offset = tried.victim() == Victim.PRIMARY ? 0 : 1;
      world.faults.strike(
          tried.fault(),
          world.machines.get((primary.index + offset) % world.machines.size()),
          limitMs + 1000);
    }
    boolean mustWait =
        primary.policy.mode() == Policy.Mode.STRICT
            && tried.victim() != Victim.ALL
            && world.machines.size() == 2;
    if (!commitsResume(world, limitMs) && !mustWait) {
      throw new SimFailure("commits do not resume in time after " + tried);
    }
    if (tried.victim() != Victim.PRIMARY
        && (world.primary() != primary || primary.postgres != before)) {
      throw new SimFailure("a healthy primary is replaced after " + tried);
    }
    if (tried.victim() == Victim.STANDBY
        && tried.fault() != Fault.DISK_CRAWLS
        && world.machines.size() == 2
        && !world.plan.translatesPorts()
        && !world.plan.faults().contains(Fault.IMPOSTOR)) {
      requireProtectionReturns(primary);
    }
    world.saw(Seen.TRIAL_SINGLE_FAULT);
    world.clientsAreBusy = false;
    world.machines.forEach(Machine::heal);
  }

  private void requireProtectionReturns(Machine primary) {
    Machine standby = world.machines.get(1 - primary.index);
    standby.heal();
    boolean caughtUp =
        world.await(
            120_000,
            () ->
                standby.postgres != null
                    && standby.postgres.recovery.streamsFrom(primary)
                    && primary.disk.log.end() - standby.postgres.recovery.replayed < Log.SEGMENT);
    if (!caughtUp
        || !world.await(PROTECTION_MS, () -> world.store.state().quorum().contains(standby.name))) {
      throw new SimFailure("protection does not return in time");
    }
  }

  static boolean commitsResume(World world, long limitMs) {
    long end = world.now() + limitMs;
    long stalledAt = world.now();
    while (world.now() - stalledAt < STEADY_MS) {
      world.tick();
      Machine primary = world.primary();
      if (primary == null
          || !primary.isConnected()
          || world.now() - primary.postgres.lastAcknowledgedAt > STEADY_MS / 2) {
        stalledAt = world.now();
      }
      if (stalledAt > end) {
        return false;
      }
    }
    return true;
  }
}
