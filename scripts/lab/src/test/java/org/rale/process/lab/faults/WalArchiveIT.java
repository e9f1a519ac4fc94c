package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.ArchiveBacklog;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.WalDirectory;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/** The primary is lost while its archiver is behind. The archive never overwrites a file. */
@WithCluster(
    settings = {
      "archive_mode = on",
      "archive_command = 'test ! -e ../down -a ! -e "
          + Machine.SHARED
          + "/%f && cp %p "
          + Machine.SHARED
          + "'",
      "restore_command = 'cp " + Machine.SHARED + "/%f %p'",
      "wal_keep_size = 0"
    },
    agentSettings = "slot_size = 32MB")
class WalArchiveIT {
  /** While this file exists, the server's archive_command fails. */
  private static final String DOWN = Server.VOLUME + "/down";

  @ClusterTest
  void promotedStandbyArchivesSegmentsThatLostPrimaryLeftUnarchived(PgCluster cluster) {
    Server former = cluster.primary();
    List<String> pending = fallBehind(cluster);
    // The first one was archived just before the crash, so the archive will refuse it.
    former.shell("cp " + Server.DATA + "/pg_wal/" + pending.get(0) + " " + Machine.SHARED);
    former.powerOff();
    Server successor = cluster.awaitNewPrimary(former);

    awaitArchived(cluster, successor, pending);
  }

  @ClusterTest
  void gapIsReportedUntilTheFormerPrimaryReturnsWithTheSegments(PgCluster cluster) {
    Server former = cluster.primary();
    Server standby = cluster.standby();
    List<String> pending = fallBehind(cluster);
    lose(standby, pending.subList(0, 2));
    Fault crash = former.divergeAndKill();
    cluster.awaitNewPrimary(former);
    cluster.store().awaitProblem(ProblemCode.ARCHIVE_GAP);
    assertThat(standby.ralePg("check").output()).contains("a new backup is needed");

    crash.heal();
    awaitArchived(cluster, standby, pending);
    assertThat(former.rewindCount() + former.cloneCount()).isPositive();
    Until.holds(
        "the saved segments are removed",
        () -> !former.exists(Server.DATA + "/rale-pg.unarchived"));
  }

  @ClusterTest
  void archiveGapIsReportedDespiteCloneAndSwitchoverUntilANewBaseBackup(PgCluster cluster) {
    Server former = cluster.primary();
    Server standby = cluster.standby();
    lose(standby, fallBehind(cluster).subList(0, 1));
    Fault crash = former.killAgentAndPostgres();
    cluster.awaitNewPrimary(former);
    former.shell("rm -r " + Server.DATA + " " + DOWN);
    crash.heal();
    cluster.awaitHealthy().ralePg("switchover").require();
    assertThat(cluster.awaitHealthy()).isSameAs(former);
    cluster.store().awaitProblem(ProblemCode.ARCHIVE_GAP);

    standby
        .run(
            "pg_basebackup",
            "-c",
            "fast",
            "-D",
            Machine.SHARED + "/backup",
            "-d",
            standby.replicationConninfo(former))
        .require();
    cluster.store().awaitNoProblem(ProblemCode.ARCHIVE_GAP);
  }

  @ClusterTest
  void deletingArchiveBacklogKeyClearsArchiveGapProblem(PgCluster cluster) {
    Server former = cluster.primary();
    lose(cluster.standby(), fallBehind(cluster).subList(0, 1));
    former.killAgentAndPostgres();
    Server successor = cluster.awaitNewPrimary(former);
    cluster.store().awaitProblem(ProblemCode.ARCHIVE_GAP);

    successor.ralectrl("DELETE", "pg/main/archive-backlog").require();
    cluster.store().awaitNoProblem(ProblemCode.ARCHIVE_GAP);
    Until.holds(
        "a new backlog is recorded", () -> !cluster.store().get("archive-backlog").isEmpty());
  }

  /** Returns segments that are not archived, and that restartpoints would have removed. */
  private static List<String> fallBehind(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    standby.awaitSql(
        "select count(*) from pg_replication_slots where slot_name = 'rale_wal_archive'", "1");
    primary.write(DOWN, "");
    List<String> pending = new ArrayList<>();
    for (int count = 0; count < 5; count++) {
      pending.add(switchSegment(primary));
      String end = primary.sql("checkpoint", "select pg_current_wal_flush_lsn()");
      standby.awaitSql("select pg_last_wal_replay_lsn() >= '" + end + "'", "t");
      standby.sql("checkpoint");
    }
    cluster.awaitHealthy();
    return pending;
  }

  static String switchSegment(Server primary) {
    return primary.sql(
        "select pg_logical_emit_message(false, 'lab', '')",
        "select pg_walfile_name(pg_switch_wal())");
  }

  /** Leaves the standby as if it had been cloned after these segments were written. */
  private static void lose(Server standby, List<String> segments) {
    segments.forEach(name -> standby.shell("rm " + Server.DATA + "/pg_wal/" + name));
  }

  private static void awaitArchived(PgCluster cluster, Server primary, List<String> pending) {
    String last = switchSegment(primary);
    Until.holds(
        "the backlog is empty",
        () -> {
          ArchiveBacklog backlog = ArchiveBacklog.of(cluster.store().state());
          return backlog.lacking().firstFrom(0) > WalDirectory.startOf(last, 16 << 20);
        });
    assertThat(pending).allMatch(name -> primary.exists(Machine.SHARED + "/" + name));
    primary
        .run(
            "pg_waldump",
            "-q",
            "-p",
            Machine.SHARED,
            pending.get(0),
            pending.get(pending.size() - 1))
        .require();
    cluster.store().awaitNoProblem(ProblemCode.ARCHIVE_GAP);
  }
}
