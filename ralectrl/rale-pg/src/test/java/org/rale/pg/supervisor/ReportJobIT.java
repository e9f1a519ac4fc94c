package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.EffectiveConfiguration;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.ControlFile;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.configuration.Configuration;
import org.rale.pg.server.reload.ReloadOutcome;
import org.rale.pg.server.session.SqlSession;

/** What the agent reads from a running server. The rules decide by nothing else. */
@JobTests
final class ReportJobIT {
  @Test
  void p05PrimaryTellsItsSynchronousStandbyAndWhatThatHasFlushed(TestCluster cluster)
      throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    TestServer standby = cluster.standbyOf(primary);
    primary.await("the standby is asynchronous", () -> !sender(primary).synchronous());
    standby.sql("select pg_wal_replay_pause()");
    standby.await(
        "replay is paused",
        () ->
            standby.value("select pg_get_wal_replay_pause_state()").equals("paused")
                && state(standby).replay() == Server.Replay.PAUSED);
    long replayed = Long.parseLong(standby.value("select pg_last_wal_replay_lsn() - '0/0'"));

    primary.poll(new Command.SetSyncNames("pg2"));
    primary.insert("one");

    primary.await(
        "the standby is synchronous, and ahead of its replay",
        () -> {
          Server.Sender sender = sender(primary);
          return sender.name().equals("pg2")
              && sender.synchronous()
              && sender.replayed() <= replayed
              && sender.flushed() > replayed;
        });
    standby.await(
        "it reports the WAL that it has not replayed",
        () ->
            state(standby).replayed() == replayed
                && standby.poll().data().wal().end().lsn() > replayed);
  }

  @Test
  void p09StandbyTellsItsGrantAndWhetherItCanStillReceiveWal(TestCluster cluster) throws Exception {
    TestServer standby = cluster.standbyOf(cluster.primary(Layout.PLAIN));

    standby.poll(new Command.Grant(7));
    standby.await(
        "it grants",
        () ->
            state(standby)
                .upstream()
                .equals(new Server.UpstreamLink(7, 7, -1, false, false, true)));
    standby.poll(new Command.Grant(0), new Command.Detach());
    standby.await(
        "it is detached",
        () ->
            state(standby).upstream().equals(new Server.UpstreamLink(0, 0, -1, true, true, false)));
  }

  @Test
  void drainedPrimaryHasPassedOnItsAsynchronousCommits(TestCluster cluster) throws Exception {
    TestServer primary =
        cluster.primary(Layout.PLAIN, "wal_writer_delay = 10s", "wal_writer_flush_after = 1GB");
    TestServer standby = cluster.standbyOf(primary);
    primary.sql("set synchronous_commit = off; insert into twin values ('last')");

    primary.poll(new Command.Drain("pg2", /* waitsForArchive= */ true));

    primary.await("it has stopped", () -> primary.poll().server() instanceof Server.Stopped);
    standby.await("it has the row", () -> standby.sql("table twin").contains("last"));
  }

  @Test
  void settingsThatLoseCommitsOrWereRejectedAreFound(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, "timezone = 'Asia/Tokyo'");
    server.sql(
        "create role \"App\"; alter role \"App\" in database template1 set synchronous_commit ="
            + " off");
    server.configure("work_mem = much");

    try (SqlSession session = server.session()) {
      Durability durability = Durability.read(session, Policy.Mode.ON, /* primary= */ true);
      assertThat(durability.risks())
          .extracting(Durability.Risk::remedy)
          .hasSize(2)
          .contains("ALTER ROLE \"App\" IN DATABASE template1 RESET synchronous_commit;");
      assertThat(durability.summary()).startsWith("fsync");
      assertThat(ReloadOutcome.read(server.host(), session).errors())
          .singleElement()
          .asString()
          .contains("postgresql.conf:", "work_mem");
      assertThat(Configuration.read(session).hidden()).containsEntry("TimeZone", "Asia/Tokyo");
    }
  }

  @Test
  void reportHasTheServersValuesWhateverTheAgentsSessionHasAndNoPlainHash(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, "archive_command = 'push hunter2'");
    server.sql("alter role current_user set random_page_cost = 9");
    server.awaitBackground("it reports", () -> !server.poll().notes().effective().isEmpty());
    server.sql("alter system set statement_timeout = 90000");
    server.configure("random_page_cost = 1.10");
    server.configure("log_disconnections = yes");
    server.configure("lock_timeout = 2000");
    server.configure("app.limit = 7");
    server.sql("select pg_reload_conf()");
    server.awaitBackground(
        "it reports again", () -> server.poll().notes().effective().contains("app.limit"));

    Report.Notes notes = server.poll().notes();
    EffectiveConfiguration found = EffectiveConfiguration.parse(notes.effective());
    assertThat(
            Stream.of("statement_timeout", "random_page_cost", "log_disconnections", "lock_timeout")
                .map(name -> found.setting(name).text()))
        .containsExactly("90s", "1.1", "on", "2s");
    assertThat(found.setting("statement_timeout").origin())
        .isEqualTo(EffectiveConfiguration.Origin.ALTER_SYSTEM);
    assertThat(found.files()).containsOnlyKeys(EffectiveConfiguration.Topic.values());
    assertThat(found.changing()).contains("app.limit").doesNotContain("archive_command");
    String guess = server.sql("select hashtextextended('push hunter2', 0) & 1048575").getFirst();
    assertThat(notes.settings() + notes.effective())
        .contains("archive_command=#")
        .doesNotContain("hunter2", "=#" + guess + " ");
  }

  @Test
  void pgauditLogsTheAgentsChangesButNotItsPolls(TestCluster cluster) throws Exception {
    assumeTrue(
        Files.exists(Installation.CURRENT.programs().resolveSibling("lib/pgaudit.so")),
        "pgaudit is not installed");
    TestServer server =
        cluster.primary(Layout.PLAIN, "shared_preload_libraries = pgaudit", "pgaudit.log = all");
    Path log = server.host().state("postgresql.log");
    cluster.standbyOf(server);
    assertThat(log).content().contains("ROLE,GRANT");
    server.await(
        "the new slot is logged",
        () -> Files.readString(log).contains("pg_create_physical_replication_slot"));
    server.awaitBackground(
        "it reports the server's own value",
        () -> server.poll().notes().settings().contains("pgaudit.log=all"));

    assertThat(log).content().doesNotContain("execute leader", "pg_settings", "lock_timeout");
  }

  @Test
  void changedCollationIsReported(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    if (server.host().version() >= 15) {
      server.sql("create database app template template0 locale_provider icu icu_locale 'en'");
      server.sql("update pg_database set datcollversion = '1' where datname = 'app'");
    } else {
      // Only named collations have a recorded version, and neither ICU nor a locale may be there.
      server.sql("create collation english from \"C\"");
      server.sql("create table words (word text collate english primary key)");
      server.sql(
          "update pg_collation set collcollate = 'en_US', collversion = '1'"
              + " where collname = 'english'");
    }

    server.awaitBackground(
        "it warns", () -> server.warnings().contains(ProblemCode.COLLATION_CHANGED));
  }

  @Test
  void drainEndsInACleanShutdownIfOnlyAnotherStandbyHasTheWal(TestCluster cluster)
      throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    cluster.standbyOf(primary);
    primary.poll(new Command.Drain("pg3", /* waitsForArchive= */ true));
    primary.await("it has stopped", () -> primary.poll().server() instanceof Server.Stopped);
    assertThat(primary.data().control().state()).isEqualTo(ControlFile.State.SHUT_DOWN);
  }

  private static Server.Sender sender(TestServer primary) {
    return ((Server.Primary) primary.poll().server()).senders().get(0);
  }

  private static Server.Standby state(TestServer standby) {
    return (Server.Standby) standby.poll().server();
  }
}
