package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Problem;

final class BackupLossTest {
  private static final Instant NOW = ArchiveModel.time(20, 0);

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # backups (see NotedBackups), the report,        due at once, held back
          Fr D,                         '',                false,       false
          Fo Do,                        '',                false,       false
          Fr Db,                        can't be restored, true,        false
          Fb Fa,                        does not depend,   false,       false
          Fb Fa D,                      '',                false,       false
          Fb F,                         '',                false,       false
          Fb Fb,                        can't be restored, true,        false
          Fb Fab,                       can't be restored, false,       false
          Fb Fab Fab,                   one backup a week, false,       true
          Fab Fab Fb,                   can't be restored, true,        false
          Fa,                           was taken since,   false,       false
          """)
  void b04DamageIsReportedUntilABackupFollowsItsReplacement(
      String backups, String report, boolean due, boolean held) {
    NotedBackups all = NotedBackups.of(backups);
    Soundness soundness = all.soundness();

    List<Problem> found = BackupLoss.report(soundness.catalog(), Optional.empty(), all.now());

    assertThat(found)
        .hasSize(report.isEmpty() ? 0 : 1)
        .allMatch(each -> each.text().contains(report));
    assertThat(soundness.needsReplacement()).isEqualTo(due);
    assertThat(soundness.holdsBack(all.now())).isEqualTo(held);
    assertThat(soundness.holdsBack(NotedBackups.day(11))).isFalse();
    assertThat(BackupSchedule.isFullDue(soundness.catalog(), all.now()))
        .isEqualTo(backups.endsWith("b"));
  }

  @Test
  void b04DamageToAnEarlierBackupIsReportedUntilTheNextOne() {
    NotedBackups all = NotedBackups.of("F F D");
    all.damage("001F");
    assertThat(BackupLoss.report(all.soundness().catalog(), Optional.empty(), all.now()))
        .singleElement()
        .matches(each -> each.hint().endsWith("run rale-pg backup take"));

    all.add("D");
    assertThat(BackupLoss.report(all.soundness().catalog(), Optional.empty(), all.now())).isEmpty();
  }

  @Test
  void b04DamagedDifferentialBackupIsReportedAndFollowedByAFullOne() {
    NotedBackups all = NotedBackups.of("Fr D D");
    all.damage("001F_002D");
    Soundness soundness = all.soundness();

    assertThat(soundness.broken()).containsExactly("001F_002D");
    assertThat(soundness.news()).contains("001F_002D");
    assertThat(soundness.needsReplacement()).isTrue();
  }

  @Test
  void backupOfAnOlderReleaseIsReadOnlyOnceItIsBuiltOn() {
    assertThat(NotedBackups.of("Fo Do F").soundness().awaited()).containsExactly("003F");
    assertThat(NotedBackups.of("Fo Fo D").soundness().awaited()).containsExactly("002F");
  }

  @Test
  void backupOfTheVersionBeforeAnUpgradeIsNotForeign() {
    Catalog old = ArchiveModel.of("full failover failover full").catalog();
    Catalog upgraded =
        new Catalog(
            List.of(ArchiveModel.DATABASE, new Catalog.Database(2, "8", "16")), old.backups());

    assertThat(BackupLoss.find(upgraded, ArchiveModel.of("work").lineage(), 0, Instant.MAX, NOW))
        .isEmpty();
  }

  @Test
  void b03BrokenBackupIsNotTheLastSoundOne() {
    Lineage withoutBackups = new Lineage(1, "", 16 << 20, List.of(), List.of());

    assertThat(
            Retention.lastSound(NotedBackups.of("F Fb D Dc").soundness().catalog(), withoutBackups))
        .contains("001F");
  }

  @Test
  void notesOfTheRepositoryAreNotTrusted() {
    Catalog plain = NotedBackups.of("F").soundness().catalog();
    Map<String, String> notes =
        Map.of(Soundness.READ, "9".repeat(18), Soundness.DAMAGE, "\u001b".repeat(999));
    Soundness soundness =
        new Soundness(
            new Catalog(plain.databases(), plain.backups(), plain.ends(), Map.of("001F", notes)));

    assertThat(soundness.read("001F")).isEmpty();
    assertThat(soundness.damage("001F")).contains("?".repeat(200));
  }

  @ParameterizedTest
  @CsvSource({"0, false", "1, false", "2, true", "99, false"})
  void b04BackupHasVanishedIfTheStoreKnowsOfALaterOne(int hour, boolean vanished) {
    ArchiveModel model = ArchiveModel.of("full diff work");
    long recorded = ArchiveModel.time(hour, 20).getEpochSecond();

    assertThat(BackupLoss.find(model.catalog(), model.lineage(), recorded, Instant.MAX, NOW))
        .isEqualTo(vanished ? Optional.of(BackupLoss.VANISHED) : Optional.empty());
  }

  @ParameterizedTest
  @CsvSource({"-1", "0"})
  void nothingHasVanishedBeforeTheFirstBackup(long recorded) {
    ArchiveModel model = ArchiveModel.of("work");

    assertThat(BackupLoss.find(model.catalog(), model.lineage(), recorded, Instant.MAX, NOW))
        .isEmpty();
  }

  @Test
  void b04BackupOfACopyIsForeignUntilTheOriginalHasALaterOne() {
    ArchiveModel original = ArchiveModel.of("full work");
    ArchiveModel copy = ArchiveModel.of("full work restore:0 full");
    Catalog shared = copy.catalog();

    assertThat(BackupLoss.find(shared, original.lineage(), 0, Instant.MAX, NOW))
        .contains(BackupLoss.FOREIGN);
    assertThat(BackupLoss.find(shared, original.lineage(), 0, Instant.MAX, NotedBackups.day(-9)))
        .as("if it is dated in the future")
        .isEmpty();
    Lineage later = ArchiveModel.of("full work work work full").lineage();
    assertThat(BackupLoss.find(shared, later, 0, Instant.MAX, NOW)).isEmpty();
  }

  @Test
  void backupThatARestoreHasLeftBehindIsForeignOnlyIfItFollowedTheRestore() {
    ArchiveModel model = ArchiveModel.of("full work full restore:0");

    assertThat(BackupLoss.find(model.catalog(), model.lineage(), 0, ArchiveModel.time(2, 6), NOW))
        .isEmpty();
    assertThat(BackupLoss.find(model.catalog(), model.lineage(), 0, ArchiveModel.time(2, 4), NOW))
        .contains(BackupLoss.FOREIGN);
  }
}
