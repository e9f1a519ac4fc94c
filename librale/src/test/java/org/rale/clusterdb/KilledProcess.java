package org.rale.clusterdb;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;

/**
 * A process of its own that rewrites a real cluster.db, batches in between, and kills itself at its
 * n-th write, sync, rename or deletion. It says on standard output what is done: a line for each
 * task, and one for a rewrite that ended.
 */
final class KilledProcess {
  /** The tasks to run. Those after a rewrite are interleaved with its steps. */
  static final List<DiskTask> SCRIPT =
      List.of(
          Samples.write(21, 30, 1),
          Samples.compact(20, 1, 19, 150_000),
          Samples.write(31, 40, 2),
          Samples.vote(3, 8),
          Samples.large(36, 20, 3, 60_000),
          Samples.write(50, 52, 4),
          Samples.install(200, 5, 20, 60_000),
          Samples.write(201, 220, 5));

  static final String TASK = "task";
  static final String REWRITTEN = "rewritten";

  private KilledProcess() {}

  /** The arguments are the directory and the number of the operation at which to die. */
  public static void main(String[] args) throws Exception {
    try (FileStorage real = FileStorage.open(Path.of(args[0]))) {
      Storage killing = new KillingStorage(real, Long.parseLong(args[1]));
      try (ClusterDb db = ClusterDb.open(killing, Samples.NODE, new Random(1)).db()) {
        run(db);
      }
    }
  }

  private static void run(ClusterDb db) throws IOException, ClusterDbException {
    for (DiskTask task : SCRIPT) {
      if (task instanceof DiskTask.Install) {
        finish(db);
      }
      db.perform(task);
      say(TASK);
      if (db.compacting() && db.step()) {
        say(REWRITTEN);
      }
    }
    finish(db);
  }

  private static void finish(ClusterDb db) throws IOException, ClusterDbException {
    while (db.compacting()) {
      if (db.step()) {
        say(REWRITTEN);
      }
    }
  }

  private static void say(String what) {
    System.out.println(what);
    System.out.flush();
  }

  /** Counts modifying calls, and kills its own process with SIGKILL instead of making the n-th. */
  private static final class KillingStorage extends InterceptedStorage {
    private long left;

    KillingStorage(Storage real, long dies) {
      super(real);
      this.left = dies;
    }

    @Override
    protected void beforeChange() throws IOException {
      left--;
      if (left == 0) {
        new ProcessBuilder("sh", "-c", "kill -KILL " + ProcessHandle.current().pid()).start();
        while (true) {
          LockSupport.park();
        }
      }
    }
  }
}
