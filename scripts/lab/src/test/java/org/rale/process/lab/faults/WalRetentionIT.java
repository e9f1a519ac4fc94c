package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.Versions;
import org.rale.process.lab.WithCluster;

/** Much WAL costs no clone while there is room for it, and no outage when there is none. */
@WithCluster(settings = "wal_keep_size = 0")
class WalRetentionIT {
  @ClusterTest
  void standbyCatchesUpAfterBulkLoadOverSlowLink(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    cluster.expectDisruption("a standby that falls behind");
    Fault slow = standby.link().limit(10);
    primary.writeWalSegments(80);
    assertThat(
            primary.sql(
                "select redo_lsn - restart_lsn > 2^30 from pg_control_checkpoint(),"
                    + " pg_replication_slots where slot_name = 'rale_"
                    + standby.name()
                    + "'"))
        .isEqualTo("t");

    slow.heal();
    standby.awaitSql(
        "select pg_last_wal_replay_lsn() >= '" + primary.sql("select pg_current_wal_lsn()") + "'",
        "t");
    assertThat(standby.cloneCount()).isZero();
  }

  @ClusterTest
  void walRetainedForAbsentStandbyIsRemovedBeforeTheDiskIsFull(PgCluster cluster) {
    Server primary = cluster.primary();
    // With a slot of someone else, PostgreSQL is not told to enforce the limit.
    primary.sql("select pg_create_physical_replication_slot('other')");
    primary.awaitSql("show max_slot_wal_keep_size", "-1");
    cluster.standby().stopAgent();
    cluster.awaitAlone();
    String retained =
        "select count(*) from pg_ls_waldir() where name = '" + currentSegment(primary) + "'";
    primary.writeWalSegments(16);
    assertThat(primary.sql(retained)).isEqualTo("1");

    primary.shellAsRoot(
        "mount -o remount,size=$(($(df -m --output=used %1$s | tail -1) + 150))m %1$s"
            .formatted(Server.VOLUME));
    primary.awaitSql(retained, "0");
    assertThat(cluster.awaitWrites()).isSameAs(primary);
  }

  @ClusterTest
  @WithCluster(settings = "wal_keep_size = 0", agentSettings = "slot_size = 0")
  @Versions(oldestAndNewest = true)
  void formerPrimaryIsRewoundAlthoughSuccessorRemovedWalOfLastCommonCheckpoint(PgCluster cluster) {
    Server former = cluster.primary();
    removeFromPrimary(cluster, failOverLongAfterCheckpoint(cluster));
    assertRewound(former);
  }

  @ClusterTest
  @Versions(oldestAndNewest = true)
  void rewindFetchesRemovedWalFromThePrimary(PgCluster cluster) {
    Server former = cluster.primary();
    removeByCheckpoint(former, failOverLongAfterCheckpoint(cluster));
    assertRewound(former);
  }

  @ClusterTest
  @WithCluster(
      settings = {
        "wal_keep_size = 0",
        "archive_mode = on",
        "archive_command = 'cp %p " + Machine.SHARED + "'",
        "restore_command = 'cp " + Machine.SHARED + "/%f %p'"
      },
      agentSettings = "slot_size = 0")
  @Versions(oldestAndNewest = true)
  void rewindFetchesRemovedWalFromTheArchive(PgCluster cluster) {
    Server former = cluster.primary();
    String segment = failOverLongAfterCheckpoint(cluster);
    removeByCheckpoint(former, segment);
    removeFromPrimary(cluster, segment);
    assertRewound(former);
  }

  /** Returns the path of the segment with the last checkpoint that both servers have. */
  private static String failOverLongAfterCheckpoint(PgCluster cluster) {
    Server former = cluster.primary();
    former.sql("checkpoint");
    String segment = currentSegment(former);
    former.writeWalSegments(3);
    former.awaitSql("select count(*) from pg_ls_archive_statusdir() where name ~ 'ready'", "0");
    cluster.awaitHealthy();
    former.divergeAndKill();
    cluster.awaitNewPrimary(former);
    // As if they had exceeded their limit.
    former.shell("rm -rf " + Server.DATA + "/pg_replslot/*");
    return Server.DATA + "/pg_wal/" + segment;
  }

  /** Completes a checkpoint after the fork, as a primary may do before it is fenced. */
  private static void removeByCheckpoint(Server former, String segment) {
    former.shell(
        "cd "
            + Server.DATA
            + "; rm -f standby.signal postmaster.pid; $(cut -d' ' -f1 postmaster.opts) --single -D"
            + " . postgres </dev/null");
    assertThat(former.exists(segment)).isFalse();
  }

  private static void removeFromPrimary(PgCluster cluster, String segment) {
    cluster.primary().sql("checkpoint");
    assertThat(cluster.primary().exists(segment)).isFalse();
  }

  private static void assertRewound(Server former) {
    former.startAgent();
    former.awaitStreaming();
    assertThat(former.cloneCount()).isZero();
    assertThat(former.rewindCount()).isOne();
  }

  private static String currentSegment(Server primary) {
    return primary.sql("select pg_walfile_name(pg_current_wal_lsn())");
  }
}
