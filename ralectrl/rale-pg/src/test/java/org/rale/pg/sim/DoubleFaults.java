package org.rale.pg.sim;

import java.util.List;
import org.rale.sim.SimFailure;

/**
 * Demands that commits resume in mode on, if the standbys fail while the primary's agent can hardly
 * see its own server. Both faults last, and the store stays reachable.
 */
final class DoubleFaults {
  private static final long HOUR_MS = 3_600_000;

  /** The steps of going on alone take several polls, and most of those may fail. */
  private static final long SLACK_MS = 25_000;

  private static final List<List<Fault>> OF_PRIMARY =
      List.of(
          List.of(Fault.SESSIONS_REFUSED),
          List.of(Fault.SESSIONS_REFUSED, Fault.SESSIONS_ENDED),
          List.of(Fault.SESSIONS_REFUSED, Fault.POLLS_TIME_OUT),
          List.of(Fault.SESSIONS_REFUSED, Fault.PAUSE),
          List.of(Fault.SESSIONS_ENDED),
          List.of(Fault.POLLS_TIME_OUT),
          List.of(Fault.POLLS_SLOW));

  private static final List<Fault> OF_STANDBYS =
      List.of(
          Fault.RECEIVER_HANGS,
          Fault.SENDER_HANGS,
          Fault.NETWORK_CUT,
          Fault.DISK_HANGS,
          Fault.POWER_LOST);

  private DoubleFaults() {}

  static void judge(World world, Machine primary) {
    List<Fault> own = world.dice.pick(OF_PRIMARY);
    Fault theirs = world.dice.pick(OF_STANDBYS);
    if (primary.isOnShortLease() && own.contains(Fault.SESSIONS_ENDED)) {
      // For a minute after a real crash, fast failover rightly takes this fault for another.
      world.await(62_000, () -> false);
    }
    world.trace("trial", "of " + own + " with", theirs);
    world.clientsAreBusy = true;
    Postgres before = primary.postgres;
    own.forEach(fault -> world.faults.strike(fault, primary, HOUR_MS));
    world.await(world.dice.between(0, 3000), () -> false);
    world.machines.stream()
        .filter(machine -> machine != primary)
        .forEach(standby -> world.faults.strike(theirs, standby, HOUR_MS));
    // Without a quorum, the standbys are tried one after the other.
    long limitMs = (world.machines.size() - 1) * (world.plan.ttlMs() + SLACK_MS);
    if (!SingleFaults.commitsResume(world, limitMs)) {
      throw new SimFailure("commits do not resume in time after " + own + " with " + theirs);
    }
    if (primary.postgres != before) {
      throw new SimFailure("a working primary is stopped after " + own + " with " + theirs);
    }
    world.saw(Seen.TRIAL_DOUBLE_FAULT);
    world.clientsAreBusy = false;
    world.operator.resume();
    world.machines.forEach(Machine::heal);
  }
}
