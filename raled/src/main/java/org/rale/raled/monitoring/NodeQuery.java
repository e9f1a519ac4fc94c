package org.rale.raled.monitoring;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.rale.raled.io.FatalErrors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A question to the node on behalf of an HTTP request. Its answer comes on the connection's event
 * loop, and in time even if the node's own loop stands still.
 */
final class NodeQuery<T> {
  private static final Logger log = LoggerFactory.getLogger(NodeQuery.class);

  /** How long a request to the node may take, in milliseconds. */
  static final int PATIENCE_MS = 2_000;

  /** The node answers a request that timed out by itself, a little later. */
  private static final int GRACE_MS = 500;

  private final Consumer<T> then;
  private boolean answered;

  private NodeQuery(Consumer<T> then) {
    this.then = then;
  }

  /**
   * @param ask passes the node a callback for its answer
   * @param late the answer, if the node gives none
   * @param then gets the answer, once
   */
  static <T> void ask(EventExecutor loop, Consumer<Consumer<T>> ask, T late, Consumer<T> then) {
    NodeQuery<T> question = new NodeQuery<>(then);
    ScheduledFuture<?> timer =
        loop.schedule(
            contained(() -> question.answer(late)), PATIENCE_MS + GRACE_MS, TimeUnit.MILLISECONDS);
    ask.accept(
        answer ->
            execute(
                loop,
                () -> {
                  timer.cancel(false);
                  question.answer(answer);
                }));
  }

  /** Runs the task on the event loop, unless the daemon has stopped. */
  static void execute(EventExecutor loop, Runnable task) {
    try {
      loop.execute(contained(task));
    } catch (RejectedExecutionException e) {
      log.debug("an answer came after the end");
    }
  }

  /** What goes wrong while an answer is made concerns only who has asked, unless it is an error. */
  static Runnable contained(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        FatalErrors.reportIfError(e);
        log.error("a question about this node was not answered", e);
      }
    };
  }

  private void answer(T answer) {
    if (!answered) {
      answered = true;
      then.accept(answer);
    }
  }
}
