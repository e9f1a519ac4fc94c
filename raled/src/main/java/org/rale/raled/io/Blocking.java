package org.rale.raled.io;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.rale.request.Request;
import org.rale.request.Response;

/** Waits with a time limit. Not for use on an event loop. */
public final class Blocking {
  private Blocking() {}

  /** Waits for this node's reply. Returns null if the node is overloaded or stopping. */
  public static @Nullable Response ask(RequestHandler requests, Request request, int timeoutMs) {
    CompletableFuture<Response> reply = new CompletableFuture<>();
    requests.submit(request, timeoutMs, reply::complete);
    return await(reply, timeoutMs);
  }

  /** Returns null if the time runs out. */
  public static <T> @Nullable T await(CompletableFuture<T> result, int timeoutMs) {
    try {
      return result.get(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return null;
    } catch (ExecutionException | TimeoutException _) {
      return null;
    }
  }
}
