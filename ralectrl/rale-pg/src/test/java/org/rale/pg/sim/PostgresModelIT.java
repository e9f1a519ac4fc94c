package org.rale.pg.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.process.Until;

/** Checks the main assumptions of the simulator's model against a real primary and standby. */
final class PostgresModelIT {
  @TempDir static Path template;
  @TempDir Path directory;

  private RealPostgres primary;
  private RealPostgres standby;

  @BeforeAll
  static void createDatabase() throws Exception {
    assumeTrue(RealPostgres.isInstalled(), "PostgreSQL is not installed; set RALE_PG_BIN");
    new RealPostgres(template, "template").create();
  }

  @BeforeEach
  void startPair() throws Exception {
    primary = new RealPostgres(directory, "primary");
    standby = new RealPostgres(directory, "standby");
    primary.copy(template.resolve("template"));
    standby.copy(template.resolve("template"));
    primary.start();
    primary.sql("create table t (n int); create unlogged table u as select 1");
    standby.follow(primary);
    awaitReplay();
  }

  @AfterEach
  void stopPair() throws Exception {
    primary.kill();
    standby.kill();
  }

  @Test
  void commitBlocksUntilSynchronousStandbyNamesIsEmptyOrNamesAConnectedStandby() throws Exception {
    primary.set("synchronous_standby_names", "rale_nobody");
    primary.sql("checkpoint; checkpoint");
    for (String name : List.of("standby", "")) {
      Process insert = primary.begin("insert into t values (1)");
      primary.await("select count(*) = 1 from pg_stat_activity where wait_event = 'SyncRep'");
      primary.set("synchronous_standby_names", name);
      assertThat(insert.waitFor(60, TimeUnit.SECONDS)).isTrue();
      assertThat(insert.exitValue()).isZero();
      primary.set("synchronous_standby_names", "rale_nobody");
      primary.await("select bool_and(sync_priority = 0) from pg_stat_replication");
      primary.sql("checkpoint; checkpoint");
    }
  }

  @Test
  void conflictingQueryDelaysPromotionWhichThenReplaysAllReceivedWal() throws Exception {
    Process reader = standby.begin("select pg_sleep(600), count(*) from t");
    standby.await("select count(*) = 1 from pg_stat_activity where wait_event = 'PgSleep'");
    primary.sql("truncate t; insert into t values (7)");
    standby.await("select pg_last_wal_receive_lsn() >= '" + flushed() + "'");
    standby.sql("select pg_promote(false)");
    standby.await("select count(*) = 1 from pg_locks where not granted");
    assertThat(standby.sql("select pg_is_in_recovery()")).isEqualTo("t");

    standby.sql(
        "select pg_terminate_backend(pid) from pg_stat_activity where wait_event = 'PgSleep'");
    standby.await("select not pg_is_in_recovery()");
    assertThat(reader.waitFor()).isNotZero();
    assertThat(standby.sql("select n from t")).isEqualTo("7");
  }

  @Test
  void aCleanRestartKeepsTimelineAndUnloggedRowsButAStartAsStandbyDoesNot() throws Exception {
    primary.stop();
    String shutdown = primary.control("Latest checkpoint location");
    standby.await("select pg_last_wal_replay_lsn() > '" + shutdown + "'");
    primary.start();
    assertThat(primary.sql("select count(*) from u")).isEqualTo("1");
    assertThat(primary.timeline()).isEqualTo(1);

    primary.stop();
    primary.follow(null);
    assertThat(primary.sql("select pg_last_wal_receive_lsn() is null")).isEqualTo("t");
    primary.promote();
    assertThat(primary.sql("select count(*) from u")).isEqualTo("0");
    assertThat(primary.timeline()).isEqualTo(2);
  }

  @Test
  void independentPromotionsGetTheSameTimelineIdAndPgRewindMissesTheDivergence() throws Exception {
    primary.stop();
    standby.await(
        "select pg_last_wal_replay_lsn() > '"
            + primary.control("Latest checkpoint location")
            + "'");
    standby.promote();
    primary.follow(null);
    primary.promote();
    assertThat(List.of(primary.timeline(), standby.timeline())).containsOnly(2);

    primary.sql("insert into t values (1); checkpoint");
    standby.sql("checkpoint");
    primary.stop();
    assertThat(primary.rewindFrom(standby)).contains("no rewind required");
  }

  @Test
  void divergedOldPrimaryFollowsTheNewPrimaryOnlyAfterPgRewind() throws Exception {

    standby.promote();
    standby.sql("insert into t values (2); checkpoint");
    primary.sql("insert into t values (1)");
    primary.stop();
    primary.follow(standby);
    Until.holds("the fork is noticed", () -> primary.log().contains("forked off current database"));

    primary.stop();
    primary.rewindFrom(standby);
    primary.follow(standby);
    primary.await("select array_agg(n) = '{2}' from t");
  }

  private String flushed() throws Exception {
    return primary.sql("select pg_current_wal_flush_lsn()");
  }

  private void awaitReplay() throws Exception {
    standby.await("select pg_last_wal_replay_lsn() >= '" + flushed() + "'");
  }
}
