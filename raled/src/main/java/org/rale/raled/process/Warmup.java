package org.rale.raled.process;

import org.rale.raled.security.seal.SealWarmup;

/**
 * Warms up the node in the first seconds after it is ready, on a separate thread. The work is
 * delayed because the first election, and other nodes that start on the same machine, need the
 * processors first. The thread then runs {@link HeapHeadroom}.
 */
public final class Warmup {
  /**
   * Whether code is compiled before its first use. The laboratory, which starts hundreds of nodes
   * that never get busy, saves that time with {@code -Drale.skipWarmup=true}.
   */
  public static final boolean ENABLED = !Boolean.getBoolean("rale.skipWarmup");

  private static final long START_DELAY_MS = 2_000;
  private static final long COLLECTION_DELAY_MS = 5_000;

  /** Reading a shorter file leaves little garbage. */
  private static final long LONG_FILE_BYTES = 64L << 20;

  private Warmup() {}

  /**
   * Starts the warm-up, and returns at once.
   *
   * @param fileBytes the size of the file that was read at the start
   * @param sealed whether links are sealed with a shared secret
   */
  public static void begin(long fileBytes, boolean sealed) {
    Thread.ofPlatform().name("rale-warmup").daemon().start(() -> run(fileBytes, sealed));
  }

  private static void run(long fileBytes, boolean sealed) {
    try {
      Thread.sleep(START_DELAY_MS);
      if (sealed && ENABLED) {
        SealWarmup.run();
      }
      if (fileBytes >= LONG_FILE_BYTES) {
        Thread.sleep(COLLECTION_DELAY_MS - START_DELAY_MS);
        // Reading a long file leaves a third of the node's memory as garbage until the next regular
        // collection. Directly after the start, the collector can't tell yet what will stay in use.
        // The launcher configures a concurrent collection, so only this thread waits.
        System.gc();
      }
      Thread.currentThread().setName("rale-heap");
      HeapHeadroom.follow();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
