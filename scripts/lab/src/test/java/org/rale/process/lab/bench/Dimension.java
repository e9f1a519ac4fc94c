package org.rale.process.lab.bench;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.rale.agentkeys.ArchiveBacklog;
import org.rale.agentkeys.Key;
import org.rale.process.Until;
import org.rale.process.lab.ClusterSpec;
import org.rale.process.lab.Database;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Release;
import org.rale.process.lab.Server;
import org.rale.process.lab.Trait;

/** A way in which a cluster grows. Files that nobody reads in full are forged. */
enum Dimension {
  EMPTY(0),
  SESSIONS(200, 2000),
  DATABASES(30, 300),
  FILES(20_000, 200_000),
  TIMELINES(100, 1000),
  UNARCHIVED(3000, 30_000),
  /** Each comes with a hundred archived segments. */
  BACKUPS(100, 1000),
  SLOTS(10, 100),
  RULES(100, 1000),
  SERVERS(2, 5);

  static final String REPOSITORY = Machine.SHARED + "/backups";

  final List<Integer> sizes;

  Dimension(Integer... sizes) {
    this.sizes = List.of(sizes);
  }

  int largest() {
    return Collections.max(sizes);
  }

  List<String> settings(int size) {
    return switch (this) {
      case SESSIONS -> List.of("max_connections = " + (size + 100));
      case UNARCHIVED ->
          List.of("archive_mode = on", "archive_command = false", "wal_keep_size = 1500GB");
      case BACKUPS -> List.of("archive_mode = on");
      case SLOTS -> List.of("max_replication_slots = " + (size + 10));
      default -> List.of();
    };
  }

  PgCluster newCluster(int size) {
    boolean old = this == TIMELINES || this == UNARCHIVED || this == BACKUPS;
    return new PgCluster(
        spec(
            this == SERVERS ? size : 2,
            settings(size),
            old ? oldDatabase(this == TIMELINES ? size : 2) : Database.TIDY));
  }

  static ClusterSpec spec(int servers, List<String> settings, Database database) {
    return new ClusterSpec(
        servers,
        "on",
        "fast",
        ClusterSpec.fromProperties().postgresql(),
        null,
        Collections.nCopies(Math.max(3, servers), Release.CURRENT),
        settings,
        List.of(),
        database);
  }

  /** Returns a database whose past a {@link Forgery} can make up. */
  static Database oldDatabase(int timeline) {
    return new Database(0, Set.of(), Set.of(Trait.OLD_AGE), List.of(), timeline);
  }

  void grow(PgCluster cluster, int size) {
    Server primary = cluster.primary();
    Forgery forgery = new Forgery(primary, cluster.spec().database().timeline());
    switch (this) {
      case SESSIONS -> {
        primary.start(
            "bash",
            "-c",
            "ulimit -n hard; exec pgbench -n -t 1 -c "
                + size
                + " -f - postgres <<<'\\sleep 1000 s'");
        String count = "select count(*) from pg_stat_activity where application_name = 'pgbench'";
        Until.holds(
            "all sessions have begun",
            Duration.ofMinutes(5),
            () -> primary.yields(count, Integer.toString(size)));
      }
      case DATABASES -> {
        String strategy = primary.majorVersion() >= 15 ? " strategy file_copy" : "";
        IntStream.range(0, size)
            .forEach(number -> primary.sql("create database shop" + number + strategy));
      }
      case FILES ->
          cluster
              .servers()
              .forEach(server ->
                  server.shell(
                      "cd %s/base/1; seq 1000001 %d | xargs touch"
                          .formatted(Server.DATA, 1_000_000 + size)));
      case TIMELINES -> cluster.servers().forEach(forgery::histories);
      case UNARCHIVED -> {
        cluster
            .servers()
            .forEach(
                server -> forgery.segments(server, size, server == primary ? ".ready" : ".done"));
        // The agent derives it from the files again.
        cluster.store().delete(Key.ARCHIVE_BACKLOG.path());
        Until.holds(
            "the backlog is recorded", () -> ArchiveBacklog.of(cluster.store().state()) != null);
      }
      case BACKUPS -> {
        primary.shell("mkdir " + REPOSITORY);
        primary
            .ralePg("backup", "enable", "--repository", REPOSITORY, "--at", "never", "--yes")
            .require();
        forgery.repository(REPOSITORY, size, 100 * size);
      }
      case SLOTS -> {
        primary.sql(
            "select count(pg_create_physical_replication_slot('client' || n, true)) from generate_series(1, %d) n"
                .formatted(size));
        cluster
            .standby()
            .awaitSql(
                "select count(*) from pg_replication_slots where slot_name ^@ 'client'",
                Integer.toString(size));
      }
      case RULES -> {
        String[] rules =
            IntStream.range(0, size)
                .mapToObj(n ->
                    "host shop%1$d user%1$d 172.16.%2$d.%3$d/32 scram-sha-256"
                        .formatted(n, n / 256, n % 256))
                .toArray(String[]::new);
        cluster.servers().forEach(server -> server.append(Server.DATA + "/pg_hba.conf", rules));
        primary.ralePg("reload", "--all").require();
      }
      case EMPTY, SERVERS -> {}
    }
  }
}
