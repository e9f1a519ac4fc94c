package org.rale.raled.io;

import io.netty.channel.EventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The event loop that owns all state about peers. It ignores tasks that are submitted after it has
 * ended, since nothing is left for them to act on.
 */
public final class PeerEventLoop implements Executor {
  private final EventLoop loop;

  public PeerEventLoop(EventLoop loop) {
    this.loop = loop;
  }

  public EventLoop loop() {
    return loop;
  }

  /**
   * Runs the task later, even if the caller is already on this event loop, so that it never
   * interrupts the caller's own work.
   */
  @Override
  public void execute(Runnable work) {
    try {
      loop.execute(FatalErrors.guarded(work));
    } catch (RejectedExecutionException e) {
      if (!loop.isShuttingDown()) {
        throw e;
      }
    }
  }

  public @Nullable ScheduledFuture<?> schedule(Runnable work, long delayMs) {
    try {
      return loop.schedule(FatalErrors.guarded(work), delayMs, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      if (!loop.isShuttingDown()) {
        throw e;
      }
      return null;
    }
  }

  /** Throws if the caller is not on this event loop, which is a bug in this package. */
  public void check() {
    if (!loop.inEventLoop()) {
      throw new IllegalStateException(
          "state about peers is used by thread " + Thread.currentThread().getName());
    }
  }
}
