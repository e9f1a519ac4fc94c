package org.rale.loop;

import java.util.Collections;
import java.util.List;
import java.util.function.LongSupplier;
import org.rale.replica.ReplicaInput;

/**
 * Turns a monotonic clock into ticks (S-13).
 *
 * <p>A node says after each turn in how many of the next ticks it has nothing to do. It need not be
 * woken for these <i>idle</i> ticks. They are reported together with the next input, and come
 * before it, so that the node's clock is right when it takes the input.
 *
 * <p>If too many other ticks are due at once, the process was paused or got no CPU time. Then the
 * ticker reports a gap instead: the node must not blame the leader for the silence, and if it leads
 * itself, it may have been replaced meanwhile.
 *
 * <p>One tick follows each gap. Otherwise a process that is slow for long would see only gaps, and
 * would never send a heartbeat or let a request time out.
 */
public final class Ticker {
  /**
   * The time since the last turn.
   *
   * @param idle the ticks that the node has to take before its inputs
   * @param due the ticks, or a gap and one tick, that it has to take after them
   */
  public record Passed(List<ReplicaInput> idle, List<ReplicaInput> due) {}

  private final LongSupplier nanos;
  private final long tickNanos;
  private final int gapTicks;

  /** When the last reported tick was due. Like {@link #idle}, accessed only by turns. */
  private long last;

  /** How many ticks after {@link #last} are idle. */
  private long idle;

  /** When the first tick that is not idle is due. */
  private volatile long next;

  /**
   * @param nanos a monotonic clock, in nanoseconds
   * @param tickMs the length of a tick in milliseconds
   * @param gapTicks how many ticks must be due at once to count as a gap
   */
  public Ticker(LongSupplier nanos, int tickMs, int gapTicks) {
    this.nanos = nanos;
    this.tickNanos = tickMs * 1_000_000L;
    this.gapTicks = gapTicks;
    this.last = nanos.getAsLong();
    this.next = last + tickNanos;
  }

  /** Whether a tick is due that is not idle. */
  public boolean isDue() {
    return nanosToNext() == 0;
  }

  /** Returns the ticks since the last call. */
  public Passed passed() {
    long ticks = (nanos.getAsLong() - last) / tickNanos;
    long quiet = Math.min(ticks, idle);
    last += ticks * tickNanos;
    idle -= quiet;
    next = last + (idle + 1) * tickNanos;
    return new Passed(ticks(quiet), due(ticks - quiet));
  }

  private List<ReplicaInput> due(long ticks) {
    if (ticks >= gapTicks) {
      int missed = (int) Math.min(ticks - 1, Integer.MAX_VALUE);
      return List.of(new ReplicaInput.Woke(missed), new ReplicaInput.Tick());
    }
    return ticks(ticks);
  }

  private static List<ReplicaInput> ticks(long count) {
    return count == 0
        ? List.of()
        : Collections.nCopies(Math.toIntExact(count), new ReplicaInput.Tick());
  }

  /**
   * Sets how many of the next ticks are idle.
   *
   * @return whether {@link #nanosToNext} has become shorter by that
   */
  public boolean rest(long ticks) {
    idle = Math.min(ticks, gapTicks);
    long before = next;
    next = last + (idle + 1) * tickNanos;
    return next < before;
  }

  /** Returns the reading of the clock at which a tick is due that is not idle. */
  public long nextAt() {
    return next;
  }

  /** Returns how many nanoseconds are left until a tick is due that is not idle. */
  public long nanosToNext() {
    return Math.max(0, next - nanos.getAsLong());
  }
}
