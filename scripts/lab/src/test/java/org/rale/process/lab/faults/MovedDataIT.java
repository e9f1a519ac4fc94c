package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Runbook;
import org.rale.process.lab.Server;

/** "Move the data directory" in operate/OPERATIONS.md. */
class MovedDataIT {
  private static final String LARGER = Machine.HOME + "/larger";

  @ClusterTest
  void movedServerKeepsItsDataAndGoesOnArchiving(PgCluster cluster) {
    Server moved = BackupRestoreIT.enableBackups(cluster, "never");
    String commands =
        new Runbook("operate/OPERATIONS.md", Map.of("old", Server.VOLUME, "new", LARGER))
            .commands("Move the data directory", "that server");
    moved.stopAgent();
    moved.shellAsRoot(
        commands
            .replaceAll("systemctl .*", "")
            .replace("/etc/rale/rale-pg.conf", Server.AGENT_CONF));
    cluster.recover().ralePg("switchover", "--to", moved.name()).require();

    assertThat(cluster.awaitHealthy().sql("show data_directory")).isEqualTo(LARGER + "/data");
    assertThat(moved.cloneCount()).isZero();
    String segment = moved.sql("select pg_walfile_name(pg_switch_wal() - 1)");
    moved.awaitSql("select last_archived_wal >= '" + segment + "' from pg_stat_archiver", "t");
    Until.holds("no problem is left", () -> cluster.store().diagnosis().problems().isEmpty());
  }

  @ClusterTest
  void divergedPrimaryThatWasMovedWithoutItsMarksIsOnlyRewound(PgCluster cluster) {
    Server moved = cluster.primary();
    Processes postgres = moved.postgres();
    moved.divergeAndKill();
    postgres.awaitExit();
    cluster.awaitNewPrimary(moved);
    moved.shell("mkdir %1$s; mv %2$s %1$s".formatted(LARGER, Server.DATA));
    moved.configureAgent("data_directory = " + LARGER + "/data");
    cluster.recover();
    assertThat(moved.rewindCount()).isOne();
    assertThat(moved.cloneCount()).isZero();
  }
}
