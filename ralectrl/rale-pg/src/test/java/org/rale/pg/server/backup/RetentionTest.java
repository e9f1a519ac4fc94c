package org.rale.pg.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RetentionTest {
  /** A label begins with the day on which the backup ended, and today is day 9. */
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # pgBackRest's options, --keep, backups, next is full, deleted, the plan says
          history=1,                0, 1F 2F 3F,    true,  '',    all full backups.
          full=2,                   0, 1F 2D 3F,    true,  1F 2D, 2 full
          full=2,                   0, 1F 2D 3F,    false, '',    2 full
          full=1 archive=1,         3, 1F 2F 3F,    true,  1F,    WAL only for the last 1
          full=5 full-type=time,    0, 1F 2I 3F 5F, true,  1F 2I, 5 days
          full=9 full-type=time,    0, 1F 2F,       true,  '',    9 days
          full-type=time,           0, 1F 2F,       true,  '',    all
          full=9 full-type=time,    3, 1F 2F,       true,  1F,    3 days
          diff=2,                   0, 1F 2I 3D 4I 5D, true, 3D 4I, among the last 2
          diff=2 archive-type=diff, 0, 1F 2D,       false, '',    last 2 backups of the type diff
          """)
  void planFollowsTheRulesOfPgBackRest(
      String options, long keep, String backups, boolean full, String deleted, String words) {
    Retention retention =
        Retention.parse(
            (" " + options).replace(" ", " --repo1-retention-") + " --repo2-retention-full=1",
            keep);
    NavigableMap<String, Instant> ends = new TreeMap<>();
    Stream.of(backups.split(" ")).forEach(label -> ends.put(label, day(label.charAt(0) - '0')));

    assertThat(String.join(" ", retention.expiredAfter(full, ends, day(9)))).isEqualTo(deleted);
    assertThat(retention.describe()).contains(words);
  }

  @Test
  void soundBackupOfThePresentHistoryIsPreferredToALaterOne() {
    ArchiveModel model = ArchiveModel.of("full full restore:0");

    assertThat(Retention.lastSound(model.catalog(), model.lineage())).contains("0");
  }

  private static Instant day(int number) {
    return ArchiveModel.time(24 * number, 0);
  }
}
