package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Confinement;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.configuration.Configuration;
import org.slf4j.helpers.NOPLogger;

/** The settings with which PostgreSQL runs for a drill, and that none of them outlasts it. */
@JobTests
final class DrillJobIT {
  private static final String LAUNCHERS =
      "select count(*) from pg_stat_activity where backend_type = 'logical replication launcher'";

  @Test
  void drillLeavesTheUsualPortAndNeitherSubscribesNorArchives(TestCluster cluster)
      throws Exception {
    Path archive = cluster.shared("archive");
    TestServer production = cluster.primary(Layout.PLAIN);
    TestServer server = cluster.standbyOf(production);
    server.stop();
    production.stop();
    server.configure(
        "archive_mode = always",
        "archive_command = 'cp %p " + archive + "/%f'",
        "max_logical_replication_workers = 3",
        "cron.launch_active_jobs = on");
    int usual = server.address().port();
    int port = freePort();

    start(server, Confinement.ofDrill(port - usual));
    server.promote(2);
    server.sql("select pg_reload_conf()");
    server.insert("test");
    server.switchWal();
    server.sql("checkpoint");

    assertThat(connects(server, usual, "target_session_attrs=any")).isFalse();
    assertThat(connects(server, port, "target_session_attrs=read-write")).isTrue();
    assertThat(server.value("show port")).isEqualTo(Integer.toString(port));
    assertThat(new Host(server.host().settings(), NOPLogger.NOP_LOGGER).address().port())
        .as("for a command")
        .isEqualTo(port);
    assertThat(server.value("show cron.launch_active_jobs")).isEqualTo("off");
    assertThat(server.value(LAUNCHERS)).isEqualTo("0");
    assertThat(server.value("show archive_mode")).isEqualTo("off");
    assertThat(Disk.list(archive)).isEmpty();
    // What the files say instead is neither a mistake nor a reason for a restart.
    assertThat(server.sql("select name from pg_file_settings where " + Configuration.HAS_ERROR))
        .isEmpty();
    server.awaitBackground(
        "it has read its settings", () -> !server.poll().notes().settings().isEmpty());
    assertThat(server.poll().notes().pendingRestart()).isEmpty();

    server.stop();
    // A drill that release 0.9 has begun.
    start(server, Confinement.ofDrill(0));
    server.promote(3);
    assertThat(connects(server, usual, "target_session_attrs=primary")).isTrue();
    assertThat(connects(server, usual, "target_session_attrs=read-write")).isFalse();

    server.stop();
    start(server, Confinement.NONE);
    server.promote(4);
    String segment = server.switchWal();

    assertThat(connects(server, usual, "target_session_attrs=read-write")).isTrue();
    server.await("subscriptions can run", () -> server.value(LAUNCHERS).equals("1"));
    server.await("it archives", () -> Files.exists(archive.resolve(segment)));
    assertThat(server.rows()).contains("test");
  }

  @Test
  void drillStartsNoJobOfPgCronOfAnyRelease(TestCluster cluster) throws Exception {
    TestServer production = cluster.primary(Layout.PLAIN);
    assumeTrue(
        production
            .value("select count(*) from pg_available_extensions where name = 'pg_cron'")
            .equals("1"),
        "pg_cron is not installed");
    TestServer server = cluster.standbyOf(production);
    server.stop();
    server.configure("shared_preload_libraries = 'pg_stat_statements, \"$libdir/pg_cron\"'");
    String launchers = "select count(*) from pg_stat_activity where backend_type ~ 'pg_cron'";

    start(server, Confinement.ofDrill(freePort() - server.address().port()));
    server.promote(2);
    server.sql("select pg_reload_conf()");

    assertThat(
            server.sql("select name from pg_settings where name = 'cron.database_name'").isEmpty()
                || server
                    .value("select setting from pg_settings where name = 'cron.launch_active_jobs'")
                    .equals("off"))
        .as("pg_cron is not loaded, or starts no job")
        .isTrue();
    assertThat(server.value("show shared_preload_libraries")).startsWith("pg_stat_statements");
    assertThat(server.sql("select name from pg_file_settings where " + Configuration.HAS_ERROR))
        .isEmpty();

    server.stop();
    start(server, Confinement.NONE);
    server.promote(3);
    server.await("pg_cron runs", () -> server.value(launchers).equals("1"));
  }

  private static int freePort() throws IOException {
    try (ServerSocket free = new ServerSocket(0)) {
      return free.getLocalPort();
    }
  }

  private static void start(TestServer server, Confinement confinement) {
    assertThat(server.poll(new Command.Start(null, "", false, confinement)).failure()).isEmpty();
    server.await(
        "it is a standby",
        () -> server.poll().server() instanceof Server.Standby standby && standby.hot());
  }

  private static boolean connects(TestServer server, int port, String parameters) throws Exception {
    String target =
        "host=%s port=%d dbname=postgres user=%s %s"
            .formatted(
                server.host().settings().socketDirectory(),
                port,
                server.host().settings().superuser(),
                parameters);
    List<String> command = List.of(server.host().program("psql"), "-Xw", "-c", "select", target);
    return new Runner(server.host()).run(30, command.toArray(String[]::new)).succeeded();
  }
}
