package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.process.lab.Machine.SHARED;
import static org.rale.process.lab.Server.DATA;
import static org.rale.process.lab.Server.VOLUME;

import java.util.List;
import java.util.stream.Stream;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;

/** Clones and rewinds respect what the administrator has arranged on a server. */
class CloneLayoutIT {
  private static final List<String> OWN_FILES =
      List.of("postgresql.conf", "pg_hba.conf", "pg_ident.conf", "conf.d/own.conf");

  @ClusterTest
  void linkedWalDirectoryStaysLinkedAfterClone(PgCluster cluster) {
    Baseline before = cluster.baseline();
    Server standby = cluster.standby();
    standby.stopAgent();
    standby.shell("mv %1$s/pg_wal %2$s/wal; ln -s %2$s/wal %1$s/pg_wal".formatted(DATA, VOLUME));
    cluster.recover();
    standby.ralePg("reinit").require();
    awaitClone(cluster, standby);
    assertThat(standby.path(DATA + "/pg_wal")).isSymbolicLink();
    Until.holds(
        "the replaced data and WAL are removed",
        () ->
            !standby.exists(DATA + ".replaced")
                && standby.shell("ls -d " + VOLUME + "/wal*").lines().count() == 1);
    before.assertPrimaryKeptWriting();
  }

  @ClusterTest
  void cloneFailsBeforeCopyingIfDataDirectoryIsAMountPoint(PgCluster cluster) {
    Baseline before = cluster.baseline();
    Server standby = cluster.standby();
    standby.stopAgent();
    standby.shellAsRoot(
        "mv %1$s %1$s.mine; mount -t tmpfs -o X-mount.mkdir,mode=700,uid=postgres lab %1$s"
            .formatted(DATA));
    standby.configureAgent("clone_command = touch " + VOLUME + "/copying");
    standby.startAgent();
    assertThat(standby.awaitProblem(ProblemCode.CLONE_FAILED).text())
        .contains("set data_directory to " + DATA + "/data");
    standby.stopAgent();
    assertThat(standby.exists(VOLUME + "/copying")).isFalse();
    assertThat(standby.path(DATA)).isEmptyDirectory();
    standby.shellAsRoot("umount %1$s; mv -T %1$s.mine %1$s".formatted(DATA));
    cluster.recover();
    before.assertPrimaryKeptWriting();
  }

  @ClusterTest
  void failedCloneCommandIsReportedAndCorrectedOneRestoresBackup(PgCluster cluster) {
    Baseline before = cluster.baseline();
    Server standby = cluster.standby();
    String backup = SHARED + "/backup";
    cluster.primary().run("pg_basebackup", "-c", "fast", "-l", "nightly", "-D", backup).require();
    standby.configureAgent("clone_command = exit 7");
    standby.ralePg("reload").require();
    standby.ralePg("reinit").require();
    assertThat(standby.awaitProblem(ProblemCode.CLONE_FAILED).message()).contains("status 7");

    standby.reconfigureAgent(
        "clone_command = echo restoring nightly; cp -a " + backup + "/. \"$RALE_PG_TARGET\"");
    awaitClone(cluster, standby);
    assertThat(standby.read(DATA + "/backup_label.old")).contains("LABEL: nightly");
    assertThat(standby.agentLog().text().lines())
        .as("the command's output")
        .anyMatch(line -> line.endsWith("restoring nightly"));
    before.assertPrimaryKeptWriting();
  }

  @ClusterTest
  void serversKeepTheirOwnConfigurationThroughCloneAndRewind(PgCluster cluster) {
    for (Server server : cluster.servers()) {
      server.shell("mkdir " + DATA + "/conf.d");
      OWN_FILES.forEach(file -> server.append(DATA + "/" + file, "# belongs to " + server));
      server.sql("alter system set application_name = 'belongs to " + server + "'");
    }
    Server standby = cluster.standby();
    standby.ralePg("reinit").require();
    awaitClone(cluster, standby);
    assertOwnFiles(standby);

    Server former = cluster.primary();
    Fault crash = former.divergeAndKill();
    cluster.awaitNewPrimary(former);
    crash.heal();
    cluster.awaitHealthy();
    assertThat(former.rewindCount()).isOne();
    assertThat(former.cloneCount()).isZero();
    assertOwnFiles(former);
  }

  private static void assertOwnFiles(Server server) {
    assertThat(Stream.concat(OWN_FILES.stream(), Stream.of("postgresql.auto.conf")))
        .allSatisfy(file ->
            assertThat(server.read(DATA + "/" + file))
                .containsOnlyOnce("belongs to ")
                .contains("belongs to " + server));
  }

  private static void awaitClone(PgCluster cluster, Server standby) {
    Until.holds(standby + " is cloned", () -> standby.cloneCount() > 0);
    cluster.awaitHealthy();
  }
}
