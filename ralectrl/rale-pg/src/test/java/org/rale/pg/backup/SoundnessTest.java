package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** See {@link NotedBackups} for the words. */
final class SoundnessTest {
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # backups,  awaited,        not counted meanwhile
          Fr D,       '',             ''
          Fr F D,     002F,           002F 002F_003D
          Fr Fb,      '',             ''
          Fo Fo,      '',             ''
          Fo Fo D,    002F,           001F 002F 002F_003D
          F F F F,    004F 003F 002F, 002F 003F 004F
          F Fr Fr Fr, '',             ''
          """)
  void b03LatestBackupsCountOnlyOnceTheyAreRead(String backups, String awaited, String unproven) {
    Soundness soundness = NotedBackups.of(backups).soundness();

    assertThat(String.join(" ", soundness.awaited())).isEqualTo(awaited);
    assertThat(String.join(" ", new TreeSet<>(soundness.unproven()))).isEqualTo(unproven);
  }

  @ParameterizedTest
  @CsvSource({"Fr Fr, 002F", "Fr F, 001F", "Fr Frb, 001F", "Fr Frc, 001F", "F Frb,"})
  void b03LastReadBackupHasNoKnownDamage(String backups, @Nullable String label) {
    assertThat(NotedBackups.of(backups).soundness().lastRead())
        .isEqualTo(Optional.ofNullable(label));
  }

  @ParameterizedTest
  @CsvSource({"F D, true", "Fr D, false", "Fb D, false"})
  void b03UnreadFullBackupIsSuspectOnceADependentIsDamaged(String backups, boolean suspect) {
    NotedBackups all = NotedBackups.of(backups);
    all.damage("001F_002D");

    assertThat(all.soundness().suspects()).isEqualTo(suspect ? Set.of("001F") : Set.of());
  }

  @ParameterizedTest
  @CsvSource({
    "001F, 001F 001F_002D, false",
    "001F_002D, 001F_002D, false",
    "003F, 003F 003F_004D, true",
    "003F_004D, 003F_004D, true"
  })
  void b03DamageSpreadsToDependentsAndBarsOnlyItsOwnBase(
      String damaged, String broken, boolean brokenBase) {
    NotedBackups all = NotedBackups.of("F D F D");
    all.damage(damaged);
    Soundness soundness = all.soundness();

    assertThat(soundness.broken()).containsExactlyInAnyOrder(broken.split(" "));
    assertThat(soundness.damage(damaged)).contains("a is missing");
    assertThat(soundness.hasBrokenBase()).isEqualTo(brokenBase);
  }

  @Test
  void b03BackupOfAFormerMajorVersionIsNoBase() {
    Catalog catalog = NotedBackups.of("F F D").soundness().catalog();
    assertThat(new Soundness(catalog).base()).contains("002F");

    List<Catalog.Database> upgraded =
        List.of(ArchiveModel.DATABASE, new Catalog.Database(2, "8", "16"));
    assertThat(new Soundness(new Catalog(upgraded, catalog.backups())).base()).isEmpty();
  }

  @Test
  void agentHoldsBackForAWeekAfterTwoFutileReplacements() {
    Soundness soundness = NotedBackups.of("Fb Fab Fab").soundness();

    assertThat(soundness.holdsBack(NotedBackups.day(10).minusSeconds(1))).isTrue();
    assertThat(soundness.holdsBack(NotedBackups.day(10))).isFalse();
    assertThat(NotedBackups.of("Fb Fab Fa").soundness().holdsBack(NotedBackups.day(3))).isFalse();
  }
}
