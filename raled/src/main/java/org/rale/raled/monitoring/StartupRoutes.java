package org.rale.raled.monitoring;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.rale.raled.http.HttpPort;
import org.rale.raled.http.HttpResponder;
import org.rale.raled.http.Route;
import org.rale.raled.http.Unavailable;
import org.rale.request.Response.Failed;

/**
 * Serves {@code http_port} while the node reads its file. Load balancers are told that, and clients
 * of etcd are turned away at once, so that they try another node.
 */
public record StartupRoutes(Supplier<Failed> refusal, BooleanSupplier started) {
  private static final String STARTING = "etcdserver: server is starting";

  private static final HttpPort.BodyLimit LIMIT =
      new HttpPort.BodyLimit(64 << 10, Unavailable.NOT_DONE, () -> Unavailable.json(STARTING));

  /** Ends the connection. A client of etcd, which sends a POST, gets an error first. */
  private static final Route CLOSED =
      Route.any((request, answer) -> {
        if (request.method().equals(HttpMethod.POST)) {
          answer.unavailable(Unavailable.NOT_DONE, Unavailable.json(STARTING));
        } else {
          answer.close();
        }
      });

  /**
   * @param refusal supplies the node's current refusal
   * @param started whether the node has started. Connections that are still here are closed then
   */
  public static HttpPort port(Supplier<Failed> refusal, BooleanSupplier started) {
    return new HttpPort(
        new StartupRoutes(refusal, started)::route, LIMIT, StartupRoutes::closeHttp2);
  }

  private static void closeHttp2(Channel connection, ByteBuf received) {
    received.release();
    connection.close();
  }

  private Route route(String path) {
    if (started.getAsBoolean()) {
      return CLOSED;
    }
    return switch (path) {
      case "/health" ->
          Route.get((_, answer) ->
              answer.whole(
                  HttpResponseStatus.SERVICE_UNAVAILABLE,
                  HttpResponder.JSON,
                  "{\"health\":\"false\"}"));
      // A liveness probe must not restart a node that reads a large file.
      case "/livez", "/livez/serializable_read" ->
          Route.get((_, answer) -> Probes.answer(answer, true, "ok"));
      case "/ready", "/readyz", "/leader" ->
          Route.get((_, answer) -> Probes.answer(answer, false, refusal.get().text()));
      default -> CLOSED;
    };
  }
}
