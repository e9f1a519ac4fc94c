package org.rale.pg.host;

/** Limits how often something is done. */
public final class Interval {
  private final long periodMs;
  private long next;

  public Interval(long periodMs) {
    this.periodMs = periodMs;
  }

  /** Returns true at the first call, and then at most once in each period. */
  public boolean due() {
    long now = Uptime.now();
    if (now < next) {
      return false;
    }
    next = now + periodMs;
    return true;
  }

  /** Makes {@link #due} return false for a whole period from now. */
  public void postpone() {
    next = Uptime.now() + periodMs;
  }

  /** Makes the next call of {@link #due} return true. */
  public void reset() {
    next = 0;
  }
}
