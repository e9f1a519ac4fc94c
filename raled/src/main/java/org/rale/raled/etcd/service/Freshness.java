package org.rale.raled.etcd.service;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Knows whether this node had all committed changes a moment ago. Contact with a leader does not
 * show that: the node's disk may hang or be full, or its link may be dead.
 */
final class Freshness {
  /** How far a node may be behind and still answer from its own table, in milliseconds. */
  static final int LIMIT_MS = 2_000;

  /** The node's term, and a reading of its clock. */
  record Moment(long term, long nanos) {}

  private final LongSupplier nanoClock;
  private final LongSupplier term;
  private volatile Moment confirmed;

  Freshness(LongSupplier nanoClock, LongSupplier term) {
    this.nanoClock = nanoClock;
    this.term = term;
    this.confirmed = new Moment(-1, nanoClock.getAsLong());
  }

  Moment now() {
    return new Moment(term.getAsLong(), nanoClock.getAsLong());
  }

  /** A linearizable read has succeeded that began at this moment. */
  synchronized void confirm(Moment began) {
    if (began.nanos() - confirmed.nanos() >= 0) {
      confirmed = began;
    }
  }

  /** A former term does not count: a new leader may not know yet what is committed (S-08). */
  boolean isFresh() {
    Moment last = confirmed;
    Moment now = now();
    return last.term() == now.term()
        && now.nanos() - last.nanos() < TimeUnit.MILLISECONDS.toNanos(LIMIT_MS);
  }
}
