package org.rale.agentkeys;

import java.time.Duration;
import java.time.Instant;

/**
 * How long ago a stored time was. The clock that gave the time may have been ahead, so an age can
 * be negative.
 */
public record Age(Duration duration) {
  /** The clocks of two machines may differ by this much without comment. */
  private static final Duration TOLERANCE = Duration.ofMinutes(5);

  private static final long MAX_SECONDS = Long.MAX_VALUE / 1000;

  public static Age of(Instant time, Instant now) {
    // Duration.between throws and catches an exception for Instant.MIN, which stands for "never".
    Duration between =
        Duration.ofSeconds(
            now.getEpochSecond() - time.getEpochSecond(), (long) now.getNano() - time.getNano());
    return new Age(
        between.isNegative() && between.abs().compareTo(TOLERANCE) <= 0 ? Duration.ZERO : between);
  }

  public static Age ofEpochMilli(long time, Instant now) {
    return of(Instant.ofEpochMilli(time), now);
  }

  /** Accepts any number that the store may have. */
  public static Age ofEpochSecond(long time, Instant now) {
    return ofEpochMilli(Math.min(time, MAX_SECONDS) * 1000, now);
  }

  /** Returns whether a clock is wrong, or was. Such a time proves nothing about the present. */
  public boolean isInFuture() {
    return duration.isNegative();
  }

  /** Returns whether the time is closer to the present than this, on either side. */
  public boolean isWithin(Duration limit) {
    return duration.abs().compareTo(limit) < 0;
  }

  /** Returns a phrase such as "3 h 12 min ago", or "3 d 1 h in the future". */
  public String phrase() {
    return Phrases.duration(Math.min(duration.abs().toSeconds(), MAX_SECONDS) * 1000)
        + (isInFuture() ? " in the future" : " ago");
  }
}
