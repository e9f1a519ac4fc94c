package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Job;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Server;
import org.rale.process.lab.Session;
import org.rale.process.lab.WithCluster;

/**
 * Nothing waits for a checkpoint or for replay. Each obstacle would outlast the test's patience.
 */
@WithCluster(mode = "on", failover = "fast")
class WorkingDatabaseIT {
  private static final String STAND_INS =
      "select count(*) from pg_stat_replication where application_name = 'rale-pg:alone'";

  @ClusterTest
  @WithCluster(servers = 2)
  void commitsSynchronousReplicationAndFailoverWorkWhileCheckpointerHangs(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    primary.processes("checkpointer").suspend();
    Fault cut = standby.link().cut();
    cluster.awaitAlone();
    primary.sql("set synchronous_commit = remote_apply", "create table alone ()");

    awaitStandInProcess(primary).kill();
    awaitStandInProcess(primary);
    primary.endAgent("KILL");
    primary.sql("create table without_agent ()");
    primary.startAgent();

    cut.heal();
    assertThat(cluster.awaitHealthy()).isSameAs(primary);
    primary.awaitSql(STAND_INS, "0");

    standby.processes("checkpointer").suspend();
    primary.powerOff();
    cluster.awaitNewPrimary(primary);
    assertThat(cluster.awaitWrites()).isSameAs(standby);
  }

  @ClusterTest
  @WithCluster(servers = 2, mode = "on")
  void primaryThatIsAloneShowsNoReceiverOnceStandInIsOff(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    Fault stop = standby.stopAgent();
    cluster.awaitAlone();
    awaitStandInProcess(primary);

    cluster.servers().forEach(server -> server.configureAgent("stand_in = off"));
    primary.ralePg("reload").require();
    primary.awaitSql("select count(*) from pg_stat_replication", "0");
    primary.sql("create table alone ()");

    stop.heal();
    assertThat(cluster.awaitHealthy()).isSameAs(primary);
    primary.powerOff();
    cluster.awaitNewPrimary(primary);
    assertThat(cluster.awaitWrites()).isSameAs(standby);
    assertThat(standby.sql(STAND_INS)).isEqualTo("0");
    assertThat(standby.sql("show synchronous_standby_names")).isEmpty();
  }

  private static Processes awaitStandInProcess(Server primary) {
    Until.holds(
        "a process has relieved the agent's thread",
        () ->
            primary
                .run(
                    "bash",
                    "-c",
                    "pgrep -f '[D]iscardingReceiver' && ! grep -qx server-stand-in"
                        + " /proc/[0-9]*/task/*/comm")
                .succeeded());
    return primary.processes("DiscardingReceiver");
  }

  @ClusterTest
  @WithCluster(servers = 3)
  void fasterStandbyIsPromotedAfterFetchingMissingWalFromOneThatLagsInReplay(PgCluster cluster) {
    Server primary = cluster.primary();
    Server quick = cluster.standbys().get(0);
    Server slow = cluster.standbys().get(1);
    slow.disk().limitPageWrites(10);
    primary.dirtyBuffers(16);
    String written = primary.sql("select pg_current_wal_flush_lsn()");
    quick.awaitSql("select pg_last_wal_replay_lsn() >= '" + written + "'", "t");
    assertThat(slow.sql("select pg_last_wal_replay_lsn() < '" + written + "'")).isEqualTo("t");

    quick.link().cutFrom(primary);
    primary.sql("create table only_on_slow ()");
    primary.powerOff();

    assertThat(cluster.awaitNewPrimary(primary)).isSameAs(quick);
    assertThat(quick.sql("select count(*) from only_on_slow")).isEqualTo("0");
  }

  @ClusterTest
  void switchoverSkipsSlowShutdownCheckpointAndLosesNoAsynchronousCommit(PgCluster cluster) {
    Server former = cluster.primary();
    former.sql("alter system set wal_writer_delay = '10s'", "select pg_reload_conf()");
    former.sql(
        "create table counter (n int, pad text) with (fillfactor = 10)",
        "insert into counter select 0, repeat('x', 400) from generate_series(1, 300)",
        "checkpoint");
    int acknowledged = 0;
    Job switchover;
    Fault limit = former.disk().limitPageWrites(100);
    try (Session session = former.connect("postgres")) {
      session.sql("set synchronous_commit = off");
      switchover = former.startRalePg("switchover");
      while (commits(session)) {
        acknowledged++;
      }
    }
    switchover.await().require();
    limit.heal();

    Server next = cluster.awaitHealthy();
    assertThat(next).isNotSameAs(former);
    assertThat(Integer.parseInt(next.sql("select min(n) from counter")))
        .isPositive()
        .isBetween(acknowledged, acknowledged + 1);
    assertThat(former.log("postgresql").count("checkpoint starting: shutdown")).isZero();
    assertThat(former.log("postgresql").count("immediate shutdown request")).isOne();
    assertThat(former.cloneCount()).isZero();
  }

  private static boolean commits(Session session) {
    try {
      session.sql("update counter set n = n + 1 from pg_sleep(0.05)");
      return true;
    } catch (RuntimeException | AssertionError ended) {
      return false;
    }
  }
}
