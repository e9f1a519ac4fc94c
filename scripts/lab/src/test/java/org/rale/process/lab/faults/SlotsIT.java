package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.process.lab.Server.DATA;

import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Log;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.Versions;
import org.rale.process.lab.WithCluster;

/** Physical slots retain the WAL that an absent server needs, but only within their limits. */
@WithCluster(settings = "wal_keep_size = 32MB", agentSettings = "slot_size = 1GB")
@Versions(oldestAndNewest = true)
class SlotsIT {
  @ClusterTest
  void returningServerIsClonedOnlyIfItsMissedWalExceededSlotSize(PgCluster cluster) {
    awaitSlotsInUse(cluster);
    Server absent = cluster.primary();
    absent.killAgentAndPostgres();
    Server primary = cluster.awaitNewPrimary(absent);
    primary.writeWalSegments(8);
    rejoin(cluster, absent);
    assertThat(absent.cloneCount()).as("clones of the former primary").isZero();

    absent.killAgentAndPostgres();
    primary.writeWalSegments(8);
    rejoin(cluster, absent);
    assertThat(absent.cloneCount()).as("clones of the standby").isZero();

    absent.killAgentAndPostgres();
    primary.reconfigureAgent("slot_size = 64MB");
    primary.writeWalSegments(8);
    primary.awaitSql(countSlots(absent), "0");
    primary.writeWalSegments(4);
    primary.reconfigureAgent("slot_size = 1GB");
    rejoin(cluster, absent);
    assertThat(absent.cloneCount()).as("clones beyond slot_size").isOne();
  }

  @ClusterTest
  @WithCluster(servers = 3, settings = "wal_keep_size = 32MB", agentSettings = "slot_size = 1GB")
  void standbyThatMissesSwitchoverNeedsNoClone(PgCluster cluster) {
    awaitSlotsInUse(cluster);
    Server former = cluster.primary();
    Server successor = cluster.standby();
    Server absent = cluster.standbys().get(1);
    successor.awaitSql(countSlots(absent), "1");
    absent.killAgentAndPostgres();
    former.writeWalSegments(8);
    former.ralePg("switchover", "--to", successor.name()).require();
    successor.writeWalSegments(8);
    rejoin(cluster, absent);
    assertThat(absent.cloneCount()).isZero();
  }

  @ClusterTest
  @WithCluster(settings = "wal_keep_size = 32MB", agentSettings = "slot_size = 0")
  void formerPrimaryIsClonedIfNewPrimaryHasRemovedTheWalItNeeds(PgCluster cluster) {
    Server former = cluster.primary();
    cluster.standbys().forEach(standby -> standby.awaitSql(countSlots(former), "0"));
    Fault crash = former.killAgentAndPostgres();
    Server successor = cluster.awaitNewPrimary(former);
    String needed = successor.sql("select pg_walfile_name(pg_current_wal_lsn())");
    successor.writeWalSegments(8);
    assertThat(successor.exists(DATA + "/pg_wal/" + needed)).isFalse();
    crash.heal();
    assertThat(cluster.awaitHealthy()).isSameAs(successor);
    assertThat(former.cloneCount()).isOne();
  }

  @ClusterTest
  void slotLeftOnFormerPrimaryFollowsItsSuccessor(PgCluster cluster) {
    Server former = cluster.primary();
    String position = "select restart_lsn from pg_replication_slots where slot_name = 'backup'";
    former.sql("select pg_create_physical_replication_slot('backup', true)");
    cluster.standbys().forEach(standby -> standby.awaitSql(position, former.sql(position)));
    // No server has this slot, which must not keep the former primary from streaming.
    former.sql("alter system set primary_slot_name = 'gone'");
    former.ralePg("switchover").require();
    Server successor = cluster.awaitHealthy();
    assertThat(successor).isNotSameAs(former);
    former.sql("select pg_create_physical_replication_slot('local', true)");
    successor.sql("select pg_replication_slot_advance('backup', pg_current_wal_lsn())");
    successor.writeWalSegments(4);
    former.awaitSql(
        "select restart_lsn > '%s' from pg_replication_slots where slot_name = 'local'"
            .formatted(successor.sql(position)),
        "t");
    former.awaitSql(position, successor.sql(position));
    successor.sql("select pg_drop_replication_slot('backup')");
    former.awaitSql(position, "");
  }

  @ClusterTest
  void newCloneWaitsForItsSlotButNotForever(PgCluster cluster) {
    awaitSlotsInUse(cluster);
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    standby.stopAgent();
    primary.awaitSql(countSlots(standby) + " and active", "0");
    // With all slots taken, the agent drops the idle standby's to leave one for pg_basebackup.
    primary.sql(
        """
        select pg_create_physical_replication_slot('filler_' || n)
          from generate_series(1, current_setting('max_replication_slots')::int
            - (select count(*) from pg_replication_slots)) n
        """);
    primary.awaitSql(countSlots(standby), "0");
    cloneAfresh(standby);
    standby.awaitStreaming();
    assertThat(primary.sql(countSlots(standby))).isEqualTo("0");

    standby.stopAgent();
    Log serverLog = standby.log("postgresql").fromNow();
    cloneAfresh(standby);
    primary.sql(
        "select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name ~"
            + " '^filler'");
    awaitSlotsInUse(cluster);
    cluster.awaitHealthy();
    assertThat(serverLog.text())
        .containsOnlyOnce("started streaming WAL")
        .doesNotContain("\"primary_slot_name\" changed");
  }

  /** Returns as soon as the copy is complete. */
  private static void cloneAfresh(Server stopped) {
    Log log = stopped.agentLog().fromNow();
    stopped.shell("rm -rf " + DATA);
    stopped.startAgent();
    log.await("cloned from the primary");
  }

  private static String countSlots(Server owner) {
    return "select count(*) from pg_replication_slots where slot_name = 'rale_" + owner + "'";
  }

  private static void rejoin(PgCluster cluster, Server absent) {
    absent.startAgent();
    cluster.awaitHealthy();
    awaitSlotsInUse(cluster);
  }

  private static void awaitSlotsInUse(PgCluster cluster) {
    for (Server standby : cluster.standbys()) {
      standby.awaitSql(
          "select slot_name from pg_stat_wal_receiver where status = 'streaming'",
          "rale_" + standby);
    }
  }
}
