package org.rale.client.connection;

import java.time.Duration;

/**
 * The time by which something must be done, on the monotonic clock (S-13).
 *
 * @param nanos the time as of {@link System#nanoTime()}
 */
public record Deadline(long nanos) {

  public static Deadline in(Duration time) {
    return new Deadline(System.nanoTime() + time.toNanos());
  }

  /** Returns the remaining milliseconds, rounded up; 0 once the deadline has passed. */
  public long leftMs() {
    long left = nanos - System.nanoTime();
    return left <= 0 ? 0 : (left + 999_999) / 1_000_000;
  }

  public boolean isOver() {
    return leftMs() == 0;
  }

  /** Divides the remaining time into equal parts, and returns the end of the first one. */
  public Deadline part(int parts) {
    long now = System.nanoTime();
    return new Deadline(now + Math.max(0, nanos - now) / parts);
  }
}
