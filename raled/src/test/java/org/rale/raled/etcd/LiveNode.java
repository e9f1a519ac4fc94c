package org.rale.raled.etcd;

import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rale.Rale;
import org.rale.raled.LoneNode;
import org.rale.raled.io.RequestHandler;
import org.rale.request.Request;
import org.rale.request.Response;

/** A cluster of one node, with the server for clients of etcd in front of it. */
final class LiveNode {
  private record Diversion(Predicate<Request> requests, RequestHandler handler) {}

  private volatile @Nullable Diversion diversion;
  private final Rale rale;
  final ScriptedServer server;
  final ManagedChannel channel;

  LiveNode(Path directory) throws Exception {
    rale = LoneNode.create(directory, () -> {});
    LoneNode.start(rale);
    server = new ScriptedServer(this::submit, rale::view, rale::appliedIndex, rale::revision);
    channel = server.grpc();
  }

  private void submit(Request request, int timeoutMs, Consumer<Response> reply) {
    Diversion now = diversion;
    if (now != null && now.requests().test(request)) {
      now.handler().submit(request, timeoutMs, reply);
    } else {
      rale.submit(request, timeoutMs, reply);
    }
  }

  /** Gives these requests of the server to the handler instead of the node. */
  void divert(Predicate<Request> requests, RequestHandler handler) {
    diversion = new Diversion(requests, handler);
  }

  /** Shows each request of the server to the observer, before the node gets it. */
  void observe(Consumer<Request> observer) {
    divert(
        request -> true,
        (request, timeoutMs, reply) -> {
          observer.accept(request);
          rale.submit(request, timeoutMs, reply);
        });
  }

  void divertNothing() {
    diversion = null;
  }

  Response carryOut(Request request) {
    CompletableFuture<Response> response = new CompletableFuture<>();
    rale.submit(request, 20_000, response::complete);
    return response.join();
  }

  /** Carries out a command of the text protocol. */
  String command(String line) throws InterruptedException {
    return rale.processCommand(line);
  }

  public void close() throws Exception {
    channel.shutdownNow();
    server.close();
    rale.close();
  }
}
