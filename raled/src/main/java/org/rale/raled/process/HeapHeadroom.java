package org.rale.raled.process;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a busy node free heap.
 *
 * <p>The launcher makes Java return nearly all free heap to the system, which suits an idle node.
 * But with so full a heap, G1 starts marking after every collection, and shrinks the heap again
 * after each marking. A busy node would spend a third of a processor on that.
 */
final class HeapHeadroom {
  private static final Logger log = LoggerFactory.getLogger(HeapHeadroom.class);

  private static final String MIN_FREE = "MinHeapFreeRatio";
  private static final String MAX_FREE = "MaxHeapFreeRatio";

  /** Java's default. Without it, a heap that has shrunk grows only under a flood. */
  private static final int BUSY_MIN_FREE_PERCENT = 40;

  /** G1 begins to mark when about half of the heap is in use. */
  private static final int BUSY_MAX_FREE_PERCENT = 60;

  /** A node is busy after this many collections in a row, each within {@link #BUSY_MS}. */
  private static final int BUSY_COLLECTIONS = 5;

  /** Long enough for a load that comes in bursts. An idle node collects every 15 seconds. */
  private static final long BUSY_MS = 5_000;

  /** A node is idle again after this long without a collection. */
  private static final long IDLE_MS = 10_000;

  /** Waits for the collector. */
  interface Collector {
    /** Returns whether there was a collection in time. */
    boolean awaitCollection(long timeoutMs) throws InterruptedException;
  }

  private HeapHeadroom() {}

  /** Runs until the thread is interrupted. */
  static void follow() throws InterruptedException {
    try {
      follow(HeapHeadroom::awaitCollection);
    } catch (RuntimeException | LinkageError e) {
      log.debug("this Java runtime does not allow changing {}", MAX_FREE, e);
    }
  }

  static void follow(Collector collector) throws InterruptedException {
    while (true) {
      for (int inARow = 0; inARow < BUSY_COLLECTIONS; ) {
        inARow = collector.awaitCollection(inARow == 0 ? IDLE_MS : BUSY_MS) ? inARow + 1 : 0;
      }
      // Loaded only now, so that an idle node saves the memory of these classes.
      HotSpotDiagnosticMXBean java =
          ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
      // Java refuses a minimum above the maximum, hence the order.
      String idleMax = raise(java, MAX_FREE, BUSY_MAX_FREE_PERCENT);
      String idleMin = raise(java, MIN_FREE, BUSY_MIN_FREE_PERCENT);
      boolean busy = true;
      while (busy) {
        busy = collector.awaitCollection(IDLE_MS);
      }
      java.setVMOption(MIN_FREE, idleMin);
      java.setVMOption(MAX_FREE, idleMax);
    }
  }

  /** Raises an option unless it is higher already, and returns its former value. */
  private static String raise(HotSpotDiagnosticMXBean java, String option, int percent) {
    String former = java.getVMOption(option).getValue();
    java.setVMOption(option, Integer.toString(Math.max(percent, Integer.parseInt(former))));
    return former;
  }

  private static boolean awaitCollection(long timeoutMs) throws InterruptedException {
    ReferenceQueue<Object> collected = new ReferenceQueue<>();
    Reference<Object> garbage = new WeakReference<>(new Object(), collected);
    try {
      return collected.remove(timeoutMs) != null;
    } finally {
      Reference.reachabilityFence(garbage);
    }
  }
}
