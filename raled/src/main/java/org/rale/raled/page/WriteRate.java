package org.rale.raled.page;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/** Estimates the cluster's writes per second from samples of the commit index. */
final class WriteRate {
  private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long SHORTEST_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private record Sample(long nanos, long index) {}

  private final Deque<Sample> samples = new ArrayDeque<>();

  /**
   * Returns the changes a second of the last ten seconds, or of as many as are known; -1 if that
   * can't be said yet.
   *
   * @param index the highest log index that is committed
   */
  long at(long nanos, long index) {
    while (!samples.isEmpty() && nanos - samples.peekFirst().nanos > WINDOW_NANOS) {
      samples.removeFirst();
    }
    // Another leader may know less for a moment.
    if (!samples.isEmpty() && index < samples.peekLast().index) {
      samples.clear();
    }
    samples.addLast(new Sample(nanos, index));
    Sample first = samples.peekFirst();
    long span = nanos - first.nanos;
    return span < SHORTEST_NANOS
        ? RaleCluster.UNKNOWN
        : Math.round((index - first.index) * 1e9 / span);
  }
}
