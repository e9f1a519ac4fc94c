package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Locale;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.rale.pg.host.DataDirectory;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Job;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/**
 * Prints the figures for a large database in reference/PERFORMANCE.md. It judges the rows, and no
 * time.
 */
@EnabledIfSystemProperty(named = "rale.lab.megabytes", matches = "[0-9]+")
class LargeDatabaseIT {
  private static final int TABLES = 20;
  private static final int ROWS_PER_MEGABYTE = 4150;
  private static final int ROWS =
      Integer.getInteger("rale.lab.megabytes", 0) * ROWS_PER_MEGABYTE / TABLES;
  private static final int ROUNDS = 2;
  private static final Duration PATIENCE = Duration.ofMinutes(10);
  private static final String REPOSITORY = BackupRestoreIT.REPOSITORY;
  private static final String COPY = Server.VOLUME + "/copy";
  private static final String PGBACKREST =
      "pgbackrest --no-config --stanza=main --repo1-path=" + REPOSITORY;
  private static final String TUNED =
      PGBACKREST
          + " --log-level-file=off --process-max="
          + Math.max(1, Runtime.getRuntime().availableProcessors() / 2);

  @ClusterTest
  @WithCluster(
      agentSettings = {
        "http_port = 8008",
        "ttl = " + UpgradeIT.TTL_SECONDS,
        "pause_tolerance = 3s"
      },
      settings = "max_wal_size = 256MB",
      limitSeconds = 3000)
  void backupsAndRecoveriesAreMeasured(PgCluster cluster) {
    cluster.expectDisruption("the load saturates the machine");
    long bytes = fill(cluster.primary());
    Server primary = BackupRestoreIT.enableBackups(cluster, "never");
    String started = primary.startTime();
    for (int round = 0; round < ROUNDS; round++) {
      measureBackup(primary);
      measureCopy(primary);
    }
    assertThat(cluster.primary().startTime()).isEqualTo(started);
    measureRestore(cluster, bytes);
    measureReinit(cluster, bytes);
  }

  private static long fill(Server primary) {
    for (int table = 0; table < TABLES; table++) {
      String rows =
          table > 0
              ? "table part0"
              : "select i, clock_timestamp(), random(), md5(i::text), rpad('order ' || i, 160, ' of"
                  + " customer ' || i % 997) from generate_series(1, "
                  + ROWS
                  + ") i";
      primary.startSql("create table part" + table + " as " + rows).await().require();
      primary.startSql("vacuum part" + table).await().require();
    }
    return Long.parseLong(primary.sql("select sum(pg_database_size(oid)) from pg_database"));
  }

  private static void measureBackup(Server primary) {
    String socket = primary.sql("show unix_socket_directories");
    double byHand =
        seconds(() ->
            primary.shell(
                TUNED
                    + " backup --type=full --start-fast --compress-type=zst --compress-level=1"
                    + " --repo1-retention-full=2 --pg1-socket-path="
                    + socket
                    + " --pg1-path="
                    + Server.DATA));
    double ours = seconds(() -> primary.ralePg("backup", "take", "--full", "--yes").require());
    print("a full backup, to pgBackRest by hand (s)", ours, byHand);
  }

  private static void measureCopy(Server server) {
    double byHand =
        seconds(() ->
            server.shell(
                """
                %1$s restore --archive-mode=off --pg1-path=%2$s/data
                pg_ctl start -D %2$s/data -l %2$s/log -o '-k %2$s -c listen_addresses= -c hot_standby=off'
                until pg_isready -q -h %2$s; do sleep 0.05; done
                """
                    .formatted(TUNED, COPY)));
    checkAndRemoveCopy(server);
    double ours =
        seconds(() -> server.ralePg("restore", "--to", "latest", "--into", COPY).require());
    checkAndRemoveCopy(server);
    print("restore --into, to pgBackRest by hand (s)", ours, byHand);
  }

  private static void checkAndRemoveCopy(Server server) {
    assertThat(server.shell("psql -XAt -h " + COPY + " -c 'select count(*) from part7'"))
        .isEqualTo(Integer.toString(ROWS));
    server.shell("pg_ctl stop -m immediate -D %1$s/data; rm -r %1$s".formatted(COPY));
  }

  /** The standby has got its tables by streaming, so its files need not equal the backup's. */
  private static void measureRestore(PgCluster cluster, long bytes) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    BackupRestoreIT.Moment target = BackupRestoreIT.Moment.now(cluster);
    primary.sql("drop table part7");
    Job restore = primary.startRalePg("restore", "--to", target.time(), "--in-place", "--yes");
    Until.holds(
        "the restore is committed",
        PATIENCE,
        () -> !restore.isRunning() || cluster.store().get("cutover").contains("phase=committed"));
    fetched(primary);
    restore.await().require();
    assertThat(standby.agentLog().text())
        .contains("cloning from the backup")
        .doesNotContain("so the primary is copied");
    print(
        "fetched by the standby after restore --in-place, to a clone (MB)",
        fetched(primary),
        bytes >> 20);
    cluster.load().requireRestored(primary, target.before(), target.after());
    standby.awaitSql("select count(*) from part7", Integer.toString(ROWS));
  }

  private static void measureReinit(PgCluster cluster, long bytes) {
    Server standby = cluster.standby();
    String files =
        standby.sql(
            "select string_agg(pg_relation_filepath(oid), ' ') from pg_class where relname ~"
                + " '^part[0-9]'");
    double[] megabytes = new double[2];
    for (int kills = 0; kills < 2; kills++) {
      long clones = standby.cloneCount();
      standby.shell("cd " + Server.DATA + "; truncate -s 0 " + files);
      fetched(standby);
      standby.ralePg("reinit", "--in-place", "--yes").require();
      if (kills > 0) {
        Until.holds(
            "half is copied",
            PATIENCE,
            () -> DataDirectory.sizeOf(standby.path(Server.DATA + ".new").toFile()) > bytes / 2);
        Fault crash = standby.powerOff();
        megabytes[kills] = fetched(cluster.primary());
        crash.heal();
      }
      Until.holds("the clone is complete", PATIENCE, () -> standby.cloneCount() > clones);
      cluster.awaitHealthy();
      megabytes[kills] += fetched(standby);
      standby.awaitSql("select count(*) from part7", Integer.toString(ROWS));
    }
    print(
        "fetched by reinit --in-place if killed halfway, to undisturbed (MB)",
        megabytes[1],
        megabytes[0]);
  }

  /**
   * Returns the megabytes in the repository's files that were read since the last call, even in
   * part.
   */
  private static double fetched(Server server) {
    return server
            .shell(
                "find "
                    + REPOSITORY
                    + " -type f -newerat 2000-01-01 -printf '%s\\n"
                    + "' -exec touch -c -a -d @0 {} + 2>/dev/null || true")
            .lines()
            .mapToLong(Long::parseLong)
            .sum()
        / (double) (1 << 20);
  }

  private static double seconds(Runnable work) {
    long began = System.nanoTime();
    work.run();
    return (System.nanoTime() - began) / 1e9;
  }

  private static void print(String what, double value, double base) {
    System.out.printf(Locale.ROOT, "%-70s %7.1f %7.1f %5.2f%n", what, value, base, value / base);
  }
}
