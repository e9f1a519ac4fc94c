package org.rale.raled.monitoring;

import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot.InfoDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.rale.HeapBudget;
import org.rale.NodeMetrics;
import org.rale.dstore.StoreLimits;
import org.rale.loop.Durations;
import org.rale.raft.Member;
import org.rale.raft.PeerStatus;
import org.rale.raft.RaftStatus;
import org.rale.raled.auth.AccessCounters;
import org.rale.raled.security.CertificateUsage;
import org.rale.replica.ReplicaMetrics;
import org.rale.request.PathInfo;
import org.rale.wire.Identity;

/**
 * Gives the node's figures their names. Labels are commands, error codes, states and members: never
 * what a client wrote.
 */
record NodeSnapshots(MetricSnapshots.Builder all) {
  private static final double MICROS = 1e6;

  void add(MonitoredNode node, NodeMetrics metrics) {
    ReplicaMetrics replica = metrics.replica();
    Identity self = node.view().self();
    MonitoredNode.Figures figures = node.figures();
    info("rale_build", "The release of RALE.", Labels.of("version", figures.version()));
    info(
        "rale_node",
        "This node and its cluster.",
        Labels.of(
            "node_id",
            Integer.toString(self.nodeId()),
            "node_name",
            figures.name(),
            "cluster_id",
            String.format(Locale.ROOT, "%016x", self.clusterId())));
    cluster(replica, metrics.leaderChanges());
    gauge(
        "rale_cluster_warning",
        "1 while two clusters claim the same node.",
        replica.clusterWarning() || figures.clusterWarning() ? 1 : 0);
    peers(node, replica.raft());
    data(figures.maxSizeBytes(), metrics);
    requests(metrics.requests());
    gauge("rale_clients", "Open client connections.", figures.clients());
    limits(replica, figures.connectionsShare());
    gauge(
        "rale_clients_plain",
        "Those over TCP without TLS; with allow_plain, at least 1 for a minute after one was"
            + " served.",
        figures.plainClients());
    gauge(
        "rale_links_unprotected",
        "Links to other nodes that lack a protection enabled on this node, such as TLS.",
        figures.unprotectedLinks());
    gauge(
        "rale_links_former_secret",
        "Links to other nodes that use a shared secret other than this node's first.",
        figures.formerSecretLinks());
    counter(
        "rale_datagrams_rejected",
        "Datagrams that were malformed, not from a member, forged or replayed.",
        figures.rejectedDatagrams());
    certificates(figures.certificatesUsed());
    figures
        .certificateExpires()
        .ifPresent(end ->
            gauge(
                "rale_certificate_expiry_timestamp_seconds",
                "When the certificate of this node expires, in seconds since 1970.",
                end.getEpochSecond()));
    access(figures.access());
    histogram(
        "rale_sync_duration_seconds",
        "How long it took to write a batch of entries to cluster.db and sync it.",
        metrics.syncs());
  }

  private void cluster(ReplicaMetrics replica, long leaderChanges) {
    RaftStatus raft = replica.raft();
    boolean leads = raft.leaderId() == replica.nodeId();
    gauge("rale_has_leader", "1 if this node knows a leader.", raft.leaderId() < 0 ? 0 : 1);
    gauge("rale_is_leader", "1 if this node leads.", leads ? 1 : 0);
    counter(
        "rale_leader_changes",
        "The number of leader changes that this node has seen.",
        leaderChanges);
    gauge("rale_term", "The present term.", raft.term());
    gauge("rale_voters", "The members that vote.", raft.membership().voters().size());
    gauge(
        "rale_voters_online",
        "The voters that are linked to this node, itself included.",
        replica.votersOnline());
    gauges(
        "rale_state",
        "1 for the current state of this node, as shown by STATUS.",
        List.of(point(1, Labels.of("state", replica.state()))));
    counter(
        "rale_entries_committed",
        "The log index up to which this node knows the entries to be committed.",
        raft.commitIndex());
    counter(
        "rale_entries_applied",
        "The log index up to which the entries are applied to this node's table.",
        raft.appliedIndex());
  }

  private void peers(MonitoredNode node, RaftStatus raft) {
    List<GaugeDataPointSnapshot> roundTrips = new ArrayList<>();
    for (Member member : raft.membership().members()) {
      PathInfo path = node.path(member.id());
      if (path.rttMicros() != PathInfo.UNKNOWN) {
        roundTrips.add(point(path.rttMicros() / MICROS, peer(member.id())));
      }
    }
    gauges(
        "rale_peer_round_trip_seconds",
        "The smoothed round trip to another member, while datagrams reach it.",
        roundTrips);
    gauges(
        "rale_peer_lag_entries",
        "At the leader: how many log entries another member lacks.",
        raft.peers().stream()
            .filter(PeerStatus::isLagKnown)
            .map(each -> point((double) (raft.lastIndex() - each.match()), peer(each.id())))
            .toList());
  }

  private static Labels peer(int id) {
    return Labels.of("peer", Integer.toString(id));
  }

  private void data(long maxSizeBytes, NodeMetrics metrics) {
    ReplicaMetrics replica = metrics.replica();
    gauge("rale_keys", "The keys in the table.", replica.keys());
    gauge(
        "rale_live_bytes",
        "The size of the live data, which max_size limits.",
        replica.liveBytes());
    if (maxSizeBytes > 0) {
      gauge("rale_max_size_bytes", "The setting max_size, if there is one.", maxSizeBytes);
    }
    gauge(
        "rale_data_memory_bytes",
        "The part of the Java heap that the data takes.",
        replica.memoryBytes());
    if (replica.memoryLimitBytes() > 0) {
      gauge(
          "rale_data_memory_limit_bytes",
          "The limit of the data in memory, which follows from the heap of the smallest voter.",
          replica.memoryLimitBytes());
    }
    gauge("rale_file_bytes", "How much of cluster.db is in use.", metrics.fileBytes());
    gauge("rale_leases", "The leases in the table.", replica.leases());
    gauge("rale_watches", "Requests that wait for a change of a key.", replica.watches());
  }

  private void limits(ReplicaMetrics replica, double connections) {
    double leases = (double) replica.unreservedLeases() / StoreLimits.MAX_LEASES;
    double watches = (double) replica.watches() / HeapBudget.ofProcess().waitingRequests();
    gauges(
        "rale_limit_usage_ratio",
        "The part of a limit that clients use, from 0 to 1.",
        List.of(
            point(connections, Labels.of("limit", "connections")),
            point(leases, Labels.of("limit", "leases")),
            point(Math.min(1, watches), Labels.of("limit", "watches"))));
  }

  private void requests(NodeMetrics.Requests requests) {
    counters(
        "rale_requests",
        "Requests from this node's clients, by command.",
        counts(requests.byCommand(), command -> Labels.of("command", command)));
    counters(
        "rale_requests_failed",
        "Requests that were refused or failed, by the error code of the protocol.",
        counts(requests.errors(), code -> Labels.of("code", code.name())));
    gauge("rale_changes_pending", "Changes without a reply yet.", requests.pendingChanges());
    counter(
        "rale_changes_failed",
        "Changes that the cluster could not make, or whose outcome is unknown.",
        requests.failedChanges());
    histogram(
        "rale_commit_duration_seconds",
        "How long a change took, from its request to its reply.",
        requests.commits());
  }

  private void access(AccessCounters access) {
    counter(
        "rale_requests_without_login",
        "Requests that came over TCP without a login, and that require_auth refuses.",
        access.withoutLogin());
    counter("rale_logins_failed", "Logins with a wrong user or password.", access.loginsFailed());
    counter(
        "rale_requests_forbidden",
        "Requests from users without permission, which require_auth refuses.",
        access.forbidden());
    counters(
        "rale_requests_former_password",
        "Requests authenticated with a former password, by user.",
        counts(access.formerPassword(), user -> Labels.of("user", user)));
  }

  private void certificates(Map<CertificateUsage.Name, Instant> lastUsed) {
    gauges(
        "rale_certificate_used_timestamp_seconds",
        "When a client or node last had a connection with this certificate, in seconds since 1970.",
        lastUsed.entrySet().stream()
            .map(use -> point((double) use.getValue().getEpochSecond(), labels(use.getKey())))
            .toList());
  }

  private static Labels labels(CertificateUsage.Name name) {
    return Labels.of(
        "subject", name.subject(), "issuer", name.issuer(), "expires", name.expires().toString());
  }

  private void info(String name, String help, Labels labels) {
    all.metricSnapshot(
        new InfoSnapshot(
            new MetricMetadata(name, help), List.of(new InfoDataPointSnapshot(labels))));
  }

  private void gauge(String name, String help, long value) {
    gauges(name, help, List.of(point((double) value, Labels.EMPTY)));
  }

  private void gauges(String name, String help, List<GaugeDataPointSnapshot> points) {
    all.metricSnapshot(new GaugeSnapshot(new MetricMetadata(name, help), points));
  }

  private void counter(String name, String help, long value) {
    counters(name, help, List.of(count(value, Labels.EMPTY)));
  }

  private void counters(String name, String help, List<CounterDataPointSnapshot> points) {
    all.metricSnapshot(new CounterSnapshot(new MetricMetadata(name, help), points));
  }

  private static <K> List<CounterDataPointSnapshot> counts(
      Map<K, Long> counts, Function<K, Labels> labels) {
    return counts.entrySet().stream()
        .map(each -> count(each.getValue(), labels.apply(each.getKey())))
        .toList();
  }

  private void histogram(String name, String help, Durations.Histogram histogram) {
    ClassicHistogramBuckets.Builder buckets = ClassicHistogramBuckets.builder();
    List<Long> bounds = histogram.boundsMicros();
    for (int i = 0; i < bounds.size(); i++) {
      buckets.bucket(bounds.get(i) / MICROS, histogram.counts().get(i));
    }
    buckets.bucket(Double.POSITIVE_INFINITY, histogram.counts().get(bounds.size()));
    HistogramDataPointSnapshot point =
        HistogramDataPointSnapshot.builder()
            .classicHistogramBuckets(buckets.build())
            .sum(histogram.sumMicros() / MICROS)
            .build();
    all.metricSnapshot(new HistogramSnapshot(new MetricMetadata(name, help), List.of(point)));
  }

  private static GaugeDataPointSnapshot point(double value, Labels labels) {
    return GaugeDataPointSnapshot.builder().value(value).labels(labels).build();
  }

  private static CounterDataPointSnapshot count(long value, Labels labels) {
    return CounterDataPointSnapshot.builder().value((double) value).labels(labels).build();
  }
}
