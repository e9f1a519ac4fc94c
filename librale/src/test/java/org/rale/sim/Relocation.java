package org.rale.sim;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.request.Request;
import org.rale.wire.CompletedMove;

/**
 * During the faults of some runs, machines restart at other addresses: one at a time or all at
 * once, and often at an address that another one has had. When the cluster has recovered, all of
 * them return to their first addresses at the same moment. {@link RecordedAddresses} judges the
 * entries that follow.
 */
final class Relocation {
  /** Known bugs are found with lower seeds, whose runs stay as they are. */
  private static final long FIRST_SEED = 1_000;

  private static final long SALT = 0x7265_6c6f_6361_74L;
  private static final int MOVE_MS = 1_000;

  private final World world;
  private final Dice dice;
  private final boolean happens;

  /** When each node was last sent MOVE commands. */
  private final Map<Integer, Long> toldAt = new HashMap<>();

  /** Where each node has completed its latest move, as far as it has been seen. */
  private final Map<Integer, Location> completedAt = new HashMap<>();

  private boolean ending;
  private boolean over;

  Relocation(long seed, World world) {
    this.world = world;
    this.dice = new Dice(seed ^ SALT);
    this.happens = seed >= FIRST_SEED && dice.chance(0.25);
  }

  void begin() {
    if (happens) {
      world.network.reportLocations();
      world.schedule.after(dice.between(1_000_000, 4_000_000), this::strike);
      introduce();
    }
  }

  /** The faults are over. */
  void end() {
    ending = true;
  }

  private void strike() {
    if (ending) {
      return;
    }
    if (!world.judges.applied.membership().isEmpty() && world.operator().foundersKnow()) {
      List<Machine> moved = dice.chance(0.25) ? world.machines : List.of(dice.pick(world.machines));
      noteCompletedMoves();
      moved.forEach(machine -> machine.crash(dice.chance(0.3)));
      moved.forEach(machine -> machine.moveTo(freeLocation(machine)));
      restart(moved);
    }
    world.schedule.after(dice.between(200_000, 4_000_000), this::strike);
  }

  private Location freeLocation(Machine moved) {
    while (true) {
      Location location = new Location("10.0.0." + (1 + dice.below(9)), 7400, 7401);
      if (world.machines.stream().noneMatch(machine -> machine.location().equals(location))
          && !looksLikeACopy(moved, location)) {
        return location;
      }
    }
  }

  private void noteCompletedMoves() {
    for (NodeProcess process : world.inCluster()) {
      for (CompletedMove move : process.clusterView().moves()) {
        if (move.nodeId() == process.id()) {
          completedAt.put(move.nodeId(), move.to());
        }
      }
    }
  }

  /**
   * Whether the node would return from a move that is recorded, but that it has not applied.
   * reference/GUARANTEES.md documents this limit.
   */
  private boolean looksLikeACopy(Machine moved, Location to) {
    return to.equals(completedAt.get(moved.id))
        && world.judges.applied.membership().members().stream()
            .anyMatch(member -> member.id() == moved.id && !member.location().equals(to));
  }

  private void restart(List<Machine> moved) {
    world.saw(moved.size() > 1 ? CoveragePoint.ALL_MOVED : CoveragePoint.MOVED);
    boolean listsAreEdited = dice.chance(0.5);
    for (Machine machine : moved) {
      if (listsAreEdited) {
        machine.listPresentLocations();
      }
      machine.startIn(dice.latency(300_000));
    }
  }

  /** Sends MOVE whenever two nodes can't find each other, and occasionally when they can. */
  private void introduce() {
    if (over) {
      return;
    }
    noteCompletedMoves();
    for (NodeProcess process : world.inCluster()) {
      if (!process.machine.isPaused()
          && world.schedule.now() >= toldAt.getOrDefault(process.id(), 0L)) {
        process.clusterView().membership().members().stream()
            .filter(member -> isLost(process, member) || (!ending && dice.chance(0.01)))
            .forEach(member -> tell(process, world.machine(member.id())));
      }
    }
    world.schedule.after(200_000, this::introduce);
  }

  private boolean isLost(NodeProcess process, Member member) {
    NodeProcess other = world.machine(member.id()).process();
    return other != null
        && other != process
        && process.locationOf(other.machine) == null
        && !world.network.carries(process.id(), other.id());
  }

  private void tell(NodeProcess process, Machine moved) {
    Location at = moved.location();
    toldAt.put(process.id(), world.schedule.now() + MOVE_MS * 1_000L);
    process.submit(
        new Request.Move(moved.id, at.host(), at.ralePort(), at.dstorePort()),
        MOVE_MS,
        response -> {});
  }

  /** Returns whether machines move in this run. If so, all of them now return. */
  boolean returnAll() {
    if (happens) {
      world.machines.forEach(machine -> machine.crash(false));
      world.machines.forEach(machine -> machine.moveTo(Machine.member(machine.id).location()));
      restart(world.machines);
    }
    return happens;
  }

  /** Describes an address that is not recorded yet; null if there is none. */
  @Nullable String missing() {
    if (!happens) {
      return null;
    }
    return world.judges.applied.membership().members().stream()
        .filter(member -> !member.location().equals(world.machine(member.id()).location()))
        .map(member -> "the new address of " + member)
        .findFirst()
        .orElse(null);
  }

  /** The administrator sends no more commands. */
  void finish() {
    over = true;
  }
}
