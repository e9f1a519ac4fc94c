package org.rale.process.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.Fault;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Server;

/** Measures a cluster that has grown in one {@link Dimension}. It fails if that harms a server. */
final class Sizes {
  private static final String ROW = "%-11s %7s %10s %10s %9s %6s %6s %12s %9s%n";
  private static final Duration PERIOD = Duration.ofSeconds(15);

  private Sizes() {}

  static void printHeader() {
    System.out.printf(
        ROW,
        "dimension",
        "size",
        "primary %",
        "standby %",
        "agent MB",
        "list",
        "check",
        "backup list",
        "failover");
  }

  static void measure(PgCluster cluster, Dimension dimension, int size) {
    Server primary = cluster.primary();
    List<Server> standbys = cluster.standbys();
    List<Processes> watched =
        cluster.servers().stream()
            .flatMap(server -> Stream.of(server.agent(), server.postmaster()))
            .toList();
    dimension.grow(cluster, size);
    cluster.awaitHealthy();
    cluster.moveStoreLeader(primary);

    Fault quiet = cluster.load().rest();
    // Java compiles, and the agents examine what has changed. New databases take several rounds.
    Fault.SELF_HEALING.healAfter(PERIOD.multipliedBy(dimension == Dimension.DATABASES ? 3 : 1));
    Processes first = primary.agent();
    Processes second = standbys.get(0).agent();
    Duration firstBefore = first.processorTime();
    Duration secondBefore = second.processorTime();
    Fault.SELF_HEALING.healAfter(PERIOD);
    String firstShare = share(first.processorTime().minus(firstBefore));
    String secondShare = share(second.processorTime().minus(secondBefore));
    String list = time(primary, "Cluster main", "list");
    String check = time(primary, ": cluster main", "check");
    String backups =
        dimension == Dimension.BACKUPS ? time(primary, "20191231-000000F", "backup", "list") : "";
    long megabytes =
        Footprints.field(primary.read("/proc/" + first.pid() + "/status"), "RssAnon") / 1024;
    assertThat(watched).as("the agents and servers still run").allMatch(Processes::isAlive);

    quiet.heal();
    cluster.awaitHealthy();
    watched =
        standbys.stream()
            .flatMap(server -> Stream.of(server.agent(), server.postmaster()))
            .toList();
    Baseline before = cluster.baseline();
    // Ending thousands of processes would take the processors from the standby, so it is only cut
    // off.
    primary.link().cut();
    Server successor = cluster.awaitNewPrimary(primary);
    cluster.awaitWritesAfter(Duration.ofSeconds(7));
    Duration gap = before.longestGap();
    assertThat(watched).as("the other agents and servers still run").allMatch(Processes::isAlive);
    assertThat(cluster.load().missingOn(successor)).isEmpty();
    assertThat(cluster.violations()).isEmpty();
    System.out.printf(
        ROW,
        dimension.name().toLowerCase(Locale.ROOT),
        size,
        firstShare,
        secondShare,
        megabytes,
        list,
        check,
        backups,
        PgFailoverBench.seconds(gap));
  }

  private static String share(Duration used) {
    return String.format(Locale.ROOT, "%.1f", 100.0 * used.toMillis() / PERIOD.toMillis());
  }

  private static String time(Server server, String expected, String... command) {
    long began = System.nanoTime();
    assertThat(server.ralePg(command).output()).contains(expected).doesNotContain("CRITICAL");
    return PgFailoverBench.seconds(Duration.ofNanos(System.nanoTime() - began));
  }
}
