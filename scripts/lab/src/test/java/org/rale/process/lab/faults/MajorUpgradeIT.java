package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumSet;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.Advice;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Examples;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.Versions;
import org.rale.process.lab.WithCluster;
import tools.jackson.databind.JsonNode;

/** The command upgrade, to the programs that {@code --newer} names. */
@Versions(upgrades = true)
@WithCluster(limitSeconds = 1800)
class MajorUpgradeIT {
  private static String[] upgrade(PgCluster cluster) {
    return new String[] {"upgrade", "--to", cluster.spec().upgradeTarget(), "--yes"};
  }

  @ClusterTest
  @WithCluster(failover = "fast", limitSeconds = 900)
  void upgradeKeepsDataSettingsAndSecrets(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    int version = primary.majorVersion();
    String location = Server.VOLUME + "/space";
    cluster.servers().forEach(server -> server.shell("mkdir " + location));
    primary.sql(
        "create tablespace space location '" + location + "'",
        "create table spaced tablespace space as select 1",
        "create unlogged table fleeting as select 2",
        "create extension hstore",
        "alter system set work_mem = '7MB'");
    standby.sql("alter system set work_mem = '9MB'");
    primary.write(Server.DATA + "/notes.txt", "mine");
    primary
        .ralePg(
            "config",
            "set",
            "app.jwt_secret=swordfish",
            "--yes",
            "--raled-config",
            Machine.RALED_CONF)
        .require();
    String properties =
        "select datcollate || encoding || current_setting('data_checksums') from pg_database where"
            + " datname = 'template0'";
    String before = primary.sql(properties);

    standby.ralePg(upgrade(cluster)).require();
    assertThat(primary.majorVersion()).isGreaterThan(version).isEqualTo(standby.majorVersion());
    assertThat(primary.sql(properties)).isEqualTo(before);
    assertThat(primary.sql("table fleeting")).isEqualTo("2");
    assertThat(standby.sql("table spaced")).isEqualTo("1");
    assertThat(primary.sql("show work_mem")).isEqualTo("7MB");
    assertThat(standby.sql("show work_mem")).isEqualTo("9MB");
    assertThat(primary.sql("select count(*) from pg_stats where tablename = 'spaced'"))
        .isEqualTo("1");
    assertThat(primary.read(Server.DATA + "/notes.txt")).isEqualTo("mine");
    assertThat(standby.ralePg("config", "show").require()).contains("swordfish");
    assertThat(standby.ralePg("history").require()).contains("upgrade to a new major version");
    assertThat(standby.ralePg(upgrade(cluster)).require()).contains("already runs");
    Until.holds("the old version's files are gone", () -> !primary.exists(Interruption.STAGING));
    assertThat(primary.shell("ls " + location).lines()).hasSize(1);

    String started = standby.startTime();
    standby.restartAgent();
    assertThat(standby.startTime()).isEqualTo(started);
    cluster.awaitHealthy().powerOff();
    cluster.awaitNewPrimary(primary);
  }

  /**
   * CI runs this for every push. One cluster serves all steps, because its set-up costs more than
   * most of them.
   */
  @ClusterTest
  @Versions(upgrades = true, oldestAndNewest = true)
  void clusterGoesThroughBackupFailoverRewindSwitchoverRestoreAndUpgrade(PgCluster cluster) {
    Server first = BackupRestoreIT.enableBackups(cluster, "02:00");
    int version = first.majorVersion();

    Fault crash = first.divergeAndKill();
    cluster.awaitNewPrimary(first);
    crash.heal();
    cluster.awaitHealthy();
    assertThat(first.rewindCount()).isOne();
    assertThat(first.cloneCount()).isZero();

    cluster.switchOver();
    Server primary = cluster.awaitHealthy();
    assertThat(cluster.load().missingOn(primary)).isEmpty();

    primary.sql("create table wanted as select 7");
    BackupRestoreIT.Moment target = BackupRestoreIT.Moment.now(cluster);
    primary.sql("drop table wanted");
    // Nothing has ended the target's WAL segment, so the command must have it archived.
    JsonNode copy =
        primary
            .ralePg(
                "restore",
                "--to",
                target.time(),
                "--into",
                Server.VOLUME + "/copy",
                "--output",
                "json")
            .lastLineAsJson();
    assertThat(
            primary.shellAsRoot(
                copy.get("connect").asString().replace("DATABASE", "postgres")
                    + " -XAtc 'table wanted'"))
        .isEqualTo("7");
    assertThat(primary.shellAsRoot(copy.get("remove").asString())).contains("server stopped");

    assertThat(primary.ralePg(target.restore()).require()).contains("The last commit");
    cluster.load().requireRestored(primary, target.before(), target.after());

    assertThat(primary.ralePg("history").require())
        .contains("from a backup, to " + target.time().substring(0, 19).replace('T', ' '));

    BackupRestoreIT.Moment again = BackupRestoreIT.Moment.now(cluster);
    assertThat(
            cluster
                .awaitHealthy()
                .ralePg("restore", "--to", again.time(), "--in-place", "--yes")
                .require())
        .contains("HAS JUST BEEN MADE");
    cluster.load().requireRestored(primary, again.before(), again.after());

    cluster.awaitHealthy().ralePg(upgrade(cluster)).require();
    assertThat(cluster.servers()).allMatch(server -> server.majorVersion() > version);
    assertThat(primary.ralePg("backup", "list", "--output", "json").json().get("ranges"))
        .hasSize(1);
  }

  @ClusterTest
  void upgradeKilledInAnyPhaseLeavesTheOldOrTheNewVersion(PgCluster cluster) {
    int version = cluster.primary().majorVersion();
    for (Interruption phase : EnumSet.range(Interruption.PREPARING, Interruption.CONVERTING)) {
      phase.strike(cluster, upgrade(cluster));
      assertThat(cluster.servers())
          .as("after %s", phase)
          .allMatch(server -> server.majorVersion() == version);
    }
    Server primary = Interruption.COMMITTED.strike(cluster, upgrade(cluster));
    assertThat(cluster.servers()).allMatch(server -> server.majorVersion() > version);
    // The programs are the same, although the words are not.
    primary.ralePg("upgrade", "--to", cluster.spec().upgradeTarget() + "/", "--dry-run").require();
    Advice.on(primary, "has not finished").follow("rale-pg upgrade");
    cluster.store().awaitNoProblem(ProblemCode.CUTOVER_UNFINISHED);
  }

  @ClusterTest
  void impossibleUpgradeIsRefusedWhileTheDatabaseRuns(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    String started = primary.startTime();
    assertThat(primary.ralePg("upgrade", "--to", "99", "--yes").requireExit(1))
        .contains("install the new version");

    primary.sql("create extension hstore");
    String control =
        standby.shell(cluster.spec().upgradeTarget() + "/pg_config --sharedir") + "/extension";
    standby.shellAsRoot(
        "mount -t tmpfs -o mode=755 lab /mnt; cp %1$s/plpgsql* /mnt; mount --bind /mnt %1$s"
            .formatted(control));
    assertThat(primary.ralePg(upgrade(cluster)).requireExit(1))
        .contains(standby + ": ", "lacks the extension hstore");
    standby.shellAsRoot("umount " + control);

    String settings = standby.read(Server.DATA + "/postgresql.conf");
    standby.configure("a_removed_setting = on");
    assertThat(primary.ralePg(upgrade(cluster)).requireExit(1)).contains("a_removed_setting");
    standby.write(Server.DATA + "/postgresql.conf", settings);

    primary.sql("create table odd (procedure regproc)");
    assertThat(primary.ralePg(upgrade(cluster)).requireExit(1)).contains("public.odd.procedure");
    primary.sql("drop table odd");

    standby.disk().nearlyFill();
    assertThat(primary.ralePg(upgrade(cluster)).requireExit(1)).contains("disk space is needed");
    assertThat(primary.startTime()).isEqualTo(started);
  }

  @ClusterTest
  @WithCluster(
      failover = "fast",
      limitSeconds = 900,
      agentSettings = "pgbouncers = 10.0.0.200:6432")
  void pgUpgradeFailureAfterLinkingRollsBackToOldVersion(PgCluster cluster) {
    Machine client = PoolersIT.startPoolers(cluster);
    Server primary = cluster.primary();
    int version = primary.majorVersion();
    String programs = Machine.SHARED + "/bin";
    primary.shell(
        "mkdir %1$s; ln -s %2$s/* %1$s; rm %1$s/pg_upgrade"
            .formatted(programs, cluster.spec().upgradeTarget()));
    primary.write(
        programs + "/pg_upgrade",
        "#!/bin/sh\n%s/pg_upgrade \"$@\" && test -e %s/global/pg_control\n"
            .formatted(cluster.spec().upgradeTarget(), Server.DATA));
    primary.shell("chmod +x " + programs + "/pg_upgrade");

    String output = primary.ralePg("upgrade", "--to", programs, "--yes").requireExit(1);
    assertThat(output)
        .contains("pg_upgrade failed", "The former database accepts writes on " + primary);
    assertThat(cluster.awaitHealthy().majorVersion()).isEqualTo(version);
    assertThat(cluster.standby().cloneCount()).isZero();
    assertThat(client.log("pgbouncer").count("PAUSE command issued") > 0)
        .isEqualTo(output.contains("Pause any PgBouncers"));
    client.run("psql", "-Xc", "select 1", Examples.PGBOUNCER).require();
  }

  @ClusterTest
  void upgradeNeedsAnArchiveForEachVersionOnceThereAreHistoryFiles(PgCluster cluster) {
    cluster.primary().ralePg("switchover").require();
    Server primary = cluster.awaitHealthy();

    cluster
        .standby()
        .configure("archive_mode = on", "archive_command = 'cp %p " + Machine.SHARED + "'");
    assertThat(primary.ralePg(upgrade(cluster)).requireExit(1)).contains("overwrite history files");
    assertThat(
            primary
                .ralePg("upgrade", "--to", cluster.spec().upgradeTarget(), "--dry-run", "--force")
                .require())
        .contains("old one's WAL archive", "as the superuser");
  }
}
