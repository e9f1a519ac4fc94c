package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.rale.agentkeys.ProblemCode.READ_ONLY_BY_DEFAULT;
import static org.rale.agentkeys.ProblemCode.WRAPAROUND_APPROACHING;
import static org.rale.agentkeys.ProblemCode.WRAPAROUND_STOP;

import java.nio.file.Files;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Runner;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.server.session.Tools;

/** The states in which a running server refuses writes. Each test follows the agent's advice. */
@JobTests
final class RefusedWritesJobIT {
  private static final String NEXT_XID = "select pg_snapshot_xmax(pg_current_snapshot())";
  private static final String DROP_SLOT = "select pg_drop_replication_slot\\(.*?\\)";

  @Test
  void exhaustedTransactionIdsAreTracedToASlot(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, "wal_level = logical");
    server.sql("alter database template0 allow_connections true");
    server.sql("select pg_create_logical_replication_slot('client', 'pgoutput')");
    long next = WraparoundWatch.STOP_AGE + 100_000;
    advance(server, "--next-transaction-id=" + next, "pg_xact/%04X".formatted(next >> 20));
    assertThatThrownBy(() -> server.insert("refused")).hasMessageContaining("wraparound");

    Problem problem = await(server, WRAPAROUND_STOP, "in the table");
    assertThat(problem.message()).contains("transaction IDs", "the slot client");

    server.sql(statement(problem.hint(), DROP_SLOT));
    vacuum(server);
    awaitNo(server, WRAPAROUND_STOP);
    server.insert("accepted");
  }

  @Test
  void oldMultixactIdsAreReportedWithTheirTable(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, "max_prepared_transactions = 1");
    holdOldMultixact(server);
    long next = 1_500_000_000;
    long perFile = server.host().version() >= 19 ? 32_768 : 65_536;
    advance(
        server,
        "--multixact-ids=" + next + ",1",
        "pg_multixact/offsets/%04X".formatted(next / perFile));

    Problem problem = await(server, WRAPAROUND_APPROACHING, "the prepared transaction 'lock'");
    assertThat(problem.message()).contains("645 million multixact IDs", "in the table");

    server.sql(statement(problem.hint(), "ROLLBACK PREPARED '.*?'"));
    vacuum(server);
    awaitNo(server, WRAPAROUND_APPROACHING);
  }

  @Test
  void membersRunOutWhileMultixactsAreYoung(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, "max_prepared_transactions = 1");
    assumeTrue(server.host().version() < 19, "members have 64 bits");
    server.insert("row");
    server.sql("begin; table twin for share; savepoint s; table twin for update; commit");
    holdOldMultixact(server);
    long next = 3_500_000_000L;
    advance(
        server, "--multixact-offset=" + next, "pg_multixact/members/%04X".formatted(next / 52_352));

    await(server, WRAPAROUND_APPROACHING, "795 million multixact members");
  }

  @Test
  void obstaclesAreNamedOneAfterAnother(TestCluster cluster) throws Exception {
    TestServer primary =
        cluster.primary(
            Layout.PLAIN,
            "max_prepared_transactions = 1",
            "hot_standby_feedback = on",
            "wal_receiver_status_interval = 1s");
    primary.sql("begin; select pg_current_xact_id(); prepare transaction 'it''s old'");
    TestServer standby = cluster.standbyOf(primary);
    standby.await(
        "it sends feedback through its slot",
        () -> {
          primary.poll();
          return primary.value("select count(xmin) from pg_replication_slots").equals("1");
        });
    try (SqlSession reader = standby.session();
        SqlSession local = primary.session()) {
      reader.query("begin isolation level repeatable read; select 1");
      local.query("begin isolation level repeatable read; select 1");
      primary.insert("one");
      assertThat(obstacle(primary, 1000)).as("at a routine age").isEmpty();

      primary.sql(statement(obstacle(primary, 0).orElseThrow().remedy(), "ROLLBACK PREPARED '.*'"));
      assertThat(obstacle(primary, 0).orElseThrow().description())
          .contains("hot_standby_feedback from the standby pg2", "rale_pg2");

      standby.kill();
      primary.await(
          "it blames its own slot",
          () -> obstacle(primary, 0).orElseThrow().description().contains("rale-pg keeps"));
      primary.sql(statement(obstacle(primary, 0).orElseThrow().remedy(), DROP_SLOT));
      primary.sql(statement(obstacle(primary, 0).orElseThrow().remedy(), "select pg_terminate.*"));
      primary.await("nothing is in the way", () -> obstacle(primary, 0).isEmpty());
    }
  }

  @Test
  void readOnlyDefaultIsReportedOnlyForAWholeServer(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    TestServer standby = cluster.standbyOf(primary);
    primary.sql("create database app");
    primary.sql("create database shop");
    primary.sql("alter database app set default_transaction_read_only = yes");
    primary.sql("create role reader; alter role reader set default_transaction_read_only = on");

    for (String scope : List.of("role all", "database shop")) {
      primary.sql("alter " + scope + " set default_transaction_read_only = on");
      String nextXid = primary.value(NEXT_XID);
      Problem problem = await(primary, READ_ONLY_BY_DEFAULT, "is on for");
      assertThat(primary.value(NEXT_XID)).as("the agent has only read").isEqualTo(nextXid);
      primary.sql(statement(problem.hint(), "BEGIN.*COMMIT").replace(" name ", " shop "));
      awaitNo(primary, READ_ONLY_BY_DEFAULT);
    }
    standby.catchUp(primary);
    for (TestServer server : List.of(primary, standby)) {
      server.sql("alter system set default_transaction_read_only = true");
      Problem problem = await(server, READ_ONLY_BY_DEFAULT, "postgresql.auto.conf");
      server.sql(statement(problem.hint(), "ALTER SYSTEM RESET \\w+"));
      awaitNo(server, READ_ONLY_BY_DEFAULT);
    }
  }

  @Test
  void readOnlyDefaultIsWhatTheServerHasLoaded(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, "default_transaction_read_only = on");
    server.sql("alter role current_user set default_transaction_read_only = off");
    assertThat(settingsWarnings(server)).as("hidden from the agent").contains(READ_ONLY_BY_DEFAULT);

    server.sql("alter role current_user reset all");
    server.configure("default_transaction_read_only = off");
    assertThat(settingsWarnings(server)).as("before a reload").contains(READ_ONLY_BY_DEFAULT);

    server.sql("alter role all set default_transaction_read_only = off");
    server.configure("default_transaction_read_only = on");
    assertThat(settingsWarnings(server)).as("overridden").doesNotContain(READ_ONLY_BY_DEFAULT);
  }

  /** Returns what a new agent would find. */
  private static List<ProblemCode> settingsWarnings(TestServer server) throws SQLException {
    try (SqlSession session = server.session()) {
      return new SettingsWatch(
              server.host(), new Subscriptions(server.host(), database -> false, Runnable::run))
          .check(session, SharedCatalogs.read(session), "1", /* primary= */ true).values().stream()
              .map(Problem::code)
              .toList();
    }
  }

  /** The lock keeps autovacuum from removing the cause by itself. */
  private static void holdOldMultixact(TestServer server) throws SQLException {
    server.sql("alter database template0 allow_connections true");
    server.sql("begin; lock twin in share mode; prepare transaction 'lock'");
  }

  /** Moves a counter forward, and provides the file that belongs to its new value. */
  private static void advance(TestServer server, String option, String file) throws Exception {
    server.stop();
    Tools tools = new Tools(server.host(), new Runner(server.host()));
    String data = server.data().path().toString();
    tools.require(List.of(server.host().program("pg_resetwal"), option, data));
    Files.write(server.data().file(file), new byte[256 << 10]);
    // pg_resetwal records wal_level = minimal, and a start corrects that.
    Files.deleteIfExists(server.data().file("standby.signal"));
    tools.require(List.of(server.host().program("postgres"), "--single", "-D", data, "postgres"));
    server.resume();
  }

  private static void vacuum(TestServer server) throws SQLException {
    for (String database : server.sql("select datname from pg_database")) {
      try (SqlSession session = SqlSession.openRegular(server.host(), database)) {
        session.setTimeout(60_000);
        session.query("set lock_timeout = 0");
        session.query("vacuum");
      }
    }
  }

  private static Optional<FreezeObstacle> obstacle(TestServer server, long routineAge)
      throws SQLException {
    try (SqlSession session = server.session()) {
      return FreezeObstacle.holdingTransactions(
          session, routineAge, server.data().autoConf().ownSlots());
    }
  }

  private static String statement(String advice, String pattern) {
    assertThat(advice).containsPattern(pattern);
    return Pattern.compile(pattern).matcher(advice).results().findFirst().orElseThrow().group();
  }

  private static Problem await(TestServer server, ProblemCode code, String phrase)
      throws SQLException {
    server.awaitBackground(
        "it reports " + phrase,
        () -> find(server, code).filter(each -> each.message().contains(phrase)).isPresent());
    return find(server, code).orElseThrow();
  }

  private static void awaitNo(TestServer server, ProblemCode code) {
    server.await(code + " has ended", () -> find(server, code).isEmpty());
  }

  /** A reload makes the agent look at once. */
  private static Optional<Problem> find(TestServer server, ProblemCode code) throws SQLException {
    server.sql("select pg_reload_conf()");
    return server.poll().notes().warnings().stream().filter(each -> each.code() == code).findAny();
  }
}
