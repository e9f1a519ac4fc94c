package org.rale.pg.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rejoin.LostWal.BUFFERS;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Signal;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;

/** What a crashed primary has recorded for an ID never applies to its successor's use of it. */
@JobTests
final class StrayStatusesJobIT {
  private static final String[] SETTINGS = {
    BUFFERS, "max_prepared_transactions = 2", "track_commit_timestamp = on"
  };

  /** A row that a transaction and its subtransaction have locked has a multixact. */
  private static final String MULTIXACT =
      "begin; select id from ledger for share; savepoint s; select id from ledger for update;"
          + " commit";

  @Test
  void p16StaleAbortDoesNotDropTheSuccessorsPreparedTransaction(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, SETTINGS);
    TestServer primary = cluster.standbyOf(server);
    long aborted = crashAfterAborts(server, primary);
    primary.promote(2);
    primary.sql("begin; insert into twin values ('paid'); prepare transaction 'payment'");
    assertThat(Long.valueOf(primary.value("select transaction from pg_prepared_xacts")))
        .isLessThanOrEqualTo(aborted);

    assertThat(mayRestoreLaterTimeline(server)).isFalse();
    assertThat(server.inspect(primary).endsAtFork()).isFalse();
    LostWal.startAsStandby(server);
    assertThat(server.inspect(primary).endsAtFork()).as("as a standby").isFalse();
    server.stop();
    server.complete(server.rewindTo(primary));

    server.follow(primary);
    primary.stop();
    server.promote(3);
    server.sql("commit prepared 'payment'");
    assertThat(server.sql("select word from twin where word = 'paid'")).hasSize(1);
  }

  @Test
  void p16OnlyStatusesThatTheWalDoesNotExplainCostARewind(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, SETTINGS);
    server.insert("one");
    TestServer primary = cluster.standbyOf(server);
    server.sql(MULTIXACT);
    server.sql("begin; insert into twin values ('undone'); rollback");
    server.sql(MULTIXACT);
    LostWal.stopWriting(server, primary);
    // The last IDs are those of subtransactions, which write no WAL of their own.
    try (SqlSession session = server.session()) {
      session.query("create temporary table notes (id int)");
      session.query("begin; savepoint a; savepoint b; insert into notes values (1); commit");
      // The files then have all statuses, although the control file's checkpoint knows none.
      byte[] control = Files.readAllBytes(server.data().file("global/pg_control"));
      session.query("checkpoint");
      String end = session.row("select pg_current_wal_flush_lsn()").text();
      primary.await(
          "it has all WAL", () -> primary.value("select pg_last_wal_replay_lsn()").equals(end));
      server.kill();
      Files.write(server.data().file("global/pg_control"), control);
    }
    primary.promote(2);
    primary.insert("two");
    primary.sql("grant connect on database postgres to replicator");

    assertThat(server.inspect(primary).endsAtFork()).isTrue();
    assertThat(mayRestoreLaterTimeline(server)).isTrue();

    for (String directory : List.of("pg_xact", "pg_commit_ts", "pg_multixact/offsets")) {
      Path file = Disk.list(server.data().file(directory)).get(0);
      byte[] sound = Files.readAllBytes(file);
      byte[] stale = sound.clone();
      stale[stale.length - 8] = 2;
      Files.write(file, stale);
      assertThat(server.inspect(primary).endsAtFork()).as(directory).isFalse();
      assertThat(mayRestoreLaterTimeline(server)).as(directory).isFalse();
      Files.write(file, sound);
    }
  }

  private static boolean mayRestoreLaterTimeline(TestServer server) throws Exception {
    return !new StrayFiles(server.host()).mayBeReused(server.data().control(), 1);
  }

  /**
   * Has a spread checkpoint write the aborts of transactions that no WAL mentions, and returns the
   * last ID.
   */
  private static long crashAfterAborts(TestServer server, TestServer standby) throws Exception {
    // These pages keep the checkpoint from its end, at which it would flush the WAL.
    server.sql("insert into twin select 'x' from generate_series(1, 20000)");
    long checkpointer = LostWal.suspend(server, "checkpointer");
    String backup =
        server.host().version() >= 15
            ? "pg_backup_start('spread', false)"
            : "pg_start_backup('spread', false, false)";
    new Thread(new FutureTask<>(() -> server.sql("select " + backup))).start();
    String waiting = "select 1 from pg_stat_activity where wait_event = 'CheckpointStart'";
    server.await("a checkpoint is requested", () -> !server.sql(waiting).isEmpty());
    LostWal.stopWriting(server, standby);
    try (SqlSession session = server.session()) {
      for (int count = 0; count < 5; count++) {
        session.query("begin; select pg_current_xact_id(); rollback");
      }
      long last = session.row("select pg_snapshot_xmax(pg_current_snapshot())").number() - 1;
      Signal.CONT.send(checkpointer);
      Path file = server.data().file("pg_xact/0000");
      server.await("pg_xact is written", () -> Files.readAllBytes(file)[(int) last / 4] != 0);
      server.kill();
      return last;
    }
  }
}
