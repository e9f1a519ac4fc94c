package org.rale.raled.authority;

import java.time.Duration;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** Decides when to rotate the keys after a removal, if the client has not done so. Thread-safe. */
final class DeferredRotation {
  /** A node that rejoins or moves is no member for a while, and must not be locked out. */
  private static final Duration GRACE = Duration.ofHours(1);

  private final LongSupplier nanoTime;
  private final Executor later;
  private final BooleanSupplier exposed;
  private final BooleanSupplier attempt;

  /** The time of the last removal or attempt; empty while no check is scheduled. */
  private final AtomicReference<OptionalLong> waitingSince =
      new AtomicReference<>(OptionalLong.empty());

  /**
   * @param later runs a check after a delay, on a thread that may block
   * @param exposed whether a former member has the keys
   * @param attempt tries to rotate; returns false if this node may not try now
   */
  DeferredRotation(
      LongSupplier nanoTime, Executor later, BooleanSupplier exposed, BooleanSupplier attempt) {
    this.nanoTime = nanoTime;
    this.later = later;
    this.exposed = exposed;
    this.attempt = attempt;
  }

  /** Restarts the grace period, without blocking. */
  void memberLeft() {
    if (waitingSince.getAndSet(OptionalLong.of(nanoTime.getAsLong())).isEmpty()) {
      later.execute(this::check);
    }
  }

  private void check() {
    OptionalLong since = Objects.requireNonNull(waitingSince.get());
    if (!exposed.getAsBoolean()) {
      if (waitingSince.compareAndSet(since, OptionalLong.empty())) {
        return;
      }
    } else if (nanoTime.getAsLong() - since.orElseThrow() >= GRACE.toNanos()
        && attempt.getAsBoolean()) {
      waitingSince.compareAndSet(since, OptionalLong.of(nanoTime.getAsLong()));
    }
    later.execute(this::check);
  }
}
