package org.rale.raled.etcd;

import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.rale.raled.etcd.service.EtcdNode;
import org.rale.raled.http.HttpResponder;
import org.rale.raled.http.Route;
import org.rale.raled.io.RequestHandler;
import org.rale.replica.ClusterView;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** etcd's probes over HTTP: {@code /health}, {@code /livez} and {@code /readyz}. */
record HealthRoutes(RequestHandler requests, EtcdNode node) {
  private static final String PASSED = "ok";

  /** etcd's checks, under its names. */
  private enum Check {
    /** The node's loop answers. That needs no other node. */
    SERIALIZABLE_READ,
    LINEARIZABLE_READ,
    NON_LEARNER;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private static final Map<String, List<Check>> PATHS =
      Map.of(
          "/livez", List.of(Check.SERIALIZABLE_READ),
          "/livez/serializable_read", List.of(Check.SERIALIZABLE_READ),
          "/readyz", List.of(Check.values()),
          "/readyz/serializable_read", List.of(Check.SERIALIZABLE_READ),
          "/readyz/linearizable_read", List.of(Check.LINEARIZABLE_READ),
          "/readyz/non_learner", List.of(Check.NON_LEARNER));

  /** Returns the route of a path, or null. */
  @Nullable Route route(String path) {
    if (path.equals("/health")) {
      return Route.get(this::health);
    }
    List<Check> checks = PATHS.get(path);
    return checks == null ? null : Route.get((request, answer) -> probe(checks, request, answer));
  }

  private void health(FullHttpRequest request, HttpResponder answer) {
    boolean local = parameters(request).getOrDefault("serializable", List.of()).contains("true");
    run(local ? Check.SERIALIZABLE_READ : Check.LINEARIZABLE_READ)
        .thenAccept(result -> {
          boolean healthy = result.equals(PASSED);
          send(answer, healthy, HttpResponder.JSON, "{\"health\":\"" + healthy + "\"}");
        });
  }

  private void probe(List<Check> all, FullHttpRequest request, HttpResponder answer) {
    Map<String, List<String>> parameters = parameters(request);
    List<String> excluded = parameters.getOrDefault("exclude", List.of());
    List<Check> checks =
        all.stream().filter(check -> !excluded.contains(check.toString())).toList();
    List<CompletableFuture<String>> results = checks.stream().map(this::run).toList();
    CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
        .thenRun(() -> {
          StringBuilder lines = new StringBuilder();
          boolean passed = true;
          for (int i = 0; i < checks.size(); i++) {
            String result = results.get(i).join();
            passed &= result.equals(PASSED);
            lines
                .append(result.equals(PASSED) ? "[+]" : "[-]")
                .append(checks.get(i))
                .append(' ')
                .append(result)
                .append('\n');
          }
          String details = !passed || parameters.containsKey("verbose") ? lines.toString() : "";
          send(answer, passed, HttpResponder.TEXT, passed ? details + PASSED + "\n" : details);
        });
  }

  /** The result is {@link #PASSED}, or says what has failed. */
  private CompletableFuture<String> run(Check check) {
    CompletableFuture<Response> response = new CompletableFuture<>();
    switch (check) {
      case SERIALIZABLE_READ ->
          requests.submit(new Request.Ping(), EtcdNode.TIMEOUT_MS, response::complete);
      case LINEARIZABLE_READ -> node.probe(response::complete);
      case NON_LEARNER -> {
        return CompletableFuture.completedFuture(
            isLearner() ? "failed: the node has no vote yet" : PASSED);
      }
    }
    return response.thenApply(
        done -> done instanceof Failed failed ? "failed: " + failed.message() : PASSED);
  }

  private boolean isLearner() {
    ClusterView view = node.view();
    return view.membership().members().stream()
        .anyMatch(member -> member.id() == view.self().nodeId() && !member.voter());
  }

  /** A query that can't be decoded counts as none, which leaves out no check. */
  private static Map<String, List<String>> parameters(FullHttpRequest request) {
    try {
      return new QueryStringDecoder(request.uri()).parameters();
    } catch (IllegalArgumentException _) {
      return Map.of();
    }
  }

  private static void send(HttpResponder answer, boolean good, String type, String text) {
    HttpResponseStatus status =
        good ? HttpResponseStatus.OK : HttpResponseStatus.SERVICE_UNAVAILABLE;
    answer.session().execute(() -> answer.whole(status, type, text));
  }
}
