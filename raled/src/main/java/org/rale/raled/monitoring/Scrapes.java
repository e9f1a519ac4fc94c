package org.rale.raled.monitoring;

import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rale.NodeMetrics;
import org.rale.raled.http.HttpResponder;
import org.rale.raled.io.Workers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers Prometheus. The text is written on a separate thread, because the JVM's metrics take a
 * while. The thread and the client library are loaded by the first scrape.
 */
final class Scrapes implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Scrapes.class);

  private static final int MAX_WAITING = 16;

  private final MonitoredNode node;
  private final Predicate<HttpResponder> readsKeys;

  private final ThreadPoolExecutor writer = Workers.pool("rale-metrics", 1, MAX_WAITING);

  /** Used by the writer's thread alone. */
  private @Nullable Exposition exposition;

  Scrapes(MonitoredNode node, Predicate<HttpResponder> readsKeys) {
    this.readsKeys = readsKeys;
    this.node = node;
  }

  void serve(FullHttpRequest request, HttpResponder answer) {
    String accept = request.headers().get(HttpHeaderNames.ACCEPT);
    Probes.<Optional<NodeMetrics>>query(
        answer.session(),
        reply -> node.metrics(metrics -> reply.accept(Optional.of(metrics))),
        Optional.empty(),
        metrics -> {
          if (metrics.isEmpty()) {
            Probes.answer(answer, false, "the node does not answer; read its log");
          } else {
            write(metrics.get(), accept, answer);
          }
        });
  }

  private void write(NodeMetrics metrics, @Nullable String accept, HttpResponder answer) {
    boolean withKeys = readsKeys.test(answer);
    try {
      writer.execute(() -> writeNow(metrics, withKeys, accept, answer));
    } catch (RejectedExecutionException _) {
      Probes.answer(answer, false, "too many concurrent requests for metrics");
    }
  }

  private void writeNow(
      NodeMetrics metrics, boolean withKeys, @Nullable String accept, HttpResponder answer) {
    Exposition.Page page;
    try {
      if (exposition == null) {
        exposition = new Exposition(node);
      }
      page = exposition.write(metrics, withKeys, accept);
    } catch (RuntimeException | LinkageError e) {
      // A class is missing if an upgrade has replaced the jars of this process. It serves clients
      // until it is restarted, and must not end for want of metrics.
      log.error("the metrics could not be written", e);
      answer
          .session()
          .execute(
              () -> Probes.answer(answer, false, "the metrics could not be written; read the log"));
      return;
    }
    answer.session().execute(() -> answer.whole(HttpResponseStatus.OK, page.type(), page.text()));
  }

  @Override
  public void close() {
    writer.shutdownNow();
  }
}
