package org.rale.loop;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.rale.clusterdb.ClusterDb;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.DiskTask;

/**
 * The only thread that accesses cluster.db after the start. Writes that arrive while it is busy are
 * merged into one batch with one sync, so batches grow when the disk is slow. While a compaction
 * runs, the thread writes a piece of it after each batch, and whenever it has nothing else to do.
 *
 * <p>The thread is never interrupted, because Java would then close the file (S-18). The first
 * failure ends it: nobody knows what the disk holds then, so it reports no further task as done
 * (S-03).
 */
public final class DiskThread implements AutoCloseable {
  /** The pause between two attempts to write to a full disk. */
  private static final long FULL_PAUSE_NANOS = 500_000_000;

  /** How often an idle node checks that it still has its file (S-21). */
  private static final long IDLE_CHECK_NANOS = 1_000_000_000;

  private final ClusterDb db;
  private final DiskWork work;
  private final Durations syncs = new Durations();
  private final TimedReports reports;
  private final Consumer<Throwable> failed;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Condition closed = lock.newCondition();
  private final Queue<DiskTask> tasks = new ArrayDeque<>();
  private final Thread thread;
  private boolean closing;
  private volatile long fileBytes;

  /**
   * @param reports told the outcome of the tasks, on the disk thread
   * @param failed given the failure that ended the thread, on the disk thread
   */
  public DiskThread(
      String name, ClusterDb db, DiskWork.Reports reports, Consumer<Throwable> failed) {
    this.db = db;
    this.reports = new TimedReports(reports, syncs);
    this.work = new DiskWork(db, this.reports);
    this.fileBytes = db.bytes();
    this.failed = failed;
    this.thread = Thread.ofPlatform().name(name).daemon().unstarted(this::run);
  }

  public void start() {
    thread.start();
  }

  public void order(DiskTask task) {
    lock.lock();
    try {
      tasks.add(task);
      changed.signal();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Asks the thread to finish the queued tasks and then end. Returns at once.
   *
   * <p>A compaction in progress is dropped: it may take long, and the old file holds the same data.
   * Tasks that wait for room on a full disk are dropped, too; nobody was told that they are done.
   */
  @Override
  public void close() {
    lock.lock();
    try {
      closing = true;
      changed.signal();
      closed.signal();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits for the thread to end, for at most so many milliseconds. Returns whether it has ended.
   */
  public boolean join(long ms) throws InterruptedException {
    thread.join(ms);
    return !thread.isAlive();
  }

  /** How long it took to make each batch of writes durable. Any thread may call this. */
  public Durations syncs() {
    return syncs;
  }

  /** How much of cluster.db is in use. Any thread may call this. */
  public long fileBytes() {
    return fileBytes;
  }

  private void run() {
    try (db) {
      // Report before closing the file, which takes long if it is large and was deleted.
      workAndReport();
    } catch (Throwable e) {
      failed.accept(e);
    }
  }

  private void workAndReport() {
    try {
      try {
        performAll();
      } catch (IOException | ClusterDbException e) {
        // If the file was lost, that is the cause to report.
        db.verify();
        throw e;
      }
      db.verify();
    } catch (Throwable e) {
      failed.accept(e);
    }
  }

  private void performAll() throws IOException, ClusterDbException, InterruptedException {
    List<DiskTask> next = take();
    while (!next.isEmpty() || !isOver()) {
      if (next.isEmpty()) {
        db.verify();
      } else if (next.getFirst() instanceof DiskTask.Write) {
        reports.begin();
      }
      if (work.perform(next)) {
        fileBytes = db.bytes();
        next = take();
      } else if (awaitClose(FULL_PAUSE_NANOS)) {
        return;
      }
    }
  }

  /**
   * Pauses before the next attempt to write to a full disk. Returns true if the thread is to end
   * instead.
   */
  private boolean awaitClose(long nanos) {
    lock.lock();
    try {
      long deadline = System.nanoTime() + nanos;
      for (long left = nanos; !closing && left > 0; left = deadline - System.nanoTime()) {
        closed.awaitNanos(left);
      }
      return closing;
    } catch (InterruptedException e) {
      throw new IllegalStateException("the disk thread was interrupted", e);
    } finally {
      lock.unlock();
    }
  }

  private boolean isOver() {
    lock.lock();
    try {
      return closing && tasks.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits for the next tasks. Returns none if the thread should end, continue a compaction, or
   * check the file.
   */
  private List<DiskTask> take() throws InterruptedException {
    lock.lock();
    try {
      long left = IDLE_CHECK_NANOS;
      while (tasks.isEmpty() && !closing && !work.compacting() && left > 0) {
        left = changed.awaitNanos(left);
      }
      return DiskWork.take(tasks);
    } finally {
      lock.unlock();
    }
  }
}
