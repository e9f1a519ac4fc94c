package org.rale.raled.io;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A value that all readers share. It is computed on demand, once the previous one is too old. */
public final class CachedValue<T> {
  private final Supplier<T> source;
  private final long maxAgeNanos;
  private final Executor thread;
  private @Nullable CompletableFuture<T> latest;
  private volatile long computedNanos;

  /**
   * @param source called by one thread at a time, which it may block
   */
  public CachedValue(Supplier<T> source, long maxAgeNanos, Executor thread) {
    this.source = source;
    this.maxAgeNanos = maxAgeNanos;
    this.thread = thread;
  }

  public synchronized CompletableFuture<T> get() {
    if (latest == null || (latest.isDone() && System.nanoTime() - computedNanos >= maxAgeNanos)) {
      latest = CompletableFuture.supplyAsync(this::compute, thread);
    }
    return latest;
  }

  private T compute() {
    T value = source.get();
    computedNanos = System.nanoTime();
    return value;
  }
}
