package org.rale.clusterdb;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counts what an append allocates: it is the same on every machine, unlike its time. */
class AppendAllocationTest {
  private static final int ENTRIES = 2_000;
  private static final int APPENDS = 8;
  private static final int BYTES = 256;

  @TempDir private Path directory;

  /**
   * Each entry's file position takes 8 bytes in an array that grows by half, so at least one of
   * several appends does not grow it. Any object per entry would take at least 16 bytes.
   */
  @Test
  void appendingAnEntryAllocatesNothingForTheEntry() throws Exception {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    try (FileStorage storage = FileStorage.open(directory);
        ClusterDb db = ClusterDb.open(storage, Samples.NODE, new Random(1)).db()) {
      db.perform(Samples.join());
      long least = Long.MAX_VALUE;
      for (int i = 0; i < APPENDS; i++) {
        DiskTask.Write write = Samples.large(2 + i * ENTRIES, ENTRIES, 1, BYTES);
        long before = threads.getThreadAllocatedBytes(Thread.currentThread().threadId());
        db.perform(write);
        long after = threads.getThreadAllocatedBytes(Thread.currentThread().threadId());
        least = Math.min(least, after - before);
      }
      // The check before each write of 256 KiB allocates a few hundred bytes.
      assertThat(least).isLessThan(4L * ENTRIES);
    }
  }
}
