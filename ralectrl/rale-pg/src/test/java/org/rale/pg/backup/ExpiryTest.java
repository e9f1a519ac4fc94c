package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ExpiryTest {
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # keep, backups (see NotedBackups), reading, deleted
          1,      Fr Fr,                true,  001F
          1,      Fr F,                 true,  ''
          1,      Fr F,                 false, 001F
          1,      Fo Fo,                true,  001F
          1,      Fo Fo D,              true,  ''
          1,      Fo Fo Fo D,           true,  ''
          2,      Fr Fr F Fr,           true,  001F
          2,      Fr Fr Fb Fr,          true,  001F
          1,      Fr Fb,                false, ''
          1,      Fb Fr,                true,  001F
          1,      Fr D F F F F F,       true,  001F_002D 003F
          1,      Fr Frc F F F F,       true,  002F
          1,      Fr Frb F F F F,       true,  002F
          1,      Fr Fb D Fb Fb Fb,     true,  002F 002F_003D
          1,      Fr Fb Fb D Fb,        true,  ''
          5,      Fr Fb Fb Fb Fb,       true,  ''
          """)
  void b03OnlySoundBackupsCount(int keep, String backups, boolean reading, String deleted) {
    assertThat(String.join(" ", expiry(NotedBackups.of(backups), keep, reading).deleted()))
        .isEqualTo(deleted);
  }

  @Test
  void b03LastBackupThatWasReadKeepsItsWalForFiveWeeks() {
    NotedBackups all = NotedBackups.of("Fr F F F F" + " D".repeat(30));
    assertThat(expiry(all, 1, true).retention()).isEqualTo(Retention.EVERYTHING);

    String latest = all.add("D");
    assertThat(expiry(all, 1, true).retention().options())
        .contains("--repo1-retention-full=9999999", "--repo1-retention-archive=4");
    assertThat(
            Expiry.afterBackup(
                    keeping(1), all.series(), all.soundness(), true, Optional.of(latest), all.now())
                .retention())
        .as("beside the last backup without corrupt pages")
        .isEqualTo(Retention.EVERYTHING);
  }

  @Test
  void b03DifferentialBackupCountsOnlyOnceItsFullOneIsRead() {
    NotedBackups all = NotedBackups.of("Fr D F D");
    Retention retention = new Retention(Map.of("diff", "1"), true);

    assertThat(
            Expiry.afterBackup(
                    retention, all.series(), all.soundness(), true, Optional.empty(), all.now())
                .deleted())
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"F F D F, ''", "F Fr D F, 001F"})
  void b03FullBackupOfADamagedOneCountsOnlyIfItWasReadSince(String backups, String deleted) {
    NotedBackups all = NotedBackups.of(backups);
    all.damage("002F_003D");

    assertThat(String.join(" ", expiry(all, 2, false).deleted())).isEqualTo(deleted);
  }

  @ParameterizedTest
  @CsvSource({"001F, 002F 002F_003D 002F_004D", "002F_003D, 001F 002F_004D"})
  void b03LastBackupWithoutCorruptPagesStaysWithAllThatItNeeds(String sound, String deleted) {
    NotedBackups all = NotedBackups.of("F F D Dc Fc");
    Expiry expiry =
        Expiry.afterBackup(
            keeping(1), all.series(), all.soundness(), false, Optional.of(sound), all.now());

    assertThat(expiry.singly()).containsExactly(deleted.split(" ")).isEqualTo(expiry.deleted());
    assertThat(expiry.retention()).isEqualTo(Retention.EVERYTHING);
  }

  @Test
  void manualExpiryKeepsNoDamagedBackupBeyondTheLimit() {
    NotedBackups all = NotedBackups.of("Fr Fb Fb");

    assertThat(
            Expiry.of(keeping(1), all.series(), all.soundness().broken(), 0, all.now()).deleted())
        .containsExactly("002F");
  }

  @Test
  void b03NoLifeLosesWhatIsToBeKeptOrFillsTheRepository() {
    for (int seed = 0; seed < Integer.getInteger("rale.seeds", 300); seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      int keep = 1 + random.nextInt(4);
      List<String> words = List.of("Fr", "F", "F", "Fb", "Fb", "D", "Dr", "Db");
      // Some lives have only a few kinds of event, such as readings that never succeed.
      int from = random.nextInt(4);
      int to = random.nextInt(from + 1, words.size() + 1);
      NotedBackups all = NotedBackups.of("Fr");
      for (int day = 0; day < 25; day++) {
        all.add(words.get(random.nextInt(from, to)));
        List<String> fulls = all.soundness().fulls().toList();
        if (random.nextInt(20) == 0) {
          all.damage(fulls.get(random.nextInt(fulls.size())));
        }
        Soundness before = all.soundness();
        List<String> kept =
            new ArrayList<>(
                fulls.stream()
                    .filter(label -> !before.isBroken(label) && !before.awaited().contains(label))
                    .limit(keep)
                    .toList());
        before.awaited().stream()
            .filter(label -> label.compareTo(before.lastRead().orElse("")) > 0)
            .forEach(kept::add);
        before.lastRead().ifPresent(kept::add);
        kept.add(before.catalog().ends().lastKey());

        Expiry expiry = expiry(all, keep, true);
        all.delete(expiry.singly());
        all.delete(expiry.retention().expired(all.series(), all.now()));

        assertThat(all.soundness().catalog().ends().keySet())
            .as("seed %d", seed)
            .containsAll(kept)
            .hasSize(before.catalog().ends().size() - expiry.deleted().size())
            .allMatch(
                label -> all.soundness().catalog().ends().containsKey(Soundness.fullOf(label)));
        assertThat(all.soundness().fulls().count()).as("seed %d", seed).isLessThan(2L * keep + 8);
      }
    }
  }

  private static Expiry expiry(NotedBackups all, int keep, boolean reading) {
    return Expiry.afterBackup(
        keeping(keep), all.series(), all.soundness(), reading, Optional.empty(), all.now());
  }

  private static Retention keeping(int fullBackups) {
    return new Retention(Map.of("full", Integer.toString(fullBackups)), true);
  }
}
