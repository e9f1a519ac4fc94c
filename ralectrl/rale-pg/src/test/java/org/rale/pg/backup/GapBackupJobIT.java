package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Disk;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;

/** The backup that the agent takes after a gap in the archive. There is no daily one. */
@JobTests
@Tag("release")
final class GapBackupJobIT {
  private TestCluster cluster;
  private TestRepository repository;
  private TestServer primary;

  @Test
  void b04LostSegmentCausesOneBackupThatDisplacesNoOther(TestCluster servers) throws Exception {
    enableBackups(servers, "repo1-retention-full=1", "repo1-retention-diff=2");
    String regular = repository.backUp();
    assertThat(look()).isEmpty();
    assertThat(types()).as("without a gap").containsExactly("full", "diff");

    loseSegment();
    primary.insert("after the gap");
    assertThat(look()).isEmpty();
    assertThat(types()).containsExactly("full", "diff", "diff");
    primary.complete(Order.Task.VERIFY_BACKUP, repository.argument());
    primary.complete(Order.Task.EXPIRE_BACKUPS, repository.argument());
    assertThat(repository.backups()).extracting(Catalog.Backup::label).hasSize(3).contains(regular);

    loseSegment();
    assertThat(look()).as("within six hours").containsExactly(ProblemCode.ARCHIVE_GAP);
    assertThat(types()).hasSize(3);
  }

  @Test
  void sixHoursAlsoCountFromABackupThatOnlyTheStoreKnows(TestCluster servers) throws Exception {
    enableBackups(servers);
    loseSegment();

    recordGapBackup(Duration.ofHours(6).minusMinutes(10));
    assertThat(look()).containsExactly(ProblemCode.ARCHIVE_GAP);
    assertThat(types()).containsExactly("full");

    recordGapBackup(Duration.ofHours(6));
    // The first look of a new agent may come before its first search.
    primary.host().inheritedWal().setLostUntil(1, OptionalLong.empty());
    BackupTimer timer = new BackupTimer(primary.host(), Runnable::run);
    timer.step(repository.policy(), cluster.state());
    assertThat(types()).containsExactly("full");
    awaitEndOfSearch();
    timer.step(repository.policy(), cluster.state());
    assertThat(types()).containsExactly("full", "diff");
    assertThat(timer.recentGapBackup()).contains(repository.backups().get(1).ended());
  }

  @Test
  void backupWaitsUntilArchivingWorksAndIsFullWithoutABase(TestCluster servers) throws Exception {
    enableBackups(servers, "repo1-retention-full=1");
    loseSegment();
    Path configuration = Path.of(repository.policy().path());
    String usual = Files.readString(configuration);
    Files.writeString(configuration, usual + "archive-timeout=1\n");
    setArchiveCommand("set archive_command = 'false'");

    assertThat(look()).containsExactly(ProblemCode.ARCHIVE_GAP);
    assertThat(types()).containsExactly("full");

    Files.writeString(configuration, usual);
    setArchiveCommand("reset archive_command");
    Disk.delete(
        cluster
            .shared("repository")
            .resolve("backup/" + repository.policy().stanza())
            .resolve(repository.backups().get(0).label()));
    assertThat(look()).containsExactly(ProblemCode.BACKUP_DAMAGED);
    assertThat(types()).last().isEqualTo("full");
  }

  @Test
  void b04SuccessorTakesItOnlyOnceNoServerCanSupplyTheWal(TestCluster servers) throws Exception {
    enableBackups(servers);
    TestServer former = primary;
    setArchiveCommand("set archive_command = 'false'");
    String unarchived = former.switchWal();
    primary = cluster.standbyOf(former);
    former.await("it has recorded its backlog", () -> cluster.state().has(Key.ARCHIVE_BACKLOG));
    former.kill();
    setArchiveCommand("reset archive_command");
    primary.promote(2);
    repository = new TestRepository(repository.policy(), primary);
    primary.awaitBackground(
        "it reports the gap", () -> primary.warnings().contains(ProblemCode.ARCHIVE_GAP));
    archive().archiveWal();

    assertThat(look()).as("while pg1 may return").containsExactly(ProblemCode.ARCHIVE_GAP);
    assertThat(types()).containsExactly("full");

    cluster.forget(former);
    awaitEndOfSearch();
    assertThat(look()).isEmpty();
    assertThat(types()).containsExactly("full", "diff");
    assertThat(archive().archived(unarchived)).isEmpty();
    primary.awaitBackground(
        "the warning ends", () -> !primary.warnings().contains(ProblemCode.ARCHIVE_GAP));
    primary.complete(Order.Task.VERIFY_BACKUP, repository.argument());
  }

  private void enableBackups(TestCluster servers, String... options) throws Exception {
    cluster = servers;
    String path = "repo1-path=" + cluster.shared("repository");
    repository = TestRepository.configured(cluster, path, String.join("\n", options));
    primary = repository.primary();
    repository.backUp();
    awaitEndOfSearch();
  }

  private void awaitEndOfSearch() {
    long timeline = primary.poll().data().wal().end().timeline();
    primary.awaitBackground(
        "no more WAL can be fetched",
        () -> primary.host().inheritedWal().lostUntil(timeline).isPresent());
  }

  /** Returns the repository by its directory, which the configuration hides. */
  private TestRepository archive() throws Exception {
    String path = cluster.shared("repository").toString();
    String stanza = repository.policy().stanza();
    return new TestRepository(
        new BackupPolicy(BackupPolicy.Location.DIRECTORY, path, stanza, null, 0), primary);
  }

  private void loseSegment() throws Exception {
    Files.delete(archive().archiveWal());
    archive().archiveWal();
  }

  private void setArchiveCommand(String clause) throws Exception {
    String before = primary.value("select current_setting('archive_command')");
    primary.sql("alter system " + clause);
    primary.sql("select pg_reload_conf()");
    primary.await(
        "it is loaded",
        () -> !primary.value("select current_setting('archive_command')").equals(before));
  }

  private void recordGapBackup(Duration age) {
    cluster.put(Key.GAP_BACKUP.path(), Long.toString(Instant.now().minus(age).getEpochSecond()));
  }

  private List<String> types() throws Exception {
    return repository.backups().stream().map(Catalog.Backup::type).toList();
  }

  /** Returns what the timer of a new agent reports after its first look. */
  private List<ProblemCode> look() {
    BackupTimer timer = new BackupTimer(primary.host(), Runnable::run);
    timer.step(repository.policy(), cluster.state());
    return timer.step(repository.policy(), cluster.state()).stream().map(Problem::code).toList();
  }
}
