package org.rale.sim;

import java.util.List;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Role;
import org.rale.request.Request;

/**
 * After the faults of some runs, all disks become slow or all processes pause now and then. Nothing
 * else is wrong. The cluster must keep its leader and renew a lease. Afterwards it must replace a
 * leader that dies, or whose disk alone is slow, and its timeouts must return.
 */
final class SlowMachines {
  private static final long SALT = 0x736c_6f77_6469_736bL;
  private static final long STEP_MICROS = 50_000;
  private static final long SLOW_MICROS = 12_000_000;
  private static final long RENEWAL_MICROS = 500_000;

  /**
   * Time for the network, and for the pauses of a client's node, the leader and a voter in a row.
   */
  private static final long RENEWAL_PATIENCE_MICROS = 2_500_000;

  /** A leader steps down, and the voter of the lowest priority is elected at its third attempt. */
  private static final long FAILOVER_MICROS = 4_500_000;

  /** An election with a split vote takes this many syncs, one after the other. */
  private static final int ELECTION_SYNCS = 12;

  /** For how long a process that has started ignores its own pauses, by the slowest clock. */
  private static final long START_MICROS = 2_100_000;

  /** For how long nodes remember pauses, by the slowest clock. */
  private static final long MEMORY_MICROS = 31_500_000;

  private final World world;
  private final Dice dice;
  private boolean over;

  SlowMachines(long seed, World world) {
    this.world = world;
    this.dice = new Dice(seed ^ SALT);
  }

  /** Returns whether this run had slow machines. It leaves the cluster in no particular state. */
  boolean judge() {
    if (!dice.chance(0.15) || !world.isComplete(3)) {
      return false;
    }
    SingleLeaseClient leaseClient = SingleLeaseClient.grant(world, dice, 10_000);
    if (leaseClient == null) {
      return false;
    }
    world.saw(CoveragePoint.SLOW_MACHINES);
    leaseClient.keepAlive(RENEWAL_MICROS);
    write();
    switch (dice.below(5)) {
      case 0, 1 -> slowDisks(leaseClient);
      case 2, 3 -> pauses(leaseClient);
      default -> slowLeader();
    }
    leaseClient.abandon();
    over = true;
    return true;
  }

  private void write() {
    if (!over) {
      StoreCommand put = new StoreCommand.Put(Origin.NONE, Bytes.utf8("k0"), Bytes.EMPTY);
      dice.pick(world.members()).submit(new Request.Change(put), 10_000, response -> {});
      world.schedule.after(dice.between(100_000, 1_000_000), this::write);
    }
  }

  private void slowDisks(SingleLeaseClient leaseClient) {
    long micros = dice.between(300_000, 3_000_000);
    world.machines.forEach(machine -> machine.slowSyncs(micros));
    requireStability(leaseClient, "every sync takes " + micros / 1000 + " ms");
    NodeProcess leader = world.leader();
    if (leader != null) {
      leader.machine.crash(false);
      requireOtherLeader(leader, FAILOVER_MICROS + ELECTION_SYNCS * micros);
    }
  }

  private void slowLeader() {
    NodeProcess leader = world.leader();
    // A full store refuses the writes, so that its disk has nothing to do.
    if (leader != null && world.plan.diskMicros() < 20_000 && world.plan.maxSizeBytes() == 0) {
      leader.machine.slowSyncs(dice.between(2_000_000, 3_000_000));
      requireOtherLeader(leader, 1_000_000 + FAILOVER_MICROS);
    }
  }

  private void pauses(SingleLeaseClient leaseClient) {
    long micros = dice.between(250_000, 450_000);
    List<Machine> machines = world.members().stream().map(process -> process.machine).toList();
    run(START_MICROS);
    // The first pause is indistinguishable from a crash.
    dice.pick(machines).pause(micros);
    run(FAILOVER_MICROS);
    long until = world.schedule.now() + SLOW_MICROS;
    machines.forEach(machine -> pauseLater(machine, micros, until));
    requireStability(leaseClient, "processes pause for " + micros / 1000 + " ms");
    leaseClient.abandon();
    over = true;
    if (dice.chance(0.3)) {
      world.schedule.runUntil(until + micros + MEMORY_MICROS);
      world.members().forEach(this::requireUsualTimeout);
    }
  }

  private void pauseLater(Machine machine, long micros, long until) {
    world.schedule.after(
        dice.between(1_500_000, 4_500_000),
        () -> {
          if (world.schedule.now() < until) {
            machine.pause(micros);
            pauseLater(machine, micros, until);
          }
        });
  }

  /** A hand-over to a node of higher priority may come at any time, and ends the judgement. */
  private void requireStability(SingleLeaseClient leaseClient, String what) {
    NodeProcess leader = world.leader();
    if (leader == null || world.members().stream().anyMatch(other -> isPreferred(other, leader))) {
      return;
    }
    long term = leader.status().term();
    long until = world.schedule.now() + SLOW_MICROS;
    while (world.schedule.now() < until) {
      run(STEP_MICROS);
      if (leader.status().role() != Role.LEADER || leader.status().term() != term) {
        throw new SimFailure(what + ", and node " + leader.id() + " loses its leadership");
      }
      if (world.schedule.now() - leaseClient.renewedAt()
          > RENEWAL_MICROS + RENEWAL_PATIENCE_MICROS) {
        throw new SimFailure(what + ", and lease " + leaseClient.lease() + " is not renewed");
      }
    }
  }

  private static boolean isPreferred(NodeProcess one, NodeProcess other) {
    return one.machine.priority() > other.machine.priority();
  }

  private void requireOtherLeader(NodeProcess former, long micros) {
    long until = world.schedule.now() + micros;
    for (NodeProcess leader = former; leader == null || leader == former; leader = world.leader()) {
      if (world.schedule.now() > until) {
        throw new SimFailure(
            "node " + former.id() + " has no successor after " + micros / 1000 + " ms");
      }
      run(STEP_MICROS);
    }
  }

  private void requireUsualTimeout(NodeProcess process) {
    long preferred = world.members().stream().filter(other -> isPreferred(other, process)).count();
    long most = Plan.ELECTION_TICKS_MAX + preferred * Plan.ELECTION_TICKS_MAX / 2;
    if (process.status().timeoutTicks() > most) {
      throw new SimFailure(
          "long after the last pause node "
              + process.id()
              + " waits "
              + process.status().timeoutTicks()
              + " ticks for its leader");
    }
  }

  private void run(long micros) {
    world.schedule.runUntil(world.schedule.now() + micros);
  }
}
