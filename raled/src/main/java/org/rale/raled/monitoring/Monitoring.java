package org.rale.raled.monitoring;

import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rale.raled.http.HttpResponder;
import org.rale.raled.http.Route;

/** The routes of the probes, the metrics and the REST API. */
public final class Monitoring implements AutoCloseable {
  private final Probes probes;
  private final RestApi api;

  private final Scrapes scrapes;

  /**
   * @param readsKeys whether a caller may see the metrics that come from keys in the store
   */
  public Monitoring(MonitoredNode node, Predicate<HttpResponder> readsKeys) {
    this.probes = new Probes(node);
    this.api = new RestApi(node, probes);
    this.scrapes = new Scrapes(node, readsKeys);
  }

  /** The route of a path, or null. */
  public @Nullable Route route(String path) {
    return switch (path) {
      case "/ready" -> Route.get((_, answer) -> probes.ready(answer));
      case "/leader" -> Route.get((_, answer) -> probes.leader(answer));
      case "/metrics", RestApi.PATH + "metrics" -> Route.get(scrapes::serve);
      default -> api.route(path);
    };
  }

  /** The additional route of a path for administrators, or null. */
  public @Nullable Route management(String path) {
    return api.management(path);
  }

  @Override
  public void close() {
    scrapes.close();
  }
}
