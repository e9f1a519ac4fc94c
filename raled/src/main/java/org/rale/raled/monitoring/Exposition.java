package org.rale.raled.monitoring;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufOutputStream;
import io.netty.buffer.Unpooled;
import io.prometheus.metrics.expositionformats.ExpositionFormatWriter;
import io.prometheus.metrics.expositionformats.ExpositionFormats;
import io.prometheus.metrics.instrumentation.jvm.JvmGarbageCollectorMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmMemoryMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmRuntimeInfoMetric;
import io.prometheus.metrics.instrumentation.jvm.JvmThreadsMetrics;
import io.prometheus.metrics.instrumentation.jvm.ProcessMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;
import org.rale.NodeMetrics;

/**
 * Writes the metrics of the node, of PostgreSQL and of the virtual machine in the formats of
 * Prometheus.
 */
final class Exposition {
  private final ExpositionFormats formats = ExpositionFormats.init();
  private final PrometheusRegistry machine = new PrometheusRegistry();
  private final MonitoredNode node;
  private final PostgresSnapshots postgres;

  /**
   * @param type the content type
   */
  record Page(String type, ByteBuf text) {}

  Exposition(MonitoredNode node) {
    this.node = node;
    this.postgres = new PostgresSnapshots(node);
    JvmMemoryMetrics.builder().register(machine);
    JvmGarbageCollectorMetrics.builder().register(machine);
    JvmThreadsMetrics.builder().register(machine);
    JvmRuntimeInfoMetric.builder().register(machine);
    ProcessMetrics.builder().register(machine);
  }

  /**
   * @param withKeys whether the caller may see the metrics that come from keys in the store
   * @param accept the header of the request, which chooses the format
   */
  Page write(NodeMetrics metrics, boolean withKeys, @Nullable String accept) {
    MetricSnapshots.Builder all = MetricSnapshots.builder();
    new NodeSnapshots(all).add(node, metrics);
    postgres.add(all, withKeys);
    machine.scrape().forEach(all::metricSnapshot);
    ExpositionFormatWriter writer = writer(accept);
    ByteBuf text = Unpooled.buffer(32 << 10);
    try (ByteBufOutputStream out = new ByteBufOutputStream(text)) {
      writer.write(out, all.build());
    } catch (IOException e) {
      throw new UncheckedIOException("writing to a buffer in memory failed", e);
    }
    return new Page(writer.getContentType(), text);
  }

  /** Prometheus may prefer protobuf. It accepts text as well, and that needs no further library. */
  private ExpositionFormatWriter writer(@Nullable String accept) {
    ExpositionFormatWriter openMetrics = formats.getOpenMetricsTextFormatWriter();
    return accept != null && openMetrics.accepts(accept)
        ? openMetrics
        : formats.getPrometheusTextFormatWriter();
  }
}
