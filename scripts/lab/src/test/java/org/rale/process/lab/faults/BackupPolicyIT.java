package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/** The store has lost the latest options of backup enable. */
@WithCluster(servers = 2, mode = "on", limitSeconds = 900)
class BackupPolicyIT {
  private static final String SAVED = Machine.SHARED + "/rale.backup";

  @ClusterTest
  void b03NothingExpiresUntilKeepIsGivenAndDisableEndsTheArchiving(PgCluster cluster) {
    Server primary = BackupRestoreIT.enableBackups(cluster, "never");
    primary.ralePg("backup", "enable", "--keep", "1", "--yes").require();
    cluster.witness().ralectrl("BACKUP", SAVED).require();
    primary.ralePg("backup", "enable", "--keep", "9", "--stanza", "next", "--yes").require();
    Processes postgres = primary.postgres();
    cluster.expectDisruption("the store is restored");
    cluster.machines().forEach(Machine::stopRaled);
    StoreRestoreIT.restore(cluster, SAVED);
    postgres.awaitExit();
    primary = cluster.awaitWritesAfter(Duration.ofSeconds(1));

    assertThat(primary.awaitProblem(ProblemCode.BACKUP_NOT_SCHEDULED).hint())
        .endsWith("--stanza next --at never --keep 9");
    assertThat(primary.ralePg("restore", "--to", "latest", "--yes").requireExit(1))
        .contains("have since used another");
    primary.ralePg("backup", "take", "--full", "--yes").require();
    primary.ralePg("backup", "enable", "--stanza", "next", "--yes").require();
    assertThat(primary.ralePg("backup", "expire", "--yes").requireExit(1))
        .contains("no backup expires");
    assertThat(primary.shell("ls -d " + BackupRestoreIT.REPOSITORY + "/backup/next/*F").lines())
        .hasSizeGreaterThanOrEqualTo(2);

    assertThat(primary.ralePg("backup", "enable", "--keep", "1", "--yes").require())
        .contains("delete the backup");
    primary.awaitNoProblem(ProblemCode.BACKUP_NOT_SCHEDULED);

    // The lines of the lost version have become the servers' own, so a reset is not enough.
    cluster.expectDisruption("archive_mode needs a restart");
    primary.ralePg("backup", "disable", "--yes").require();
    cluster.awaitHealthy();
    cluster.servers().forEach(each -> assertThat(each.sql("show archive_mode")).isEqualTo("off"));
  }
}
