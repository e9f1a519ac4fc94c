package org.rale.raled.io;

import io.netty.channel.EventLoop;
import io.netty.channel.SingleThreadIoEventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs tasks on an event loop. An exception in a task ends the process ({@link FatalErrors}). Tasks
 * that are submitted after the loop has ended are ignored, since nothing is left for them to act
 * on.
 */
public final class GuardedLoop implements Executor {
  private final EventLoop loop;

  public GuardedLoop(EventLoop loop) {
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

  /**
   * Runs the task later, like {@link #execute}. If the caller is a turn of the node, which ends a
   * round of the loop, the task still runs before the sockets are polled again.
   */
  public void executeThisRound(Runnable work) {
    // Other kinds of event loop accept such tasks too, but never run them.
    if (loop instanceof SingleThreadIoEventLoop own && own.inEventLoop() && !own.isShuttingDown()) {
      own.executeAfterEventLoopIteration(FatalErrors.guarded(work));
    } else {
      execute(work);
    }
  }

  /**
   * Runs the task after the loop has read its sockets again. Netty keeps running ordinary tasks for
   * up to a second, so work that never runs out must use this.
   */
  public void executeNextRound(Runnable work) {
    if (loop.inEventLoop()) {
      schedule(work, 0);
    } else {
      // A timer that is set by another thread, and is due, would run like an ordinary task.
      execute(() -> schedule(work, 0));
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

  /** Throws if the caller is not on this event loop, which is a bug. */
  public void check() {
    if (!loop.inEventLoop()) {
      throw new IllegalStateException(
          "an event loop's state is used by thread " + Thread.currentThread().getName());
    }
  }
}
