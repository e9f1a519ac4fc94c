package org.rale.fuzz;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;

/**
 * Limits the memory for parsing an input to a multiple of its size, whatever its length fields
 * claim (S-17). The fuzzer limits time itself, by reporting slow inputs.
 */
public final class Cost {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private Cost() {}

  /** Something that reads an input, on this thread alone. */
  public interface Reading<T> {
    T read() throws Exception;
  }

  /**
   * Reads, and reads again where that took too much: the first time may load classes.
   *
   * @param inputBytes the length of what is read
   * @param fixedBytes what it may take however short the input is, such as a buffer
   */
  public static <T> T bounded(int inputBytes, long fixedBytes, Reading<T> reading)
      throws Exception {
    long most = fixedBytes + 256L * inputBytes;
    long before = THREADS.getCurrentThreadAllocatedBytes();
    try {
      return reading.read();
    } finally {
      if (THREADS.getCurrentThreadAllocatedBytes() - before > most) {
        requireAtMost(most, inputBytes, reading);
      }
    }
  }

  private static void requireAtMost(long most, int inputBytes, Reading<?> reading) {
    long before = THREADS.getCurrentThreadAllocatedBytes();
    boolean refused = false;
    try {
      reading.read();
    } catch (Exception e) {
      refused = true;
    }
    long taken = THREADS.getCurrentThreadAllocatedBytes() - before;
    if (taken > most) {
      throw new AssertionError(
          taken + " bytes taken for an input of " + inputBytes + (refused ? ", refused" : ""));
    }
  }
}
