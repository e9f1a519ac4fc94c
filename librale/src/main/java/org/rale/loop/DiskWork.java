package org.rale.loop;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.Batch;
import org.rale.clusterdb.ClusterDb;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.Lack;
import org.rale.clusterdb.NoRoomException;
import org.rale.raft.Entry;
import org.rale.raft.HardState;

/**
 * Carries out disk tasks: decides which of them share a sync, and reports when they are done. It
 * has no thread of its own and is not thread-safe. {@link DiskThread} drives it in a real process,
 * and a virtual clock in the simulator.
 */
public final class DiskWork {
  /**
   * No more writes are merged into a batch that has reached this size. There is nothing to gain:
   * the sync of such a batch already takes twice as long as that of a short one. And during a
   * compaction, a longer batch makes the next step longer, for which later batches wait (see {@code
   * CompactionPace}).
   */
  static final long MERGED_BYTES = 512 << 10;

  private final ClusterDb db;
  private final Reports reports;

  /** The sequence number of the compaction in progress, 0 if there is none. */
  private long compaction;

  /** Receives the outcome of tasks, which are named by their sequence numbers. */
  public interface Reports {
    void done(long sequence);

    /** The system has no room for this compaction. The old file remains in use. */
    void givenUp(long sequence, Lack lack, String why);

    /** The system has no room for the current task. It will be tried again until there is room. */
    void full(Lack lack, String why);
  }

  public DiskWork(ClusterDb db, Reports reports) {
    this.db = db;
    this.reports = reports;
  }

  /**
   * Removes from the queue the tasks to carry out next: either consecutive writes, which share a
   * sync, or one task of another kind.
   */
  public static List<DiskTask> take(Queue<DiskTask> tasks) {
    List<DiskTask> taken = new ArrayList<>();
    long bytes = 0;
    while (!tasks.isEmpty()) {
      boolean write = tasks.peek() instanceof DiskTask.Write;
      if (!taken.isEmpty() && !write) {
        break;
      }
      DiskTask task = tasks.remove();
      taken.add(task);
      bytes += task instanceof DiskTask.Write one ? Entry.memoryBytes(one.batch().entries()) : 0;
      if (!write || bytes >= MERGED_BYTES) {
        break;
      }
    }
    return taken;
  }

  /** Returns whether a compaction is in progress, so that there is work even without a task. */
  public boolean compacting() {
    return db.compacting();
  }

  /**
   * Carries out the tasks that {@link #take} returned, which may be none, and then a piece of the
   * compaction in progress. The compaction advances between batches, too, because it must end even
   * under constant load.
   *
   * @return false if there is no room for the tasks: none of them has taken effect, and the caller
   *     must pass the same tasks again
   */
  public boolean perform(List<DiskTask> tasks) throws IOException, ClusterDbException {
    if (!tasks.isEmpty() && !carryOut(tasks)) {
      return false;
    }
    try {
      if (db.compacting() && db.step()) {
        reports.done(compaction);
      }
    } catch (NoRoomException e) {
      reports.givenUp(compaction, e.lack(), e.why());
    }
    return true;
  }

  private boolean carryOut(List<DiskTask> tasks) throws IOException {
    DiskTask first = tasks.getFirst();
    if (first instanceof DiskTask.Compact) {
      begin(first);
      return true;
    }
    boolean write = first instanceof DiskTask.Write;
    boolean wasCompacting = db.compacting();
    NoRoomException noRoom =
        perform(write ? new DiskTask.Write(first.sequence(), merge(tasks)) : first);
    if (wasCompacting && !db.compacting()) {
      // The compaction was dropped. If a snapshot from the leader is now in place, it covers
      // everything that the compaction would have written, so the compaction counts as done.
      if (write || noRoom != null) {
        Lack lack = noRoom == null ? Lack.SPACE : noRoom.lack();
        reports.givenUp(compaction, lack, "its disk space is needed");
      } else {
        reports.done(compaction);
      }
    }
    if (noRoom != null) {
      reports.full(noRoom.lack(), noRoom.why());
      return false;
    }
    tasks.forEach(task -> reports.done(task.sequence()));
    return true;
  }

  /** Returns null if the task is done, or else the reason why there is no room for it. */
  private @Nullable NoRoomException perform(DiskTask task) throws IOException {
    try {
      db.perform(task);
      return null;
    } catch (NoRoomException e) {
      return e;
    }
  }

  private void begin(DiskTask compact) throws IOException {
    compaction = compact.sequence();
    try {
      db.perform(compact);
    } catch (NoRoomException e) {
      reports.givenUp(compaction, e.lack(), e.why());
    }
  }

  /** Returns one batch that has the same effect as all these writes, one after the other. */
  private static Batch merge(List<DiskTask> writes) {
    HardState hardState = null;
    List<Entry> entries = new ArrayList<>();
    long commit = 0;
    for (DiskTask task : writes) {
      Batch batch = ((DiskTask.Write) task).batch();
      hardState = latest(hardState, batch.hardState());
      commit = Math.max(commit, batch.commit());
      if (!batch.entries().isEmpty()) {
        cutFrom(entries, batch.entries().getFirst().index());
        entries.addAll(batch.entries());
      }
    }
    return new Batch(hardState, entries, commit);
  }

  private static @Nullable HardState latest(@Nullable HardState older, @Nullable HardState newer) {
    return newer == null ? older : newer;
  }

  /** Removes the entries that a later batch replaces. */
  private static void cutFrom(List<Entry> entries, long index) {
    while (!entries.isEmpty() && entries.getLast().index() >= index) {
      entries.removeLast();
    }
  }
}
