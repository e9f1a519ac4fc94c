package org.rale.raled.monitoring;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.rale.raled.session.ClientSession;

/**
 * Queries the node on behalf of an HTTP request. The answer arrives on the connection's event loop,
 * and in time even if the node's loop hangs.
 */
final class NodeQuery {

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
  static <T> void ask(ClientSession session, Consumer<Consumer<T>> ask, T late, Consumer<T> then) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    Future<?> timer =
        session
            .channel()
            .eventLoop()
            .schedule(() -> answer.complete(late), TIMEOUT_MS + GRACE_MS, TimeUnit.MILLISECONDS);
    answer.thenAccept(
        first -> {
          timer.cancel(false);
          session.execute(() -> then.accept(first));
        });
    ask.accept(answer::complete);
  }
}
