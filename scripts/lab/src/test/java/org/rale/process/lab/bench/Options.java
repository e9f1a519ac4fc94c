package org.rale.process.lab.bench;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.rale.process.lab.ClusterSpec;
import org.rale.process.lab.Database;
import org.rale.process.lab.PatroniCluster;
import org.rale.process.lab.PgCluster;

/** The script's options, which it has checked and passes as system properties. */
final class Options {
  static final String SYSTEM = text("system");
  static final String FAILOVER = text("failover");
  static final List<Integer> SERVERS = list("servers").stream().map(Integer::valueOf).toList();
  static final List<String> FAULTS = list("faults");
  static final List<String> CLIENTS = list("clients").stream().distinct().toList();
  static final List<HarmlessEvent> EVENTS =
      list("events").stream().map(HarmlessEvent::named).toList();
  static final List<Dimension> DIMENSIONS =
      list("dimensions").stream()
          .filter(name -> !name.isEmpty())
          .map(name -> Dimension.valueOf(name.toUpperCase(Locale.ROOT)))
          .toList();
  static final List<String> COMMANDS =
      list("commands").stream().filter(size -> !size.isEmpty()).toList();
  static final Map<String, Integer> SHORTEST_PATRONI =
      Map.of("ttl", 20, "loop_wait", 2, "retry_timeout", 5);
  static final long SEED = Long.parseLong(text("seed"));
  static final Duration PAUSE = Duration.ofSeconds(Long.parseLong(text("pause")));
  static final Duration AGE = Duration.ofSeconds(Long.parseLong(text("age")));
  static final int RUNS = Integer.parseInt(text("runs"));
  static final boolean CHECKPOINT = Boolean.parseBoolean(text("checkpoint"));
  static final boolean KEEP = Boolean.parseBoolean(text("keep"));

  // These are 0 unless they were given.
  static final int SOAK_MINUTES = Integer.parseInt(text("soak"));
  static final int RATE = Integer.parseInt(text("rate"));
  static final int PGBENCH_SECONDS = Integer.parseInt(text("pgbench"));
  static final int SITES_SECONDS = Integer.parseInt(text("sites"));
  static final int DIRTY_MEGABYTES = Integer.parseInt(text("dirty_buffers"));
  static final int PAGE_WRITES = Integer.parseInt(text("page_writes"));

  private Options() {}

  private static String text(String name) {
    return Objects.requireNonNull(System.getProperty("rale.bench." + name), name);
  }

  private static List<String> list(String name) {
    return List.of(text(name).split(","));
  }

  static ClusterSpec spec(int servers) {
    ClusterSpec standard = ClusterSpec.fromProperties();
    return new ClusterSpec(
        servers,
        "on",
        FAILOVER,
        standard.postgresql(),
        null,
        standard.releases(),
        List.of("shared_buffers = " + (128 + DIRTY_MEGABYTES) + "MB"),
        // The lock must outlast a run of pgbench for which its agent is suspended.
        PGBENCH_SECONDS == 0
            ? List.of("http_port = 8008")
            : List.of(
                "http_port = 8008",
                "ttl = " + (30 + PGBENCH_SECONDS),
                "health_timeout = " + (30 + PGBENCH_SECONDS)),
        Database.TIDY);
  }

  static PgCluster newCluster(int servers) {
    ClusterSpec spec = spec(servers);
    return switch (SYSTEM) {
      case "patroni" -> new PatroniCluster(spec, Map.of());
      case "patroni-short" -> new PatroniCluster(spec, SHORTEST_PATRONI);
      default -> new PgCluster(spec);
    };
  }
}
