package org.rale.pg.server.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Order;
import org.rale.pg.host.Disk;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.supervisor.Installation;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;

/** A database that is being prepared leaves the files of others alone. */
@JobTests
final class StagingJobIT {
  @Test
  void restoreIgnoresTheSettingsForARecoveryInPlace(TestCluster cluster) throws Exception {
    TestRepository repository = TestRepository.create(cluster, Layout.LINKED);
    TestServer primary = repository.primary();
    repository.backUp();
    primary.insert("wanted");
    Path ran = primary.disk().resolve("ran");
    primary.configure(
        "recovery_end_command = 'touch %s'".formatted(ran), "recovery_target = immediate");
    Path file =
        Files.writeString(
            primary.disk().resolve("pgbackrest.conf"),
            """
            [global]
            repo1-path=%s
            log-level-file=off
            delta=y
            link-all=y
            link-map=pg_wal=%s
            db-exclude=postgres
            db-include=absent
            """
                .formatted(repository.policy().path(), Disk.real(primary.data().file("pg_wal"))));
    BackupPolicy policy =
        new BackupPolicy(BackupPolicy.Location.CONFIGURATION, file.toString(), "main", null, 0);

    primary.complete(Order.Task.PREPARE_RESTORE, "policy=" + policy.encode(), "reserved=2");

    assertThat(ran).doesNotExist();
    Path prepared = new Staging(primary.host()).database();
    assertThat(Disk.real(prepared.resolve("pg_wal")))
        .isNotEqualTo(Disk.real(primary.data().file("pg_wal")));
    WalDirectory wal = new WalDirectory(prepared.resolve("pg_wal"));
    assertThat(wal.ready()).contains("00000002.history");
    // Without an archive_command, PostgreSQL 14 does not complete its segment at shutdown.
    if (primary.host().version() >= 15) {
      assertThat(wal.ready()).anyMatch(WalDirectory::isSegment);
    }
    assertThat(primary.rowsIn(prepared)).containsExactly("wanted");
  }

  @Test
  void upgradeRefusesAndKeepsAnotherDatabasesTablespaceOfTheNewVersion(TestCluster cluster)
      throws Exception {
    TestServer primary = cluster.primary(Installation.OLDER, Layout.LINKED);
    Path programs = Installation.CURRENT.programs();
    int version = primary.host().withPrograms(programs).version();
    Path other = Files.createDirectory(primary.disk().resolve("space/PG_" + version + "_1"));
    assertThat(primary.refusal(Order.Task.CHECK_UPGRADE, "to=" + programs))
        .contains(other + " is in the way");
    assertThat(other).exists();
  }
}
