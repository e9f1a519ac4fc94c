package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.process.lab.faults.BackupRestoreIT.REPOSITORY;
import static org.rale.process.lab.faults.BackupRestoreIT.enableBackups;

import org.rale.agentkeys.ProblemCode;
import org.rale.process.lab.Advice;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/** The advice about backups works when it is followed. */
@WithCluster(limitSeconds = 900)
class BackupAdviceIT {
  @ClusterTest
  void enableSucceedsOnlyOnceASegmentIsArchived(PgCluster cluster) {
    Server primary = enableBackups(cluster, "never");
    cluster.expectDisruption("archive_mode needs a restart");
    cluster.servers().forEach(server -> server.sql("alter system set archive_mode = off"));
    primary.ralePg("restart", "--all").require();
    cluster.servers().forEach(server -> server.sql("alter system reset archive_mode"));
    primary.awaitProblem(ProblemCode.ARCHIVE_GAP);

    assertThat(primary.ralePg("backup", "enable", "--yes").require()).contains("is complete");
    cluster
        .servers()
        .forEach(server -> assertThat(server.sql("show archive_mode")).isEqualTo("on"));
    primary.awaitNoProblem(ProblemCode.ARCHIVE_GAP);
    cluster.awaitHealthy();

    primary.shell("chmod a-w " + REPOSITORY + "/archive/main/*/*/");
    assertThat(primary.ralePg("backup", "enable", "--yes").requireExit(1))
        .contains("no WAL segment has reached")
        .doesNotContain("Backups are enabled");
    primary.shell("chmod u+w " + REPOSITORY + "/archive/main/*/*/");
    primary.ralePg("reload", "--all").require();
    primary.ralePg("backup", "enable", "--yes").require();
  }

  @ClusterTest
  void chownCuresRootsFilesAndANewStanzaABackupFromTheFuture(PgCluster cluster) {
    Server primary = enableBackups(cluster, "never");
    primary.shellAsRoot("chown root:root " + REPOSITORY + "/backup/main/backup.info*");
    primary.ralePg("reload", "--all");
    primary.awaitProblem(ProblemCode.ARCHIVE_UNUSABLE);
    Advice.on(primary, "repeats this test").run("chown").follow("rale-pg reload");

    // pgBackRest takes the date of a backup from this function. The agent keeps the true time.
    primary.sql(
        """
        create or replace function pg_catalog.clock_timestamp() returns timestamptz
          return timeofday()::timestamptz + interval '1 year'
            * (current_setting('application_name') like 'pgBackRest%')::int
        """);
    primary.ralePg("backup", "take", "--full", "--yes").require();
    primary.sql(
        "create or replace function pg_catalog.clock_timestamp() returns timestamptz language"
            + " internal as 'clock_timestamp'");
    assertThat(primary.awaitProblem(ProblemCode.BACKUP_MISDATED).hint())
        .endsWith("rale-pg backup enable --stanza NAME");

    assertThat(primary.ralePg("backup", "enable", "--stanza", "next", "--yes").require())
        .contains("F is complete");
    primary.awaitNoProblem(ProblemCode.BACKUP_MISDATED);
    assertThat(primary.ralePg("backup", "list", "--stanza", "main").require())
        .contains("dated in the future");
  }
}
