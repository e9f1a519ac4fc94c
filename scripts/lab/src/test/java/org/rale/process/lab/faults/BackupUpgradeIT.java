package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.process.lab.faults.BackupRestoreIT.REPOSITORY;

import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;
import org.rale.process.lab.faults.BackupRestoreIT.Moment;

/** Backups that an earlier release has enabled need no attention when RALE is upgraded. */
class BackupUpgradeIT {
  private static final String COPY = Server.VOLUME + "/copy";

  @ClusterTest
  @WithCluster(
      olderMachines = "all",
      failover = "lease",
      agentSettings = {"http_port = 8008", "ttl = " + UpgradeIT.TTL_SECONDS},
      limitSeconds = 1500)
  void repositoryAndScheduleGoOnWorkingAndACopyNoLongerArchives(PgCluster cluster) {
    Server primary = BackupRestoreIT.enableBackups(cluster, "02:00");
    Moment beforeUpgrade = Moment.now(cluster);

    for (Machine machine : cluster.machines()) {
      UpgradeIT.upgrade(cluster, machine);
      awaitArchiving(primary);
      assertThat(primary.ralePg("status").output()).doesNotContain("archive_command");
    }

    // With a schedule, a new tablespace makes a backup due at once.
    long taken = primary.agentLog().count("took the backup");
    String location = Server.VOLUME + "/space";
    cluster.servers().forEach(server -> server.shell("mkdir " + location));
    primary.sql("create tablespace space location '" + location + "'");
    Until.holds("a backup is taken", () -> primary.agentLog().count("took the backup") > taken);

    String histories = "find " + REPOSITORY + "/archive -name '*.history' | sort";
    String archived = primary.shell(histories);
    openCopy(primary);
    assertThat(primary.shell(histories)).isEqualTo(archived);

    primary.ralePg(beforeUpgrade.restore()).require();
    cluster.load().requireRestored(primary, beforeUpgrade.before(), beforeUpgrade.after());
    awaitArchiving(primary);
  }

  @ClusterTest
  @WithCluster(
      olderMachines = "all",
      failover = "lease",
      agentSettings = {"http_port = 8008", "ttl = " + UpgradeIT.TTL_SECONDS},
      limitSeconds = 1500)
  void restoreThatTheEarlierReleaseLeftUnfinishedIsOnlyFinished(PgCluster cluster) {
    BackupRestoreIT.enableBackups(cluster, "never");
    Moment target = Moment.now(cluster);
    Server primary = Interruption.COMMITTED.strike(cluster, target.restore());
    cluster.load().requireRestored(primary, target.before(), target.after());
    cluster.machines().forEach(machine -> UpgradeIT.upgrade(cluster, machine));

    assertThat(primary.ralePg("list").output()).contains("rale-pg restore --finish");
    assertThat(primary.ralePg("restore", "--to", target.time(), "--dry-run").require())
        .contains("not replaced a second time");
    primary.ralePg("restore", "--finish").require();

    cluster.store().awaitNoProblem(ProblemCode.CUTOVER_UNFINISHED);
    assertThat(cluster.load().missingOn(primary)).isEmpty();
  }

  /** Restores the last backup by hand, and runs it until it has tried to archive. */
  private static void openCopy(Server server) {
    server.shell(
        """
        pgbackrest --no-config --repo1-path=%1$s --stanza=main --log-level-file=off \
          --pg1-path=%2$s --tablespace-map-all=%2$s-spaces \
          --type=immediate --target-action=promote restore
        pg_ctl start -W -D %2$s -l %2$s.log -o '-p 5450 -k %2$s -c listen_addresses='
        """
            .formatted(REPOSITORY, COPY));
    Until.holds(
        "the copy fails to archive",
        () -> server.read(COPY + ".log").contains("chdir() to '/a-copy-must-not-archive'"));
    server.shell("pg_ctl stop -m immediate -D %1$s; rm -r %1$s %1$s-spaces".formatted(COPY));
  }

  private static void awaitArchiving(Server primary) {
    String segment =
        primary.sql("select pg_walfile_name(pg_logical_emit_message(true, 'lab', ''))");
    primary.sql("select pg_switch_wal()");
    primary.awaitSql("select last_archived_wal >= '" + segment + "' from pg_stat_archiver", "t");
  }
}
