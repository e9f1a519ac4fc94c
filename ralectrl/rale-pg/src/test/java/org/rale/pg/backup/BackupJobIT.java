package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;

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

    assertThat(plan("next_backup")).endsWith("No backup will expire after the next one.");
    assertThat(plan("full_backup")).contains("Keep 2 full", labels().get(1)).doesNotContain(second);
    assertThat(primary.complete(Order.Task.CHECK_REPOSITORY, repository.argument()).facts())
        .containsEntry("backups", "3");

    String third = fullBackup();

    assertThat(repository.backups())
        .extracting(Catalog.Backup::label)
        .containsExactly(second, third);
  }

  @Test
  void wayBackOfARestoreDisplacesNoBackupAndExpiresInItsTurn() throws Exception {
    repository = new TestRepository(repository.policy().withKeep(1), primary);
    String scheduled = repository.backUp();
    Path wal = repository.archiveWal();
    primary.complete(
        Order.Task.PREPARE_RESTORE, repository.inPlace(/* alone= */ true, "reserved=2"));
    primary.cutOver();
    String wayBack = labels().get(1);

    String daily = repository.backUp();
    primary.complete(Order.Task.EXPIRE_BACKUPS, repository.argument());
    assertThat(labels()).containsExactly(scheduled, wayBack, daily);
    assertThat(wal).exists();

    assertThat(plan("full_backup")).contains(scheduled).doesNotContain(wayBack);
    String weekly = fullBackup();
    assertThat(labels()).containsExactly(wayBack, daily, weekly);

    assertThat(plan("no_backup")).contains(wayBack);
    primary.complete(Order.Task.EXPIRE_BACKUPS, repository.argument());
    assertThat(labels()).containsExactly(weekly);
  }

  @Test
  void lastSoundBackupAndItsWalStayUntilTheyAreGivenUp(TestCluster cluster) throws Exception {
    repository = new TestRepository(repository.policy().withKeep(1), primary);
    primary.sql("create table rotten with (autovacuum_enabled = off) as select 1 as n");
    String full = fullBackup();
    String sound = repository.backUp();
    Path wal = repository.archiveWal();
    Path table = primary.data().file(primary.value("select pg_relation_filepath('rotten')"));
    byte[] page = Files.readAllBytes(table);
    page[4000]++;
    FileTime written = Files.getLastModifiedTime(table);
    Files.setLastModifiedTime(Files.write(table, page), written);

    assertThat(
            primary.complete(Order.Task.TAKE_BACKUP, repository.argument(), "full=true").warnings())
        .noneMatch(each -> each.contains("retention"))
        .anyMatch(each -> each.contains("invalid page checksum"))
        .anyMatch(each -> each.contains(sound) && each.contains("rale-pg backup expire"));
    // An expiry that is cut short leaves the sound backup, and the next one completes it.
    Path doomed = Path.of(repository.policy().path(), "backup/main", labels().get(2), "pg_data");
    assertThat(doomed.toFile().setWritable(false)).isTrue();
    assertThat(primary.refusal(Order.Task.TAKE_BACKUP, repository.argument(), "full=true"))
        .contains("expire failed");
    assertThat(doomed.toFile().setWritable(true)).isTrue();
    String heir = repository.backUp();

    assertThat(doomed).doesNotExist();
    assertThat(labels()).hasSize(4).startsWith(full, sound).endsWith(heir);
    assertThat(wal).exists();
    assertThat(look(cluster)).containsExactly(ProblemCode.BACKUP_DAMAGED);

    assertThat(plan("no_backup")).contains(sound);
    primary.complete(Order.Task.EXPIRE_BACKUPS, repository.argument());
    assertThat(repository.backups()).hasSize(2).allMatch(Catalog.Backup::damaged);
    assertThat(wal).doesNotExist();
    assertThat(
            primary
                .complete(Order.Task.PREPARE_RESTORE, repository.argument(), "reserved=2")
                .warnings())
        .anyMatch(each -> each.contains(heir));

    // That the oldest backup to keep is damaged must not fail a sound one.
    primary.sql("drop table rotten");
    assertThat(repository.backUp()).isNotEqualTo(heir);
    assertThat(look(cluster)).isEmpty();
  }

  @Test
  void lostScheduleAndWaitingWalAreReported(TestCluster cluster) throws Exception {
    KnownSchedule schedule = new KnownSchedule(primary.host());
    assertThat(schedule.whenLost()).as("by archive_command alone").hasSize(1);
    schedule.update(repository.policy(), cluster.state());
    primary.configure("archive_command = ''");
    schedule.update(null, cluster.state());
    assertThat(schedule.whenLost().get(0).hint()).contains(repository.policy().path(), "--keep 2");
    cluster.put(Key.LAST_BACKUP.path(), "0");
    schedule.update(null, cluster.state());
    assertThat(schedule.whenLost()).isEmpty();

    primary.stop();
    primary.resume();
    Path ready = primary.data().file("pg_wal/archive_status/" + primary.switchWal() + ".ready");
    Files.setLastModifiedTime(ready, FileTime.from(Instant.now().minusSeconds(400)));
    primary.sql("select pg_reload_conf()");
    primary.await("it warns", () -> primary.warnings().contains(ProblemCode.ARCHIVE_LAGGING));
    assertThat(primary.poll().notes().archived().unarchivedSeconds()).isGreaterThanOrEqualTo(400);
  }

  @Test
  void timerTakesTheScheduledBackupOnceAndReportsWhatIsWrong(TestCluster cluster) throws Exception {
    assertThat(look(cluster)).isEmpty();
    assertThat(repository.backups()).hasSize(1);

    Files.delete(repository.archiveWal());
    primary.await("the lost end is noticed", () -> look(cluster).contains(ProblemCode.ARCHIVE_GAP));
    repository.archiveWal();
    assertThat(look(cluster)).containsExactly(ProblemCode.ARCHIVE_GAP);
    assertThat(repository.backups()).hasSize(1);

    Disk.delete(Path.of(repository.policy().path(), "backup/main", labels().get(0)));
    assertThat(look(cluster)).contains(ProblemCode.BACKUP_FAILED);
    Disk.delete(Path.of(repository.policy().path()));
    assertThat(look(cluster)).containsExactly(ProblemCode.BACKUP_FAILED);
  }

  @Test
  void timerTakesABackupAfterATablespaceThatIsAlreadyDropped(TestCluster cluster) throws Exception {
    repository.backUp();
    // Not even a database that was made while the clock was ahead hides the change.
    Files.setLastModifiedTime(
        primary.data().file("PG_VERSION"), FileTime.from(Instant.now().plusSeconds(86_400)));
    primary.addTablespace(primary.disk().resolve("space"));
    primary.dropTablespace();
    repository.archiveWal();
    assertThat(primary.refusal(Order.Task.VERIFY_BACKUP, repository.argument()))
        .contains("a backup after any CREATE TABLESPACE");

    primary.await("a backup follows", () -> look(cluster).isEmpty() && labels().size() == 2);
    primary.complete(Order.Task.VERIFY_BACKUP, repository.argument());
  }

  @Test
  void newDataDirectoryIsNoChangeOfTablespaces(TestCluster cluster) throws Exception {
    assertThat(primary.data().layout().tablespacesChanged()).as("by initdb").isEmpty();
    repository.backUp();
    primary.complete(Order.Task.PREPARE_RESTORE, repository.argument(), "reserved=2");
    primary.cutOver();
    assertThat(primary.data().layout().tablespacesChanged()).as("by a restore").isEmpty();
    assertThat(cluster.standbyOf(primary).data().layout().tablespacesChanged())
        .as("by a clone")
        .isEmpty();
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
    // Unlike the command of backup enable, a user's own also works in a copy.
    Path ownArchive = Files.createDirectory(primary.disk().resolve("own-archive"));
    primary.configure("archive_command = 'cp %p " + ownArchive + "'");

    Order.Reply reply =
        primary.complete(Order.Task.VERIFY_BACKUP, repository.argument(), "backup=" + label);

    assertThat(TimelineHistory.parseLsn(reply.text("lsn"))).isGreaterThanOrEqualTo(written);
    assertThat(repository.archived("")).hasSameElementsAs(archived);
    assertThat(ownArchive).isEmptyDirectory();
    assertThat(primary.disk().resolve("data.staging")).doesNotExist();
    assertThat(primary.rowsIn(primary.data().path())).containsExactly("archived", "later");
  }

  @Test
  void backupsGoOnAfterAFullOneFromTheFuture(TestCluster cluster) throws Exception {
    repository = new TestRepository(repository.policy().withKeep(1), primary);
    String sound = repository.backUp();
    Path wal = repository.archiveWal();
    String future = withClockShifted(365, this::fullBackup);

    assertThat(look(cluster)).containsExactly(ProblemCode.BACKUP_MISDATED);
    assertThat(labels()).hasSize(3).startsWith(sound, future);
    assertThat(wal).exists();
    assertThat(primary.complete(Order.Task.VERIFY_BACKUP, repository.argument()).text("backup"))
        .isEqualTo(labels().get(2));
    assertThat(primary.refusal(Order.Task.TAKE_BACKUP, repository.argument(), "full=true"))
        .contains("--stanza");
    primary.stop();
    long uncovered = Instant.now().plusSeconds(60).toEpochMilli() * 1000;

    assertThat(
            primary.refusal(
                Order.Task.PREPARE_RESTORE,
                repository.argument(),
                "reserved=2",
                "micros=" + uncovered))
        .contains("no commit after the target");
  }

  @Test
  void fullBackupCuresADifferentialOneFromTheFuture(TestCluster cluster) throws Exception {
    repository.backUp();
    withClockShifted(
        365, () -> primary.complete(Order.Task.TAKE_BACKUP, repository.argument()).text("backup"));

    assertThat(look(cluster)).isEmpty();
    assertThat(repository.backups())
        .extracting(Catalog.Backup::type)
        .containsExactly("full", "diff", "full");
  }

  @Test
  void scheduledBackupDeletesNothingAfterALeapOfTheClock(TestCluster cluster) throws Exception {
    repository = new TestRepository(repository.policy().withKeep(1), primary);
    String earlier = withClockShifted(-365, this::fullBackup);

    assertThat(look(cluster)).isEmpty();
    assertThat(labels()).hasSize(2).startsWith(earlier);
    primary.complete(Order.Task.EXPIRE_BACKUPS, repository.argument());
    assertThat(labels()).hasSize(1).doesNotContain(earlier);
  }

  @Test
  void unreadableCatalogIsReportedWithItsReasonAndChown() throws Exception {
    Path stanza = Path.of(repository.policy().path(), "backup/main");
    for (String name : List.of("backup.info", "backup.info.copy")) {
      Files.setPosixFilePermissions(stanza.resolve(name), Set.of());
    }

    Problem problem = new ArchiveCheck(primary.host()).run().orElseThrow();
    assertThat(problem.text()).contains("Permission denied").doesNotContain("reachable");
    assertThat(problem.hint()).contains("chown -R " + Host.user() + ": " + stanza + ";");
  }

  @Test
  void unreadableBackupHasChownInItsHint(TestCluster cluster) throws Exception {
    Path stanza = Path.of(repository.policy().path(), "backup/main");
    Path backup = stanza.resolve(fullBackup());
    for (String name : List.of("backup.manifest", "backup.manifest.copy")) {
      Files.setPosixFilePermissions(backup.resolve(name), Set.of());
    }

    assertThat(problems(cluster))
        .singleElement()
        .satisfies(problem -> {
          assertThat(problem.message()).contains("Permission denied").doesNotContain("chown");
          assertThat(problem.hint()).contains("chown -R " + Host.user() + ": " + stanza + ";");
        });
  }

  @Test
  void checkOfTheStanzaLoadsAnArchiveCommandThatNobodyHasReloaded() throws Exception {
    primary.sql("alter system set archive_command = 'true'");
    primary.sql("select pg_reload_conf()");
    primary.await("it is loaded", () -> primary.value("show archive_command").equals("true"));
    primary.sql("alter system reset archive_command");
    assertThat(primary.refusal(Order.Task.ARCHIVE_WAL, repository.argument()))
        .contains("archive_command");

    assertThat(primary.complete(Order.Task.CHECK_STANZA, repository.argument()).facts())
        .containsEntry("archive-mode", "on");
    primary.complete(Order.Task.ARCHIVE_WAL, repository.argument());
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

  /** pgBackRest takes the date of a backup from this function. */
  private String withClockShifted(int days, Supplier<String> backup) throws Exception {
    primary.sql(
        "create or replace function pg_catalog.clock_timestamp() returns timestamptz return statement_timestamp() + interval '%d days'"
            .formatted(days));
    String label = backup.get();
    primary.sql(
        "create or replace function pg_catalog.clock_timestamp() returns timestamptz language"
            + " internal as 'clock_timestamp'");
    return label;
  }

  private String plan(String after) {
    return primary
        .complete(Order.Task.CHECK_REPOSITORY, repository.argument(), "expiry-after=" + after)
        .text("plan");
  }

  private List<String> labels() throws Exception {
    return repository.backups().stream().map(Catalog.Backup::label).toList();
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
    return problems(cluster).stream().map(Problem::code).toList();
  }

  private List<Problem> problems(TestCluster cluster) {
    BackupTimer timer = new BackupTimer(primary.host(), Runnable::run);
    timer.step(repository.policy(), cluster.state());
    return timer.step(repository.policy(), cluster.state());
  }
}
