package org.rale.pg.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.rale.pg.host.Disk;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.server.JobTests;
import org.rale.pg.server.Layout;
import org.rale.pg.server.TestCluster;
import org.rale.pg.server.TestRepository;
import org.rale.pg.server.TestServer;
import org.rale.postgres.Key;
import org.rale.postgres.Order;
import org.rale.postgres.Problem;
import org.rale.postgres.ProblemCode;

@JobTests
final class BackupJobIT {
  private TestRepository repository;
  private TestServer primary;

  @BeforeEach
  void enableBackups(TestCluster cluster) throws Exception {
    repository = TestRepository.create(cluster, Layout.PLAIN);
    primary = repository.primary();
  }

  @Test
  void onlyTheBackupsBeyondTheRetentionExpire() throws Exception {
    repository.backUp();
    repository.backUp();
    String second = fullBackup();
    assertThat(repository.backups())
        .extracting(Catalog.Backup::type)
        .containsExactly("full", "diff", "full");

    String third = fullBackup();

    assertThat(repository.backups())
        .extracting(Catalog.Backup::label)
        .containsExactly(second, third);
  }

  @Test
  void timerTakesTheScheduledBackupOnceAndReportsWhatIsWrong(TestCluster cluster) throws Exception {
    assertThat(look(cluster)).isEmpty();
    assertThat(repository.backups()).hasSize(1);

    Files.delete(repository.archiveWal());
    repository.archiveWal();
    assertThat(look(cluster)).containsExactly(ProblemCode.ARCHIVE_GAP);
    assertThat(repository.backups()).hasSize(1);

    Disk.delete(Path.of(repository.policy().path()));
    assertThat(look(cluster)).containsExactly(ProblemCode.BACKUP_FAILED);
  }

  @Test
  void repositoryOfAnotherDatabaseOrInsideTheDataIsRefused(TestCluster cluster) throws Exception {
    assertThat(
            primary.complete(Order.Task.CHECK_REPOSITORY, repository.argument()).text("replaces"))
        .isEqualTo("false");
    primary.complete(Order.Task.CHECK_STANZA, repository.argument());
    assertThat(
            primary
                .complete(Order.Task.CHECK_REPOSITORY, repositoryIn(cluster.shared("other")))
                .text("replaces"))
        .isEqualTo("true");
    assertThat(primary.refusal(Order.Task.CHECK_STANZA, repositoryIn(cluster.shared("other"))))
        .contains("not visible");
    assertThat(
            primary.refusal(Order.Task.CHECK_REPOSITORY, repositoryIn(primary.data().file("base"))))
        .contains("inside the data directory");

    primary.stop();
    cluster.put(Key.SYSTEM.path(), "1");
    assertThat(primary.refusal(Order.Task.CHECK_REPOSITORY, repository.argument()))
        .contains("another database");
    assertThat(primary.refusal(Order.Task.TAKE_BACKUP, repository.argument()))
        .contains("no stanza for this database");
  }

  @Test
  void verifyReplaysTheArchiveAndChangesNeitherThatNorTheServer() throws Exception {
    primary.addTablespace(primary.disk().resolve("space"));
    String label = repository.backUp();
    primary.insert("archived");
    long written = TimelineHistory.parseLsn(primary.value("select pg_current_wal_lsn()"));
    repository.archiveWal();
    primary.insert("later");
    primary.stop();
    List<Path> archived = repository.archived("");

    Order.Reply reply =
        primary.complete(Order.Task.VERIFY_BACKUP, repository.argument(), "backup=" + label);

    assertThat(TimelineHistory.parseLsn(reply.text("lsn"))).isGreaterThanOrEqualTo(written);
    assertThat(repository.archived("")).hasSameElementsAs(archived);
    assertThat(primary.disk().resolve("data.staging")).doesNotExist();
    assertThat(primary.rowsIn(primary.data().path())).containsExactly("archived", "later");
  }

  @Test
  void verifyFailsIfASegmentIsDamagedOrMissing() throws Exception {
    repository.backUp();
    Path segment = repository.archiveWal();
    repository.archiveWal();

    Files.writeString(segment, "damaged");
    primary.complete(Order.Task.VERIFY_BACKUP, repository.argument(), "dry-run=true");
    assertThat(primary.refusal(Order.Task.VERIFY_BACKUP, repository.argument()))
        .contains("before the end of the archive");
    Files.delete(segment);
    assertThat(primary.refusal(Order.Task.VERIFY_BACKUP, repository.argument()))
        .contains("lacks the WAL segment");
  }

  private String fullBackup() {
    return primary
        .complete(Order.Task.TAKE_BACKUP, repository.argument(), "full=true")
        .text("backup");
  }

  private String repositoryIn(Path directory) {
    return repository.argument().replace(repository.policy().path(), directory.toString());
  }

  /** Returns what a new timer reports after its first look at the repository. */
  private List<ProblemCode> look(TestCluster cluster) {
    BackupTimer timer = new BackupTimer(primary.host(), Runnable::run);
    timer.step(repository.policy(), cluster.state());
    return timer.step(repository.policy(), cluster.state()).stream().map(Problem::code).toList();
  }
}
