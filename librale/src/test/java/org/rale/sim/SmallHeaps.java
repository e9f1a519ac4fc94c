package org.rale.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.rale.bytes.Bytes;
import org.rale.dstore.HeapCost;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.replica.HeapLimits;
import org.rale.replica.ReplicaMetrics;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * At the end of some runs, the members are restarted with heaps of different sizes. Clients then
 * write short keys while leaders change, often with the smallest voter down. The table must fill up
 * to that voter's limit and no further, and the voter must catch up afterwards (S-16).
 */
final class SmallHeaps {
  private static final long SALT = 0x6865_6170_73L;
  private static final long STEP_MICROS = 10_000;
  private static final long TIMEOUT_MICROS = 60_000_000;
  private static final int WRITERS = 6;
  private static final int KEYS_PER_WRITE = 4;
  private static final long WRITE_BYTES = KEYS_PER_WRITE * HeapCost.ofRow(12, 0, false);

  /** Just fits into the smallest reserve. */
  private static final int AGENT_BYTES = 470;

  private final World world;
  private final Dice dice;
  private long capacity;

  /** The capacity without the reserve. */
  private long limit;

  private int keys;
  private int underWay;
  private boolean refused;
  private boolean reserveUsed;

  SmallHeaps(long seed, World world) {
    this.world = world;
    this.dice = new Dice(seed ^ SALT);
  }

  /** Returns whether this run has small heaps. */
  boolean judge() {
    if (!dice.chance(0.15) || world.plan.maxSizeBytes() != 0 || !world.isComplete(3)) {
      return false;
    }
    world.saw(CoveragePoint.SMALL_HEAPS);
    world.network.mend();
    List<Machine> machines = world.members().stream().map(process -> process.machine).toList();
    Machine smallest = dice.pick(machines);
    capacity = 2 * metrics(world.members().get(0)).memoryBytes() + dice.between(10_000, 60_000);
    limit = capacity - capacity / 16;
    for (Machine machine : machines) {
      long table = machine == smallest ? capacity : capacity * dice.between(2, 5);
      machine.limitHeap(new HeapLimits(8 * table, table, table / 16, 4 * table + (64 << 10)));
      machine.crash(false);
      machine.startIn(0);
      await(
          "the restart of node " + machine.id,
          () -> machine.isUp() && world.isComplete(machines.size()));
    }
    await(
        "one limit at all nodes",
        () ->
            world.members().stream()
                .allMatch(process -> metrics(process).memoryLimitBytes() == limit));
    if (dice.chance(0.5)) {
      smallest.crash(dice.chance(0.5));
    }
    await("a full store", this::writeUntilFull);
    await("a write with the reserve (S-29)", this::writeWithReserve);
    smallest.startIn(0);
    await(
        "equal tables",
        () ->
            smallest.isUp()
                && world.members().stream()
                        .map(process -> process.replica().stateHash())
                        .distinct()
                        .count()
                    == 1);
    return true;
  }

  /** Keeps the writers busy. Returns whether a write was refused that really does not fit. */
  private boolean writeUntilFull() {
    NodeProcess leader = world.leader();
    if (leader != null && refused && metrics(leader).memoryBytes() + WRITE_BYTES > limit) {
      return true;
    }
    if (leader != null && dice.chance(0.02)) {
      if (dice.chance(0.5)) {
        leader.submit(new Request.Transfer(0), 1_000, response -> {});
      } else {
        leader.machine.pause(dice.between(200_000, 600_000));
      }
    }
    for (int free = WRITERS - underWay; free > 0; free--) {
      write(dice.pick(world.members()));
    }
    return false;
  }

  private boolean writeWithReserve() {
    if (!reserveUsed) {
      StoreCommand put =
          new StoreCommand.Put(Origin.NONE, Bytes.utf8("agent"), Bytes.wrap(new byte[AGENT_BYTES]));
      dice.pick(world.members())
          .submit(
              new Request.Change(put, /* reserved= */ true),
              1_000,
              response -> reserveUsed |= response instanceof Response.Stored);
    }
    return reserveUsed;
  }

  private void write(NodeProcess process) {
    List<TxnOp> puts = new ArrayList<>();
    for (int i = 0; i < KEYS_PER_WRITE; i++) {
      puts.add(new TxnOp.Put(Bytes.utf8("heap/" + (1_000_000 + keys++)), Bytes.EMPTY, 0));
    }
    underWay++;
    process.submit(
        new Request.Change(new StoreCommand.Txn(Origin.NONE, List.of(), puts, List.of())),
        1_000,
        response -> {
          underWay--;
          refused |=
              response instanceof Response.Failed failed && failed.code() == ErrorCode.STORE_FULL;
        });
  }

  private void await(String what, BooleanSupplier done) {
    long until = world.schedule.now() + TIMEOUT_MICROS;
    do {
      if (world.schedule.now() > until) {
        throw new SimFailure("with small heaps, there is still missing: " + what);
      }
      world.schedule.runUntil(world.schedule.now() + STEP_MICROS);
      world.members().forEach(this::requireWithinLimit);
    } while (!done.getAsBoolean());
  }

  /** Refused writes add no keys, but sessions may grow, by a quarter of the capacity at most. */
  private void requireWithinLimit(NodeProcess process) {
    ReplicaMetrics metrics = metrics(process);
    if (metrics.memoryLimitBytes() == limit && metrics.memoryBytes() > capacity + capacity / 4) {
      throw new SimFailure(
          "the table of node "
              + process.id()
              + " takes "
              + metrics.memoryBytes()
              + " bytes, and the smallest voter has room for "
              + capacity);
    }
  }

  private static ReplicaMetrics metrics(NodeProcess process) {
    return process.replica().metrics();
  }
}
