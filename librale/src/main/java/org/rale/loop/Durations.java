package org.rale.loop;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** A thread-safe histogram of durations. */
public final class Durations {
  /**
   * The upper bounds of the buckets, in microseconds. Longer durations go to an overflow bucket.
   */
  private static final long[] BOUNDS_MICROS = {
    100,
    250,
    500,
    1_000,
    2_500,
    5_000,
    10_000,
    25_000,
    50_000,
    100_000,
    250_000,
    500_000,
    1_000_000,
    2_500_000,
    5_000_000,
    10_000_000
  };

  private final AtomicLongArray counts = new AtomicLongArray(BOUNDS_MICROS.length + 1);
  private final LongAdder micros = new LongAdder();
  private final AtomicLongArray latest = new AtomicLongArray(32);
  private final AtomicLong added = new AtomicLong();

  /**
   * A snapshot of the histogram.
   *
   * @param boundsMicros the inclusive upper bounds of the buckets, in microseconds
   * @param counts the count of each bucket, followed by that of the overflow bucket
   * @param sumMicros the sum of all durations, in microseconds
   */
  public record Histogram(List<Long> boundsMicros, List<Long> counts, long sumMicros) {
    public Histogram {
      boundsMicros = List.copyOf(boundsMicros);
      counts = List.copyOf(counts);
    }
  }

  public void add(long nanos) {
    long duration = TimeUnit.NANOSECONDS.toMicros(nanos);
    int range = 0;
    while (range < BOUNDS_MICROS.length && duration > BOUNDS_MICROS[range]) {
      range++;
    }
    counts.incrementAndGet(range);
    micros.add(duration);
    latest.set((int) (added.getAndIncrement() % latest.length()), duration);
  }

  /** Returns the last 32 durations, or all if there are fewer, in microseconds and in no order. */
  public long[] latestMicros() {
    return IntStream.range(0, (int) Math.min(added.get(), latest.length()))
        .mapToLong(latest::get)
        .toArray();
  }

  public Histogram histogram() {
    return new Histogram(
        LongStream.of(BOUNDS_MICROS).boxed().toList(),
        IntStream.range(0, counts.length()).mapToObj(counts::get).toList(),
        micros.sum());
  }
}
