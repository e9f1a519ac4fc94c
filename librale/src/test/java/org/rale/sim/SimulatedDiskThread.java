package org.rale.sim;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.rale.clusterdb.ClusterDb;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.Lack;
import org.rale.clusterdb.VirtualStorage;
import org.rale.loop.DiskWork;
import org.rale.replica.ReplicaInput;

/**
 * The disk thread in virtual time. A write takes effect at either the start or the end of its
 * delay, so a crash in between leaves it durable but unreported, or not written at all.
 */
final class SimulatedDiskThread {
  /** The delay between attempts to write to a full disk. */
  private static final long FULL_PAUSE_MICROS = 50_000;

  private final NodeProcess process;
  private final World world;
  private final Dice dice;
  private final ClusterDb db;
  private final DiskWork work;
  private final ArrayDeque<DiskTask> tasks = new ArrayDeque<>();
  private List<ReplicaInput> done = new ArrayList<>();
  private List<DiskTask> together = List.of();
  private boolean busy;
  private boolean broken;
  private boolean moved;

  /** Whether the thread is waiting for disk space. */
  private boolean waits;

  /** No task completes before this virtual time. */
  private long stuckUntil;

  /** Where the last whole batch of the file begins; 0 where that is not known. */
  private long startOfLastBatch;

  SimulatedDiskThread(NodeProcess process, World world, ClusterDb db, Dice dice) {
    this.process = process;
    this.world = world;
    this.dice = dice;
    this.db = db;
    this.work =
        new DiskWork(
            db,
            new DiskWork.Reports() {
              @Override
              public void done(long sequence) {
                done.add(new ReplicaInput.DiskDone(sequence));
              }

              @Override
              public void givenUp(long sequence, Lack lack, String why) {
                done.add(new ReplicaInput.NoRoom(sequence, lack, why));
              }

              @Override
              public void full(Lack lack, String why) {
                done.add(new ReplicaInput.DiskFull(lack, why));
              }
            });
  }

  void order(DiskTask task) {
    tasks.add(task);
    begin();
  }

  /** Stalls current and new tasks for the given time. */
  void stick(long micros) {
    stuckUntil = world.schedule.now() + micros;
  }

  /** Whether a write is pending while the disk is stuck or full. */
  boolean hangs() {
    return busy
        && (waits || world.schedule.now() < stuckUntil)
        && Stream.concat(together.stream(), tasks.stream())
            .anyMatch(task -> !(task instanceof DiskTask.Compact));
  }

  /** Corruption before this offset is certain to be detected at startup; 0 if unknown. */
  long startOfLastBatch() {
    return startOfLastBatch;
  }

  private void begin() {
    if (busy || broken || process.isDead() || (tasks.isEmpty() && !work.compacting())) {
      return;
    }
    busy = true;
    together = DiskWork.take(tasks);
    moved = dice.chance(0.5);
    if (moved) {
      move();
    }
    long slow = process.machine.slowSyncMicros();
    if (slow > 0) {
      world.saw(CoveragePoint.SLOW_SYNC);
      stuckUntil = Math.max(stuckUntil, world.schedule.now() + slow);
    }
    world.schedule.after(slow + dice.latency(world.plan.diskMicros()), this::finish);
  }

  private void finish() {
    if (broken || process.isDead()) {
      return;
    }
    if (world.schedule.now() < stuckUntil) {
      world.schedule.after(stuckUntil - world.schedule.now(), this::finish);
      return;
    }
    if (!moved) {
      move();
      if (broken) {
        return;
      }
    }
    tell();
    if (waits) {
      moved = false;
      world.schedule.after(FULL_PAUSE_MICROS, this::finish);
      return;
    }
    busy = false;
    begin();
  }

  private void tell() {
    List<ReplicaInput> told = done;
    done = new ArrayList<>();
    for (ReplicaInput report : told) {
      if (report instanceof ReplicaInput.DiskDone task) {
        process.expectedLog().done(task.sequence());
      } else if (report instanceof ReplicaInput.NoRoom task) {
        world.saw(CoveragePoint.NO_ROOM);
        process.expectedLog().givenUp(task.sequence());
      } else if (report instanceof ReplicaInput.DiskFull) {
        world.saw(CoveragePoint.DISK_FULL);
      }
      process.deliver(report);
    }
  }

  private void move() {
    boolean compacting = work.compacting();
    boolean writes = !together.isEmpty() && together.get(0) instanceof DiskTask.Write;
    long before = db.bytes();
    try {
      waits = !work.perform(together);
    } catch (IOException | ClusterDbException e) {
      failed(e);
      return;
    }
    if (!writes || compacting != work.compacting()) {
      startOfLastBatch = 0;
    } else if (db.bytes() > before) {
      startOfLastBatch = before;
    }
  }

  private void failed(Exception e) {
    if (e instanceof ClusterDbException && !process.machine.isBroken()) {
      throw new SimFailure("node " + process.id() + " finds damage where there is none", e);
    }
    broken = true;
    world.saw(CoveragePoint.DISK_ERROR);
    // The disk thread fails asynchronously, and the process halts before its next turn.
    world.schedule.after(0, () -> process.machine.halt(process, e));
  }

  /** Cuts the power at the n-th storage call of the current task. */
  void crashWithin(VirtualStorage storage, int call) {
    if (busy && !moved && !broken) {
      storage.losePowerAt(call);
      try {
        work.perform(together);
      } catch (VirtualStorage.PowerLoss e) {
        world.saw(CoveragePoint.POWER_LOSS_IN_TASK);
        world.trace.add("node", process.id(), "loses power within a disk task, at call", call);
      } catch (IOException | ClusterDbException e) {
        world.trace.add("node", process.id(), "loses power, and its disk failed:", e.getMessage());
      }
    }
  }
}
