package org.rale.raled.process;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the process when a thread fails with an uncaught exception (S-18).
 *
 * <p>It would be worse if the node continued without its disk thread, or after an out-of-memory
 * error in the middle of a change. The other nodes can do without this one, and a restart begins
 * with what is on disk.
 */
public final class UncaughtErrors {
  private UncaughtErrors() {}

  /**
   * Installs the handler for all threads.
   *
   * @param flushLogs waits for a limited time until all log lines are written
   */
  public static void install(Runnable flushLogs) {
    Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> halt(thread, thrown, flushLogs));
  }

  private static void halt(Thread thread, Throwable thrown, Runnable flushLogs) {
    try {
      Logger log = LoggerFactory.getLogger(UncaughtErrors.class);
      log.error("thread {} failed: raled is exiting", thread.getName(), thrown);
      flushLogs.run();
    } finally {
      // Not {@code exit}: its shutdown hooks might wait for the thread that has just failed.
      Runtime.getRuntime().halt(ExitCode.FAILED);
    }
  }
}
