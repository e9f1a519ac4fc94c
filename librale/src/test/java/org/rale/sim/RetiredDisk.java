package org.rale.sim;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Membership;

/**
 * Temporarily starts a replaced machine in place of its successor with the same id. It campaigns
 * with outdated state, and its messages cross with those for its successor. It must be neither
 * heard nor elected (S-06).
 */
final class RetiredDisk {
  private static final long LOOK_MICROS = 50_000;

  private final World world;
  private final Dice dice;

  /** The machine that is running on its retired disk. */
  private @Nullable Machine victim;

  RetiredDisk(World world, Dice dice) {
    this.world = world;
    this.dice = dice;
  }

  boolean isUnderWay() {
    return victim != null;
  }

  boolean runsOn(Machine machine) {
    return victim == machine;
  }

  void begin(Machine machine) {
    if (isUnderWay()
        || !machine.hasRetiredDisk()
        || !machine.isUp()
        || machine.isBroken()
        || world.judges.applied.membership().isEmpty()) {
      return;
    }
    world.saw(CoveragePoint.RETIRED);
    victim = machine;
    swap(machine);
    world.schedule.after(dice.between(200_000, 3_000_000), this::end);
  }

  /** Restores the successor, unless the retired disk has been added to the cluster meanwhile. */
  void end() {
    Machine now = victim;
    if (now == null) {
      return;
    }
    NodeProcess process = now.process();
    if (process == null && !now.isBroken()) {
      world.schedule.after(LOOK_MICROS, this::end);
      return;
    }
    victim = null;
    if (process == null || !isNamed(process)) {
      swap(now);
    }
  }

  private boolean isNamed(NodeProcess process) {
    long incarnation = process.replica().identity().incarnation();
    NodeProcess leader = world.leader();
    Membership applied = world.judges.applied.membership();
    Membership last = leader == null ? applied : leader.status().membership();
    return Stream.of(applied, last)
        .flatMap(members -> members.member(process.id()).stream())
        .anyMatch(member -> member.incarnation() == incarnation);
  }

  private void swap(Machine machine) {
    machine.crash(dice.chance(0.5));
    world.trace.add("node", machine.id, "gets its other disk");
    machine.swapDisks();
    machine.startIn(dice.between(0, 100_000));
  }
}
