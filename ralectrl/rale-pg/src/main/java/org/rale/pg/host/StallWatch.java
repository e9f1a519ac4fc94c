package org.rale.pg.host;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Ends a task that has stopped advancing, however long it has run before. */
public final class StallWatch {
  /** For how long local work may stand still. One sync of a large file can take minutes. */
  public static final Duration LOCAL_PATIENCE = Duration.ofMinutes(10);

  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** A gauge that is costly to read is read less often. */
  private static final int PAUSE_PER_READING = 20;

  private final Duration patience;
  private final CountDownLatch stopped = new CountDownLatch(1);
  private volatile boolean stalled;

  /**
   * @param patience for how long the task may stand still
   */
  public StallWatch(Duration patience) {
    this.patience = patience;
  }

  /**
   * Watches on a thread of its own, until {@link #stop}.
   *
   * @param gauge returns a number that changes whenever the task advances
   */
  public void start(LongSupplier gauge, Runnable abort) {
    try {
      Thread.ofPlatform().name("server-progress").daemon().start(() -> watch(gauge, abort));
    } catch (OutOfMemoryError e) {
      // Sessions have used up the limit of tasks. That must end neither the task nor the agent.
    }
  }

  public void stop() {
    stopped.countDown();
  }

  /** Returns why the task was ended, if this watch has ended it. */
  public Optional<String> verdict() {
    return stalled
        ? Optional.of("it has made no progress for " + patience.toSeconds() + " s")
        : Optional.empty();
  }

  private void watch(LongSupplier gauge, Runnable abort) {
    long interval = Math.min(INTERVAL.toNanos(), patience.toNanos() / 4);
    long pause = interval;
    long last = 0;
    // Pauses are added up, so that a suspended machine does not count as a stall.
    long idle = 0;
    try {
      while (!stopped.await(pause, TimeUnit.NANOSECONDS)) {
        long began = System.nanoTime();
        long reading = gauge.getAsLong();
        idle = reading == last ? idle + pause : 0;
        last = reading;
        if (idle >= patience.toNanos()) {
          stalled = true;
          abort.run();
          return;
        }
        pause =
            Math.max(
                interval,
                Math.min(patience.toNanos() / 4, PAUSE_PER_READING * (System.nanoTime() - began)));
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
