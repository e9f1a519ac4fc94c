package org.rale.process;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;

/** Polls for a condition, with a timeout that allows for slow machines. */
public final class Until {
  public static final Duration PATIENCE = Duration.ofSeconds(60);

  /**
   * The pause between polls is a twentieth of the time waited so far, within these bounds, so that
   * polling doesn't slow down the processes.
   */
  private static final long MIN_PAUSE_NANOS = Duration.ofMillis(25).toNanos();

  private static final long MAX_PAUSE_NANOS = Duration.ofMillis(250).toNanos();

  private Until() {}

  /**
   * Polls until the condition is true. A poll that fails because the server is not listening yet
   * counts as false.
   */
  public static void holds(String what, Callable<Boolean> question) {
    holds(what, PATIENCE, question);
  }

  /** Polls with the given timeout. An interrupt ends the wait. */
  public static void holds(String what, Duration limit, Callable<Boolean> question) {
    long start = System.nanoTime();
    Exception last = null;
    while (System.nanoTime() - start < limit.toNanos()) {
      try {
        if (question.call()) {
          return;
        }
        last = null;
      } catch (Exception e) {
        last = e;
      }
      if (Thread.currentThread().isInterrupted()) {
        throw new AssertionError("interrupted while waiting until " + what, last);
      }
      long pause = (System.nanoTime() - start) / 20;
      LockSupport.parkNanos(Math.max(MIN_PAUSE_NANOS, Math.min(pause, MAX_PAUSE_NANOS)));
    }
    throw new AssertionError("not within " + limit.toSeconds() + " s: " + what, last);
  }

  /** Watches for something that must not happen: fails unless every answer in that time is true. */
  public static void remains(String what, Duration duration, Callable<Boolean> question) {
    long start = System.nanoTime();
    holds(
        what,
        duration.plus(PATIENCE),
        () -> {
          if (!question.call()) {
            throw new AssertionError("not for " + duration.toSeconds() + " s: " + what);
          }
          return System.nanoTime() - start >= duration.toNanos();
        });
  }
}
