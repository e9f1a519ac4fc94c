package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.BackupPolicy.Reading;
import org.rale.agentkeys.BackupWarnings;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.RestoredBackups;
import org.rale.pg.host.Disk;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;

/** No backup is built on, or expires for, one whose files are damaged (B-03, B-04). */
@JobTests
final class DamagedBackupJobIT {
  private TestCluster cluster;
  private DamageTrial trial;
  private BackupTimer timer;

  @ParameterizedTest
  @ValueSource(strings = {"compress-type=gz", "repo1-bundle=y"})
  @Tag("release")
  void damageIsFound(String options, TestCluster given) throws Exception {
    Path root = given.shared("repository");
    TestRepository test = TestRepository.configured(given, "repo1-path=" + root, options);
    new DamageTrial(test, root).with(2, Reading.AUTO).run();
  }

  @Test
  void agentReplacesADamagedBackupButTakesNoSeriesOfThem(TestCluster given) throws Exception {
    begin(given, 2);
    String first = trial.take(true);
    assertThat(look()).isEmpty();

    spoil(first);
    assertThat(look())
        .singleElement()
        .satisfies(each -> assertThat(each.code()).isEqualTo(ProblemCode.BACKUP_DAMAGED));
    String second = latest();
    assertThat(second).isNotEqualTo(first).endsWith("F");

    spoil(second);
    assertThat(look().getFirst().message()).contains(second, "can't be restored");
    assertThat(latest()).as("until the next scheduled one").isEqualTo(second);

    makeDue();
    look();
    String third = latest();
    assertThat(third).isNotEqualTo(second).endsWith("F");
    DamageTrial.shorten(trial.largestFile(third));
    makeDue();
    look();
    assertThat(look()).singleElement().matches(each -> each.message().contains("a week"));
    assertThat(latest()).isEqualTo(third);

    assertThat(trial.take(false)).endsWith("F");
    assertThat(look()).isEmpty();
  }

  @Test
  void olderBackupStaysUntilTheNewOneIsRead(TestCluster given) throws Exception {
    begin(given, 2);
    String older = trial.take(true);
    String newer = trial.take(true);
    new BackupNotes(trial.repository()).put(newer, Map.of(Soundness.READ, ""));
    Path locked = trial.largestFile(newer);
    assertThat(locked.toFile().setReadable(false, false)).isTrue();

    trial = trial.with(1, Reading.AUTO);
    assertThat(trial.take(false)).startsWith(newer + "_");
    assertThat(look()).as("after one failure").isEmpty();
    look();
    look();
    assertThat(look()).extracting(Problem::code).containsExactly(ProblemCode.BACKUP_FAILED);
    cluster.put(Key.BACKUP_WARNINGS.path(), BackupWarnings.encode(step(), 0));
    timer = new BackupTimer(trial.test().primary().host(), Runnable::run);
    assertThat(look()).as("after a failover").hasSize(1);
    assertThat(trial.soundness().broken()).as("since nothing could be read").isEmpty();
    assertThat(trial.soundness().fulls()).containsExactly(newer, older);

    assertThat(locked.toFile().setReadable(true)).isTrue();
    assertThat(look()).isEmpty();
    assertThat(trial.soundness().read(newer)).isPresent();
    assertThat(trial.soundness().fulls()).containsExactly(newer);
  }

  @Test
  void readingCanBeTurnedOffAndANewLimitWaitsForTheNextBackup(TestCluster given) throws Exception {
    begin(given, 2);
    trial = trial.with(2, Reading.NO);
    trial.take(true);
    String older = trial.take(true);
    String newer = trial.take(true);
    assertThat(look()).isEmpty();
    assertThat(trial.soundness().awaited()).containsExactly(newer, older);
    assertThat(trial.soundness().fulls()).containsExactly(newer, older);

    trial = trial.with(1, Reading.AUTO);
    look();
    assertThat(look()).isEmpty();
    assertThat(trial.soundness().awaited()).isEmpty();
    assertThat(trial.soundness().fulls()).containsExactly(newer, older);
  }

  @Test
  void damageToAnOlderBackupAManifestOrTheBackupsOwnWalIsFound(TestCluster given) throws Exception {
    begin(given, 2);
    String first = trial.take(true);
    String second = trial.take(true);
    DamageTrial.shorten(trial.files(first).getFirst());
    assertThat(trial.take(false)).startsWith(second + "_");
    assertThat(look()).singleElement().matches(each -> each.message().contains(first));

    Files.writeString(trial.directory(second).resolve("backup.manifest"), "[backrest]\n");
    trial.repository().takeWayBack(/* full= */ false, progress -> {}, warning -> {});
    assertThat(trial.soundness().damage(second)).contains("backup.manifest is incomplete");
    Catalog.Backup third = trial.test().backups().getLast();
    assertThat(third.type()).isEqualTo("full");

    String segment = WalDirectory.segmentAt(1, third.begin(), third.segmentSize().orElseThrow());
    Path wal = trial.test().archived(segment + "-").getFirst();
    DamageTrial.garble(wal);
    new BackupAudit(trial.repository(), warning -> {}).read(third.label(), Repository.UNLIMITED);
    assertThat(trial.soundness().damage(third.label()).orElseThrow()).contains(segment);

    Files.writeString(wal, "");
    new BackupNotes(trial.repository()).put(third.label(), Map.of(Soundness.DAMAGE, ""));
    new BackupAudit(trial.repository(), warning -> {}).read(third.label(), Repository.UNLIMITED);
    assertThat(trial.soundness().damage(third.label()).orElseThrow()).contains(segment);
  }

  @Test
  void damageThatARequestFindsIsReportedAndANewLimitStopsARunningExpiry(TestCluster given)
      throws Exception {
    begin(given, 1);
    trial = trial.with(1, Reading.NO);
    String first = trial.take(true);
    Files.delete(trial.largestFile(first));
    new KnownSchedule(trial.test().primary().host())
        .update(trial.test().policy().withKeep(5), cluster.state());
    String second = trial.take(false);
    assertThat(look()).extracting(Problem::code).containsExactly(ProblemCode.BACKUP_DAMAGED);

    String third =
        new BackupRun(
                trial.test().primary().host(),
                trial.repository(),
                trial.test().policy(),
                cluster.state(),
                warning -> {})
            .take(BackupRun.Occasion.SITE_PROMOTED, Optional.empty(), progress -> {})
            .label();

    assertThat(trial.soundness().fulls()).containsExactly(third, second);
    assertThat(look()).isEmpty();
  }

  @Test
  void damageThatARestoreFindsIsRemembered(TestCluster given) throws Exception {
    begin(given, 2);
    String sound = trial.take(true);
    String full = trial.take(true);
    DamageTrial.garble(trial.largestFile(full));
    String built = trial.take(false);

    Order.Reply reply =
        trial.test().primary().run(Order.Task.VERIFY_BACKUP, trial.test().argument());
    assertThat(reply.message() + reply.warnings()).contains(built + " is damaged");
    RestoredBackups.recordFailures(cluster.state(), reply, Instant.now())
        .changes()
        .forEach(change -> cluster.put(change.path(), change.value()));
    look();

    assertThat(look()).extracting(Problem::code).containsExactly(ProblemCode.BACKUP_DAMAGED);
    assertThat(trial.soundness().broken()).containsExactlyInAnyOrder(full, built);
    assertThat(trial.soundness().fulls()).hasSize(3).endsWith(full, sound);
  }

  @Test
  void vanishedBackupIsReportedBeyondItsReplacement(TestCluster given) throws Exception {
    begin(given, 2);
    Path backups = trial.directory("");
    byte[] empty = Files.readAllBytes(backups.resolve("backup.info"));
    String label = trial.test().backUp();
    look();
    cluster.put(Key.LAST_BACKUP.path(), "" + timer.lastBackup().orElseThrow().getEpochSecond());
    assertThat(look()).isEmpty();

    Disk.delete(trial.directory(label));
    Files.write(backups.resolve("backup.info"), empty);
    Files.write(backups.resolve("backup.info.copy"), empty);
    look();
    timer = new BackupTimer(trial.test().primary().host(), Runnable::run);
    assertThat(look()).singleElement().matches(each -> each.message().contains("vanished"));

    trial.take(false);
    assertThat(look()).isEmpty();
  }

  @Test
  void failureOfAnEarlierPrimaryStandsDuringTheNextAttempt(TestCluster given) throws Exception {
    begin(given, 2);
    Problem failure = Problem.of(ProblemCode.BACKUP_FAILED, "backups fail");
    cluster.put(Key.BACKUP_WARNINGS.path(), BackupWarnings.encode(List.of(failure), 0));
    timer = new BackupTimer(trial.test().primary().host(), task -> Thread.ofPlatform().start(task));

    BackupLock.acquire(trial.repository(), progress -> {});
    try {
      trial.test().primary().await("the timer has looked", () -> !step().isEmpty());
      assertThat(step()).contains(failure);
    } finally {
      BackupLock.release(trial.repository());
    }
    trial.test().primary().await("the backup has cured it", () -> step().isEmpty());
    trial.test().primary().complete(Order.Task.VERIFY_BACKUP, trial.test().argument());
  }

  private void begin(TestCluster given, long keep) throws Exception {
    cluster = given;
    TestRepository test = TestRepository.create(cluster, Layout.PLAIN);
    trial = new DamageTrial(test, Path.of(test.policy().path())).with(keep, Reading.AUTO);
    timer = new BackupTimer(test.primary().host(), Runnable::run);
  }

  private String latest() throws Exception {
    return trial.test().backups().getLast().label();
  }

  /** Damages a backup before its reading. */
  private void spoil(String label) throws Exception {
    DamageTrial.garble(trial.largestFile(label));
    new BackupNotes(trial.repository()).put(label, Map.of(Soundness.READ, ""));
  }

  /** A change of the tablespaces makes a backup due, as the time of day does. */
  private void makeDue() throws Exception {
    Path links = trial.test().primary().data().file("pg_tblspc");
    long ended = trial.test().backups().getLast().ended().toEpochMilli();
    if (Disk.list(links).isEmpty()) {
      trial.test().primary().sql("create tablespace t location '" + cluster.shared("t") + "'");
    }
    long changed = Math.max(ended, System.currentTimeMillis());
    assertThat(links.toFile().setLastModified(changed)).isTrue();
    trial
        .test()
        .primary()
        .await("a second has passed", () -> System.currentTimeMillis() > changed + 1000);
  }

  /** Returns the findings after a look, and after the one that follows a reading. */
  private List<Problem> look() {
    timer.lookAgain();
    step();
    step();
    return step();
  }

  private List<Problem> step() {
    return timer.step(trial.test().policy(), cluster.state());
  }
}
