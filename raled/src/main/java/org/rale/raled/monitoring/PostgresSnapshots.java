package org.rale.raled.monitoring;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.NearMisses;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SlotClient;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.raled.io.CachedValue;
import org.rale.raled.postgres.PostgresCluster;
import org.rale.raled.postgres.PostgresCluster.Agent;
import org.rale.raled.postgres.PostgresCluster.Server;
import org.rale.raled.postgres.PostgresKeys;

/**
 * The metrics of the PostgreSQL clusters in the store. A figure that is not known has no series.
 *
 * <p>Labels are names that clients wrote. {@link PostgresKeys} bounds their number.
 */
final class PostgresSnapshots {
  private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final int MAX_NAME_CHARS = 100;

  private enum Gauge {
    VIEW("1 for what this scrape shows of PostgreSQL: current, partial, stale or forbidden."),
    PROBLEMS("The problems that rale-pg check reports, by code, severity and server."),
    HAS_PRIMARY(
        "1 if a server holds the lock and runs as the primary. A following site has no series."),
    FAILOVER_CANDIDATES("The standbys that could take over."),
    SERVERS_MISSING("The servers of the cluster whose agents are not running."),
    MAINTENANCE("1 while failover is paused."),
    ARCHIVE_FAILING("1 while the primary's archive_command fails."),
    UNARCHIVED_WAL_AGE_SECONDS(
        "How long the oldest completed WAL segment has waited for the archive."),
    WRITES_WAITING("1 while commits wait because there is no synchronous standby."),
    TIMELINE("The timeline of the primary, or of the last one."),
    LAST_PROMOTION_TIMESTAMP_SECONDS("When the current timeline began, in seconds since 1970."),
    LAST_PROMOTION_PLANNED(
        "1 if it began with a switchover, a planned switch of sites, a restore, an upgrade or the"
            + " first start."),
    LAST_BACKUP_TIMESTAMP_SECONDS("When the last backup ended, in seconds since 1970."),
    STANDBY_STREAMING(
        "1 if a server other than the primary streams WAL, or only waits for its delay."),
    STANDBY_DELAYED("1 if a standby has a delay, so that its lag is intended."),
    STANDBY_LAG_BYTES("The WAL that a standby has not replayed."),
    STANDBY_LAG_SECONDS("How long a standby has been behind the primary."),
    SITE_FOLLOWING("1 if the cluster follows the other site, and 0 if it is the one that writes."),
    SITE_LOSS_SECONDS("The seconds of commits that the loss of the writing site would cost."),
    SLOT_STREAMING(
        "1 if another client streams WAL through its physical slot, and is not stalled."),
    SLOT_LAG_BYTES("The WAL that the client of a physical slot has not received.");

    private final String help;

    Gauge(String help) {
      this.help = help;
    }
  }

  private final MonitoredNode node;
  private final CachedValue<Gauges> recent;

  PostgresSnapshots(MonitoredNode node) {
    this.node = node;
    this.recent = new CachedValue<>(() -> read(node), RECENT_NANOS, Runnable::run);
  }

  /**
   * Adds the metrics. Blocks while the keys are read, which happens at most once a second.
   *
   * @param allowed whether the caller may read the keys
   */
  void add(MetricSnapshots.Builder all, boolean allowed) {
    Gauges gauges;
    if (!allowed) {
      gauges = new Gauges().view("forbidden");
    } else if (node.view().leaderId() < 0) {
      gauges = new Gauges().view("stale");
    } else {
      gauges = recent.get().join();
    }
    gauges.points.forEach((gauge, points) -> {
      GaugeSnapshot.Builder snapshot =
          GaugeSnapshot.builder()
              .name("rale_pg_" + gauge.name().toLowerCase(Locale.ROOT))
              .help(gauge.help);
      points.forEach(snapshot::dataPoint);
      all.metricSnapshot(snapshot.build());
    });
    count(
        all,
        gauges,
        "freezes",
        "How often a primary was frozen, and went on.",
        NearMisses::freezes);
    count(
        all,
        gauges,
        "challenges",
        "How often a primary has rejected a standby's challenge.",
        NearMisses::challenges);
  }

  private static void count(
      MetricSnapshots.Builder all,
      Gauges reading,
      String name,
      String help,
      ToLongFunction<NearMisses> count) {
    CounterSnapshot.Builder snapshot = CounterSnapshot.builder().name("rale_pg_" + name).help(help);
    reading.nearMisses.forEach((labels, misses) ->
        snapshot.dataPoint(
            CounterSnapshot.CounterDataPointSnapshot.builder()
                .value((double) count.applyAsLong(misses))
                .labels(labels)
                .build()));
    if (!reading.nearMisses.isEmpty()) {
      all.metricSnapshot(snapshot.build());
    }
  }

  private static Gauges read(MonitoredNode node) {
    Gauges gauges = new Gauges();
    if (!PostgresKeys.confirmCurrent(node)) {
      return gauges.view("stale");
    }
    PostgresKeys.Found found = PostgresKeys.find(node);
    boolean whole = found.extent() != PostgresKeys.Extent.PART;
    // Patroni's /service/a/ and /a/ have the same name, and a duplicate series fails the scrape.
    Set<Labels> seen = new HashSet<>();
    for (PostgresCluster cluster : found.clusters()) {
      Labels labels =
          Labels.of(
              "agent",
              cluster.agent().title.toLowerCase(Locale.ROOT),
              "pg_cluster",
              label(cluster.name()));
      if (fits(cluster) && seen.add(labels)) {
        gauges.cluster(cluster, labels);
      } else {
        whole = false;
      }
    }
    return gauges.view(whole ? "current" : "partial");
  }

  /** A server that was left out may be the primary, so the rest would raise false alarms. */
  private static boolean fits(PostgresCluster cluster) {
    return cluster.leftOut() == 0
        && cluster.chosen().length() <= MAX_NAME_CHARS
        && cluster.name().length() <= MAX_NAME_CHARS
        && cluster.servers().stream().allMatch(server -> server.name().length() <= MAX_NAME_CHARS)
        && cluster.servers().stream().map(server -> label(server.name())).distinct().count()
            == cluster.servers().size();
  }

  /**
   * The formats escape a line feed, but no other control character. Those would act on the terminal
   * of whoever reads the metrics.
   */
  private static String label(String name) {
    return name.replaceAll("[\\p{Cc}&&[^\\n]]", "\uFFFD");
  }

  /** The series of one reading. */
  private static final class Gauges {
    final Map<Gauge, List<GaugeDataPointSnapshot>> points = new EnumMap<>(Gauge.class);
    final Map<Labels, NearMisses> nearMisses = new HashMap<>();

    Gauges view(String state) {
      flag(Gauge.VIEW, Labels.of("state", state), true);
      return this;
    }

    void cluster(PostgresCluster cluster, Labels labels) {
      problems(cluster.diagnosis(), labels);
      flag(Gauge.MAINTENANCE, labels, cluster.paused());
      SiteSummary site = cluster.diagnosis().site();
      if (site.isPaired()) {
        flag(Gauge.SITE_FOLLOWING, labels, cluster.follows());
        number(Gauge.SITE_LOSS_SECONDS, labels, site.lossSeconds());
      }
      // Rules that were written for a single site must not demand a primary of a following one.
      if (!cluster.follows()) {
        flag(Gauge.HAS_PRIMARY, labels, cluster.hasPrimary());
        number(Gauge.FAILOVER_CANDIDATES, labels, cluster.candidates());
        number(Gauge.TIMELINE, labels, cluster.timeline());
      }
      cluster
          .lastPromotion()
          .filter(_ -> !cluster.follows())
          .ifPresent(last -> {
            number(
                Gauge.LAST_PROMOTION_TIMESTAMP_SECONDS,
                labels,
                Math.floorDiv(last.epochMs(), 1000));
            if (!last.cause().message().isEmpty()) {
              flag(Gauge.LAST_PROMOTION_PLANNED, labels, last.cause().isPlanned());
            }
          });
      if (cluster.diagnosis().lastBackup() != 0) {
        number(Gauge.LAST_BACKUP_TIMESTAMP_SECONDS, labels, cluster.diagnosis().lastBackup());
      }
      number(Gauge.UNARCHIVED_WAL_AGE_SECONDS, labels, cluster.diagnosis().unarchivedSeconds());
      if (cluster.agent() == Agent.RALE_PG) {
        number(Gauge.SERVERS_MISSING, labels, cluster.missing().size());
        SlotClient.of(cluster.state())
            .forEach((name, client) -> slot(client, labels.add("slot", name)));
        for (AgentReport member : cluster.state().members()) {
          Optional.ofNullable(member.agent().nearMisses())
              .ifPresent(
                  misses -> nearMisses.put(labels.add("server", label(member.name())), misses));
        }
        if (cluster.primary().isPresent()) {
          flag(
              Gauge.ARCHIVE_FAILING,
              labels,
              cluster.diagnosis().has(cluster.chosen(), ProblemCode.ARCHIVE_FAILING));
          flag(
              Gauge.WRITES_WAITING,
              labels,
              cluster.diagnosis().has(cluster.chosen(), ProblemCode.WAITING_FOR_SYNC_STANDBY));
        }
      }
      // Without a primary, there is nothing to stream from or to lag behind.
      boolean hasSource = cluster.follows() ? site.primary().isPresent() : cluster.hasPrimary();
      for (Server server : cluster.servers()) {
        if (hasSource && !server.primary()) {
          Labels standby = labels.add("server", label(server.name()));
          flag(Gauge.STANDBY_STREAMING, standby, server.well());
          if (server.delayed()) {
            flag(Gauge.STANDBY_DELAYED, standby, true);
          }
          number(Gauge.STANDBY_LAG_BYTES, standby, server.lagBytes());
          number(Gauge.STANDBY_LAG_SECONDS, standby, server.lagSeconds());
        }
      }
    }

    private void slot(SlotClient client, Labels labels) {
      SlotClient.State state = client.state();
      if (state != SlotClient.State.UNKNOWN) {
        flag(
            Gauge.SLOT_STREAMING,
            labels,
            state == SlotClient.State.STREAMING || state == SlotClient.State.BACKUP);
      }
      number(Gauge.SLOT_LAG_BYTES, labels, client.lagBytes());
    }

    private void problems(Diagnosis diagnosis, Labels cluster) {
      Map<Labels, Integer> counts = new HashMap<>();
      for (Problem problem : diagnosis.problems()) {
        Labels labels =
            cluster.add("code", problem.code().word()).add("severity", problem.severity().word());
        counts.merge(labels.add("server", label(problem.subject())), 1, Integer::sum);
      }
      counts.forEach((labels, count) -> number(Gauge.PROBLEMS, labels, count));
    }

    private void flag(Gauge gauge, Labels labels, boolean value) {
      number(gauge, labels, value ? 1 : 0);
    }

    private void number(Gauge gauge, Labels labels, long value) {
      if (value >= 0) {
        points
            .computeIfAbsent(gauge, _ -> new ArrayList<>())
            .add(GaugeDataPointSnapshot.builder().value((double) value).labels(labels).build());
      }
    }
  }
}
