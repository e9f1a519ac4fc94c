package org.rale.raled.etcd.service;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Knows whether this node had all committed changes a moment ago. To hear a leader does not show
 * that: the node's disk may hang or be full, or its link may be dead.
 */
final class Freshness {
  /** How far a node may be behind and still answer from its own table, in milliseconds. */
  static final int LIMIT_MS = 2_000;

  private final LongSupplier nanoClock;
  private final AtomicLong freshUntil;

  Freshness(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.freshUntil = new AtomicLong(now());
  }

  long now() {
    return nanoClock.getAsLong();
  }

  /** A linearizable read has succeeded that began at this value of {@link #now}. */
  void confirm(long began) {
    freshUntil.accumulateAndGet(
        began + TimeUnit.MILLISECONDS.toNanos(LIMIT_MS),
        (one, other) -> one - other > 0 ? one : other);
  }

  boolean isFresh() {
    return freshUntil.get() - now() > 0;
  }
}
