package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.configuration.ConfigurationKeeper;
import org.rale.pg.server.configuration.SharedFiles;
import org.rale.pg.server.session.SqlSession;

/** Servers that recover in the middle of a transaction that keeps sessions out. */
@JobTests
final class WarmStandbyJobIT {
  private static final String SAVEPOINTS =
      """
      do $$ begin for n in 1..100 loop
        begin insert into public.twin values ('open'); exception when unique_violation then null; end;
      end loop; end $$
      """;

  @ParameterizedTest(name = "{index}")
  @ValueSource(strings = {SAVEPOINTS, "lock pg_authid"})
  void p06PositionIsWhereThePromotionBegins(String work, TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    TestServer standby = cluster.standbyOf(primary);
    primary.insert("committed");

    try (SqlSession batch = SqlSession.open(primary.host(), SqlSession.DATABASE)) {
      batch.setTimeout(0);
      batch.query("begin read write; " + work);
      batch.query("checkpoint");
      long checkpoint = batch.row("select pg_current_wal_flush_lsn() - '0/0'").number();
      standby.await(
          "it has the checkpoint",
          () ->
              standby.poll().server() instanceof Server.Standby seen
                  && seen.replayed() >= checkpoint);
      standby.stop();
      standby.poll(new Command.Start(primary.address(), ""));
      assertThat(awaitWarm(standby, seen -> true).upstream().detached()).isFalse();

      // Under the lock, the receiver can't log in.
      if (work.equals(SAVEPOINTS)) {
        batch.query(
            "select pg_logical_emit_message(false, 'test', repeat('x', 1500000)); checkpoint");
        long flushed = batch.row("select pg_current_wal_flush_lsn() - '0/0'").number();
        awaitWarm(standby, seen -> seen.streaming() && seen.replayed() >= flushed);
      }
      primary.kill();
    }
    primary.poll(new Command.Start(null, ""));
    awaitWarm(primary, seen -> seen.upstream().detached());

    for (TestServer server : List.of(standby, primary)) {
      long end = awaitWarm(server, seen -> !seen.streaming()).replayed();
      server.promote(2);
      assertThat(server.poll().data().wal().forks()).containsExactly(new Position(1, end));
      assertThat(server.rows()).containsExactly("committed");
      server.kill();
    }
  }

  @Test
  void sharedConfigurationThatWaitsForTheRecoveryHasNotFailed(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    try (SqlSession batch = SqlSession.open(server.host(), SqlSession.DATABASE)) {
      batch.setTimeout(0);
      batch.query("begin read write; " + SAVEPOINTS);
      batch.query("checkpoint");
      server.kill();
    }
    server.poll(new Command.Start(null, ""));
    awaitWarm(server, seen -> true);
    var files = new SharedFiles(server.host(), new ConfigurationKeeper(server.host()), () -> false);
    var valid = SharedConfiguration.NONE.with(Map.of("work_mem", "7MB"), List.of());
    var invalid = valid.with(Map.of("work_mem", "much"), List.of());

    assertThat(files.apply(invalid)).isInstanceOf(SharedFiles.Outcome.Failed.class);
    assertThat(files.apply(valid)).isInstanceOf(SharedFiles.Outcome.Deferred.class);

    server.promote(2);
    server.await(
        "the version is applied", () -> files.apply(valid) instanceof SharedFiles.Outcome.Applied);
    assertThat(server.value("show work_mem")).isEqualTo("7MB");
  }

  private static Server.Standby awaitWarm(TestServer server, Predicate<Server.Standby> condition) {
    List<Server.Standby> found = new ArrayList<>();
    server.await(
        "it is a warm standby",
        () ->
            server.poll().server() instanceof Server.Standby seen
                && !seen.hot()
                && condition.test(seen)
                && found.add(seen));
    return found.get(0);
  }
}
