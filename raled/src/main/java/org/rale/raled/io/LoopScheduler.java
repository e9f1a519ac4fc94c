package org.rale.raled.io;

import io.netty.channel.SingleThreadEventLoop;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.Scheduler;

/**
 * Runs the node's turns on the event loop that has its links.
 *
 * <p>A turn ends a round of that loop. So it takes all that the sockets brought in one batch, and
 * the sockets are read between any two turns, however busy the node is (S-13).
 *
 * <p>An idle node skips ticks, but its sleep and an unnoticed pause together stay below the
 * shortest election timeout.
 */
public final class LoopScheduler implements Scheduler {
  private final SingleThreadEventLoop loop;
  private final GuardedLoop tasks;
  private final Consumer<Throwable> failed;

  /** Whether a turn was asked for that has not begun. */
  private final AtomicBoolean asked = new AtomicBoolean();

  private @Nullable ScheduledFuture<?> timer;
  private long timerAt;
  private boolean ended;

  /**
   * @param failed gets the exception of a failed turn; no further turn follows
   */
  public LoopScheduler(SingleThreadEventLoop loop, Consumer<Throwable> failed) {
    this.loop = loop;
    this.tasks = new GuardedLoop(loop);
    this.failed = failed;
  }

  @Override
  public void soon(Runnable turn) {
    if (!asked.get() && asked.compareAndSet(false, true)) {
      // A last task that another last task adds would run in the same round.
      tasks.execute(() -> {
        if (!loop.isShuttingDown()) {
          loop.executeAfterEventLoopIteration(() -> run(turn));
        }
      });
    }
  }

  private void run(Runnable turn) {
    if (ended) {
      return;
    }
    asked.set(false);
    try {
      turn.run();
    } catch (RuntimeException | Error e) {
      ended = true;
      failed.accept(e);
    }
  }

  @Override
  public void at(long nanoTime, Runnable turn) {
    if (timer != null && !timer.isDone()) {
      if (timerAt == nanoTime) {
        return;
      }
      timer.cancel(false);
    }
    timerAt = nanoTime;
    timer = loop.schedule(() -> soon(turn), nanoTime - System.nanoTime(), TimeUnit.NANOSECONDS);
  }
}
