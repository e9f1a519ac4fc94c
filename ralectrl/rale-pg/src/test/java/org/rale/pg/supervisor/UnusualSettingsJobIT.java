package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.configuration.Configuration;
import org.rale.pg.server.reload.ReloadOutcome;
import org.rale.pg.server.session.DiscardingReceiver;
import org.rale.pg.server.session.LocalLogin;
import org.rale.pg.server.session.Source;
import org.rale.pg.server.session.SqlSession;

/** The agent's SQL and programs give the usual results, whatever is set for their sessions. */
@JobTests
@Tag("release")
final class UnusualSettingsJobIT {
  private static final String TRAPS =
      """
      create schema traps;
      grant usage on schema traps to public;
      create function traps.pg_is_in_recovery() returns boolean language sql as 'select 1 / 0 = 1';
      create function traps.current_setting(text) returns text language sql as 'select null';
      """;

  private static final String SERVICE =
      """
      [app]
      hostaddr=127.0.0.2
      port=1
      user=app
      application_name=app
      target_session_attrs=read-write
      options=-crole=app
      """;

  private static final String ENVIRONMENT =
      """
      umask 000
      export TZ=IST LANGUAGE=de LC_MESSAGES=de_DE.UTF-8 PG_COLOR=always PGSERVICE=app PGAPPNAME=app
      export PGHOST=/nowhere PGHOSTADDR=127.0.0.2 PGPORT=1 PGUSER=app PGDATABASE=app PGDATA=/nowhere
      export PGOPTIONS=-crole=app PGTZ=IST PGDATESTYLE=German PGCLIENTENCODING=SJIS
      export PGTARGETSESSIONATTRS=standby PGCTLTIMEOUT=0
      exec "$@"
      """;

  private interface Change {
    void apply(TestServer server) throws Exception;
  }

  @Test
  void settingsOfTheServerChangeNothing(TestCluster cluster) throws Exception {
    live(
        cluster, server -> UnusualSettings.setForServer(server, UnusualSettings.of(server, false)));
  }

  @Test
  void settingsOfTheDatabaseAndTheRolesChangeNothing(TestCluster cluster) throws Exception {
    live(
        cluster, server -> UnusualSettings.setInCatalogs(server, UnusualSettings.of(server, true)));
  }

  @Test
  void environmentChangesNothingAndReachesTheUsersCommands(TestCluster cluster) throws Exception {
    Path home = cluster.shared("home");
    Files.writeString(home.resolve(".pg_service.conf"), SERVICE);
    Files.writeString(home.resolve(".psqlrc"), "\\timing on\n\\pset format html\nset role app;\n");
    List<String> command =
        new ArrayList<>(
            List.of("sh", "-c", ENVIRONMENT, "sh", System.getProperty("java.home") + "/bin/java"));
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(
        List.of(
            "-Duser.language=tr",
            "-cp",
            System.getProperty("java.class.path"),
            getClass().getName()));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("HOME", home.toString());

    Process agent = builder.start();

    String output = new String(agent.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(agent.waitFor()).as(output).isZero();
  }

  /** Runs in the unusual environment, which a JVM can't give itself. */
  public static void main(String[] arguments) throws Exception {
    TestCluster cluster = new TestCluster();
    try {
      live(
          cluster,
          server -> {
            assertThat(server.host().userProcess(List.of("hook")).environment())
                .containsKeys("PGSERVICE", "PGOPTIONS", "PGTZ", "PGHOSTADDR");
            assertThat(
                    server.sql(
                        "create temporary table seen (value text); copy seen from program 'printenv"
                            + " PGOPTIONS PGUSER TZ'; table seen"))
                .containsExactly("-crole=app", "app", "IST");
            try (SqlSession session = server.session()) {
              String loaded = session.row("select pg_conf_load_time()").text();
              server.sql("select pg_reload_conf()");
              server.await(
                  "it has reloaded",
                  () -> !server.value("select pg_conf_load_time()").equals(loaded));
              assertThat(session.row("select 1").number()).isOne();
            }
          });
    } finally {
      System.out.print(cluster.logs());
      cluster.close();
    }
  }

  @Test
  void upgradeSucceedsAndKeepsTheSettings(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Installation.OLDER, Layout.PLAIN);
    server.insert("東京");
    server.sql(TRAPS + "create table \"東京\" ()");
    Map<String, String> values = UnusualSettings.of(server, false);
    values
        .entrySet()
        .retainAll(UnusualSettings.of(cluster.another().primary(Layout.PLAIN), false).entrySet());
    UnusualSettings.setInCatalogs(server, values);
    String settings = "select unnest(setconfig) from pg_db_role_setting order by 1";
    List<String> before = server.sql(settings);
    String to = "to=" + Installation.CURRENT.programs();

    assertThat(server.complete(Order.Task.CHECK_UPGRADE, to).warnings()).isEmpty();
    server.complete(Order.Task.PREPARE_UPGRADE, to);
    server.cutOver();
    server.complete(Order.Task.FINISH_UPGRADE);

    assertThat(server.rows()).containsExactly("東京");
    assertThat(server.sql("table \"東京\"")).isEmpty();
    assertThat(server.sql(settings)).isEqualTo(before);
  }

  /** Agents of the previous release compare this text with their own. */
  @Test
  void reportHasTheServersValuesOfWhatTheSessionOverrides(TestCluster cluster) throws Exception {
    TestServer server =
        cluster.primary(
            Layout.PLAIN,
            "statement_timeout = '1.5 min'",
            "idle_session_timeout = 1h",
            "work_mem = 5MB",
            "synchronous_commit = off",
            "array_nulls = off",
            "search_path = app",
            "client_encoding = 'iso-8859-1'",
            "restore_command = 'false 東京'");
    server.sql(
        "alter role postgres set idle_session_timeout = 0; alter database postgres set array_nulls"
            + " = off");

    try (SqlSession session = server.session()) {
      Configuration configuration = Configuration.read(session);
      assertThat(configuration.restoreCommand()).isEqualTo("false 東京");
      assertThat(configuration.report(session))
          .contains(
              "statement_timeout=90000ms",
              " work_mem=5120kB",
              "synchronous_commit=off",
              "client_encoding=LATIN1")
          .doesNotContain("idle_session_timeout", "array_nulls", "search_path", "jit");
    }
  }

  /**
   * Takes a cluster through a backup, a restore, a clone, the routine checks, a failover and a
   * rewind.
   */
  private static void live(TestCluster cluster, Change change) throws Exception {
    TestRepository repository = TestRepository.create(cluster, Layout.PLAIN);
    TestServer first = repository.primary();
    first.sql(TRAPS);
    change.apply(first);
    first.insert("東京");

    repository.backUp();
    String target = TestRepository.now();
    first.insert("mistake");
    assertThat(
            first
                .complete(Order.Task.PREPARE_RESTORE, repository.argument(), target, "reserved=2")
                .warnings())
        .isEmpty();
    first.cutOver();
    first.complete(new Job.Checkpoint(1));
    first.complete(new Job.TrialStart());
    new DiscardingReceiver(LocalLogin.of(first.host())).abort();

    TestServer second = cluster.standbyOf(first);
    first.poll(new Command.SetSyncNames("pg2"), new Command.PromptStandbys());
    first.await(
        "the standby is synchronous",
        () -> ((Server.Primary) first.poll().server()).senders().get(0).synchronous());
    second.poll(new Command.Grant(7));
    second.await(
        "it grants", () -> ((Server.Standby) second.poll().server()).upstream().grant() == 7);
    assertRoutineWorks(cluster, first, second);
    assertRoutineWorks(cluster, second, first);

    second.promote(3);
    second.insert("new");
    first.insert("lost");
    first.kill();
    first.complete(first.rewindTo(second));
    first.follow(second);
    assertThat(first.rows()).containsExactly("東京", "new");
  }

  private static void assertRoutineWorks(TestCluster cluster, TestServer server, TestServer peer)
      throws Exception {
    server.awaitBackground(
        "it reports its settings",
        () -> server.poll().notes().settings().contains("max_connections=20"));
    server.await("it has read its roles", () -> server.host().roles().size() == 2);
    assertThat(server.poll().notes().warnings())
        .noneMatch(each -> each.code() == ProblemCode.TASK_FAILED);
    DatabaseCheck databases = new DatabaseCheck(server.host());
    server.await("it has examined the databases", () -> databases.run(() -> database -> false));
    assertThat(databases.findings()).isEmpty();
    try (SqlSession session = server.session()) {
      assertThat(ReloadOutcome.read(server.host(), session).errors()).isEmpty();
      assertThat(FreezeObstacle.holdingTransactions(session, 1_000_000, List.of())).isEmpty();
      assertThat(
              FreezeObstacle.oldestTable(session, WraparoundWatch.Counter.TRANSACTIONS)
                  .description())
          .contains("table ")
          .doesNotContain("\"");
    }

    Source source = new Source(server.host(), new Runner(server.host()), peer.address());
    assertThat(source.rehearse() / 10_000).isEqualTo(server.host().version());
    assertThat(source.badPages()).isEmpty();
    assertThat(source.throughWalSenders().value("chr(26481) || '\\n'")).isEqualTo("東\\n");
    Path copy = cluster.shared("downloads").resolve(server.name());
    source.download("pg_wal/" + source.listSegments("pg_wal").get(0), 1 << 20, copy);
    assertThat(copy).hasSize(1 << 20);
  }
}
