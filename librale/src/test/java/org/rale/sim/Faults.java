package org.rale.sim;

import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.VirtualStorage;

/** Schedules all faults until {@link #end}, and injects those of machines and disks. */
final class Faults {
  private static final long ELECTION_MICROS = Plan.ELECTION_TICKS_MAX * Plan.TICK_MS * 1_000L;

  private final World world;
  private final Operator operator;
  private final Dice dice;
  private final NetworkFaults ways;
  private boolean ending;

  Faults(World world, Operator operator) {
    this.world = world;
    this.operator = operator;
    this.dice = world.dice.split();
    this.ways = new NetworkFaults(world, dice.split());
  }

  void begin() {
    world.schedule.after(dice.between(1, 2 * world.plan.faultMicros()), this::strike);
  }

  /** Ends all faults. */
  void end() {
    ending = true;
    world.network.becomeReliable();
    for (Machine machine : world.machines) {
      machine.storage().heal();
      machine.slowSyncs(0);
      machine.resume();
      machine.start();
    }
  }

  private void strike() {
    if (ending) {
      return;
    }
    Fault fault = world.plan.faults().next(dice);
    if (fault != null) {
      strike(fault, dice.pick(world.machines));
      if (dice.chance(0.35)) {
        world.network.mend();
      }
      begin();
    }
  }

  private void strike(Fault fault, Machine machine) {
    switch (fault) {
      case KILL -> crash(machine, false);
      case POWER_LOSS -> crash(machine, true);
      case ROOM_POWER_LOSS -> world.machines.forEach(each -> crash(each, true));
      case CRASH_IN_RECOVERY -> {
        machine.crash(dice.chance(0.5));
        machine.losePowerInNextStart(1 + dice.below(20));
        machine.startIn(dice.latency(300_000));
      }
      case STOP -> machine.pause(dice.between(50_000, 3_000_000));
      case HICCUP -> machine.pause(dice.between(1_000, 150_000));
      case LEADER -> hit(world.leader());
      case STUCK_SYNC -> stick(machine);
      case SLOW_DISKS -> slowDown();
      case DISK_ERROR -> machine.storage().failAt(1 + dice.below(12));
      case DISK_FULL -> fill(machine);
      case ROT -> rot(machine);
      case ISOLATE, HALVE, CUT, CUT_DATAGRAMS, CUT_LINKS, RESET, FLAP -> ways.strike(fault);
    }
  }

  private void crash(Machine machine, boolean power) {
    machine.crash(power);
    machine.startIn(dice.latency(600_000));
  }

  private void hit(@Nullable NodeProcess leader) {
    if (leader == null) {
      return;
    }
    switch (dice.below(4)) {
      case 0 -> crash(leader.machine, dice.chance(0.5));
      case 1 -> ways.isolate(leader.id());
      case 2 -> stick(leader.machine);
      default -> leader.machine.pause(dice.between(50_000, 1_500_000));
    }
  }

  private void stick(Machine machine) {
    NodeProcess process = machine.process();
    if (process != null) {
      long micros = dice.between(ELECTION_MICROS, 8 * ELECTION_MICROS);
      world.saw(CoveragePoint.STUCK_SYNC);
      world.trace.add("node", machine.id, "has a disk that hangs for", micros, "us");
      process.disk().stick(micros);
    }
  }

  private void slowDown() {
    long micros = dice.between(100_000, dice.chance(0.3) ? 3_000_000 : 600_000);
    world.machines.forEach(machine -> machine.slowSyncs(micros));
    world.schedule.after(
        dice.between(200_000, 3_000_000),
        () -> world.machines.forEach(machine -> machine.slowSyncs(0)));
  }

  private void fill(Machine machine) {
    world.trace.add("node", machine.id, "has a full disk");
    // Free this same disk later, although the machine may have another by then.
    VirtualStorage disk = machine.storage();
    int room = dice.below(2_000);
    disk.limitTo(disk.usedBytes() + room);
    // A new file may fail at its first write, or already when it is opened.
    disk.refuseOpens(room % 2 == 0);
    disk.copyOnWrite(room % 3 == 0);
    world.schedule.after(
        dice.between(200_000, 2_000_000),
        () -> {
          disk.limitTo(Long.MAX_VALUE);
          disk.copyOnWrite(false);
          disk.refuseOpens(false);
        });
  }

  /** Corrupts the file. The next start or compaction detects that, often soon. */
  private void rot(Machine machine) {
    if (operator.canLoseDiskOf(machine) && machine.rot() && dice.chance(0.7)) {
      crash(machine, dice.chance(0.5));
    }
  }
}
