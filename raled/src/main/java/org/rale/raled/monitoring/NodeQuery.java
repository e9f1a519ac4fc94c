package org.rale.raled.monitoring;

import io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.rale.raled.io.FatalErrors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queries the node on behalf of an HTTP request. The answer arrives on the connection's event loop,
 * and in time even if the node's loop hangs.
 */
final class NodeQuery {
  private static final Logger log = LoggerFactory.getLogger(NodeQuery.class);

  /** How long a request to the node may take, in milliseconds. */
  static final int TIMEOUT_MS = 2_000;

  /** The node answers a request that timed out by itself, a little later. */
  private static final int GRACE_MS = 500;

  private NodeQuery() {}

  /**
   * @param ask passes the node a callback for its answer
   * @param late the answer, if the node gives none
   * @param then gets the answer, once
   */
  static <T> void ask(EventExecutor loop, Consumer<Consumer<T>> ask, T late, Consumer<T> then) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    Future<?> timer =
        loop.schedule(() -> answer.complete(late), TIMEOUT_MS + GRACE_MS, TimeUnit.MILLISECONDS);
    answer.thenAccept(
        first -> {
          timer.cancel(false);
          execute(loop, () -> then.accept(first));
        });
    ask.accept(answer::complete);
  }

  /** Runs the task on the event loop, unless the daemon has stopped. */
  static void execute(EventExecutor loop, Runnable task) {
    try {
      loop.execute(contained(task));
    } catch (RejectedExecutionException e) {
      log.debug("an answer arrived after the daemon had stopped");
    }
  }

  /** An exception in the task affects only its request. An {@link Error} ends the process. */
  static Runnable contained(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        FatalErrors.reportIfError(e);
        log.error("could not answer a monitoring request", e);
      }
    };
  }
}
