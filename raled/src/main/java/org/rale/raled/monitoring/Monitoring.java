package org.rale.raled.monitoring;

import org.jspecify.annotations.Nullable;
import org.rale.raled.http.Route;

/** Finds what is behind the paths for monitoring. */
public final class Monitoring implements AutoCloseable {
  private final Probes probes;
  private final RestApi api;
  private final Management management;
  private final Scrapes scrapes;

  public Monitoring(MonitoredNode node) {
    this.probes = new Probes(node);
    this.api = new RestApi(probes);
    this.management = new Management(node);
    this.scrapes = new Scrapes(node);
  }

  /** What is behind a path, or null. */
  public @Nullable Route route(String path) {
    return switch (path) {
      case "/ready" -> Route.get((request, answer) -> probes.ready(answer));
      case "/leader" -> Route.get((request, answer) -> probes.leader(answer));
      case "/metrics", RestApi.PATH + "metrics" -> Route.get(scrapes::serve);
      default ->
          path.startsWith(RestApi.PATH) ? api.route(path.substring(RestApi.PATH.length())) : null;
    };
  }

  /** What an administrator may do at a path beyond its {@link #route}, or null. */
  public @Nullable Route management(String path) {
    return path.startsWith(RestApi.PATH)
        ? management.route(path.substring(RestApi.PATH.length()))
        : null;
  }

  @Override
  public void close() {
    scrapes.close();
  }
}
