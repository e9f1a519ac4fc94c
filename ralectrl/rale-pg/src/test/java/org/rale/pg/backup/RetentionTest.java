package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.TypedOrder.PlanExpiry.After;
import org.rale.pg.host.OperationException;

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
          diff=3 full-type=time,    0, 1F 2D 3D 4D, false, 2D,    among the last 3
          """)
  void planFollowsTheRulesOfPgBackRest(
      String options, long keep, String backups, boolean full, String deleted, String words) {
    Retention retention = retention(options, keep);
    BackupSeries series = series(backups, true).after(After.NEXT_BACKUP, full, day(9));

    assertThat(retention.allowingFor(series, day(9))).isEqualTo(retention);
    assertThat(String.join(" ", retention.expired(series, day(9)))).isEqualTo(deleted);
    assertThat(retention.describe()).contains(words);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # pgBackRest's options, backups,             after,            deleted
          full=2,                 1F 2wF 3wF,          NEXT_BACKUP,      ''
          full=2,                 1F 2gF 3gF,          FULL_BACKUP,      ''
          full=1,                 1F 2gF,              FULL_BACKUP,      1F 2gF
          diff=2,                 3F 4D 5gD 6gD,       NEXT_BACKUP,      ''
          full=2,                 1F 2wF 3wF,          FULL_BACKUP,      ''
          full=2,                 1F 2wF 3wF,          NO_BACKUP,        ''
          full=2,                 1F 2wF 3wF 4F,       FULL_BACKUP,      1F 2wF 3wF
          full=3,                 1F 2F 3wF 4F,        FULL_BACKUP,      1F
          full=1,                 1F,                  RESTORE_IN_PLACE, ''
          full=1,                 1F 2wF,              FULL_BACKUP,      1F
          full=1,                 2wF 3F,              FULL_BACKUP,      2wF 3F
          full=1,                 1F 2F,               UPGRADE,          1F
          full=1 diff=1,          1F 2D,               UPGRADE,          ''
          full=1 diff=1,          1F 2D,               UPGRADE_IN_PLACE, 2D
          full=1,                 1F 2D upgrade,       FULL_BACKUP,      ''
          full=1,                 1F 2wD upgrade 3F,   NEXT_BACKUP,      ''
          full=1,                 1F 2wD upgrade 3F,   FULL_BACKUP,      1F 2wD 3F
          full=1,                 1F 2wD upgrade 3F,   NO_BACKUP,        1F 2wD
          diff=2,                 1F 2D 3wF 4wF,       NEXT_BACKUP,      ''
          diff=1,                 1F 2wF 3D,           NEXT_BACKUP,      3D
          full=5 full-type=time,  1F 2F 3wF 6F,        NEXT_BACKUP,      1F
          full=5 full-type=time,  1F 2wF 3F 6F,        NEXT_BACKUP,      1F 2wF
          full=1,                 1F 2F promotion 3D,  NEXT_BACKUP,      1F
          """)
  void wayBackIsSparedAndNotCountedUntilItExpires(
      String options, String backups, After after, String deleted) {
    assertThat(deleted(options, series(backups, true).after(after, false, day(9))))
        .isEqualTo(deleted);
  }

  @ParameterizedTest
  @CsvSource({
    "1F 2F promotion 3F promotion, ''",
    "1F 2F, 1F",
    "1F 2F 3D promotion, 1F",
    "1F 8F promotion, 1F",
    "1F 2D promotion 3F, 1F 2D",
    "1F 7D 8F promotion, 1F 7D",
    "1F upgrade 2F promotion 3F, 1F 2F",
    "1F 2F promotion 3F 4F, 1F 2F 3F"
  })
  void withoutAnnotationsAnExtraFullBackupBeforeANewTimelineIsAWayBack(
      String backups, String deleted) {
    assertThat(deleted("full=1", series(backups, false))).isEqualTo(deleted);
  }

  @ParameterizedTest
  @CsvSource({
    "archive=1, 1F 2F 3wF, 2",
    "archive=1, 1F 2wF 3F, 2",
    "archive=1, 1wF 2F 3F, 1",
    "diff=1 archive-type=diff, 1F 2wF 3D, 2"
  })
  void walIsKeptForTheWayBackAndForTheBackupsThatCount(String options, String backups, int count) {
    assertThat(retention(options, 0).allowingFor(series(backups, true), day(9)).options())
        .contains("--repo1-retention-archive=" + count);
  }

  @Test
  void quotedValueOfAnotherOptionSetsNoRetention() throws OperationException {
    String line =
        " --repo1-retention-full=4 --stanza=\"a --repo1-retention-full=1 --no-expire-auto\"";

    assertThat(Retention.parse(line, 0)).isEqualTo(new Retention(Map.of("full", "4"), true));
  }

  @ParameterizedTest
  @CsvSource({"full, 0", "full, 99999999", "diff, -1", "archive, two", "full-type, size"})
  void unknownValueIsRefusedWithTheNameOfItsOption(String name, String value) {
    assertThatThrownBy(() -> Retention.parse(" --repo1-retention-" + name + "=" + value, 0))
        .isInstanceOf(OperationException.class)
        .hasMessageContaining("repo1-retention-" + name + ":");
  }

  @Test
  void additionalBackupDoesNotPostponeTheWeeklyFullOne() {
    assertThat(BackupSchedule.isFullDue(catalog("1F 8gF"), day(9))).isTrue();
    assertThat(BackupSchedule.isFullDue(catalog("1F 8wF"), day(9))).isTrue();
    assertThat(BackupSchedule.isFullDue(catalog("1F 8F"), day(9))).isFalse();
  }

  @Test
  void soundBackupOfThePresentHistoryIsPreferredToALaterOne() {
    ArchiveModel model = ArchiveModel.of("full full restore:0");

    assertThat(Retention.lastSound(model.catalog(), model.lineage())).contains("0");
  }

  @Test
  void b03BackupWithCorruptPagesIsNotTheLastSoundOne() {
    Lineage withoutBackups = new Lineage(1, "", 16 << 20, List.of(), List.of());

    assertThat(Retention.lastSound(catalog("1F 2F 3cF"), withoutBackups)).contains("2F");
    assertThat(Retention.lastSound(catalog("1cF"), withoutBackups)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"2F, true", "2F_3D, true", "2F_4I, true", "2F_5I, false", "1F, false"})
  void b03BackupMayNeedTheEarlierOnesSinceItsFullBackup(String other, boolean needed) {
    assertThat(Retention.mayNeed("2F_4I", other)).isEqualTo(needed);
  }

  @Test
  void b03ExpiryStaysManualIfPgBackRestIsConfiguredSo() throws OperationException {
    Retention manual = Retention.parse(" --no-expire-auto --repo1-retention-full=1", 0);

    assertThat(manual.allowingFor(series("1F 2wF", true), day(9)).automatic()).isFalse();
  }

  @Test
  void b03LimitsThatAreNotSetAreReset() {
    assertThat(Retention.EVERYTHING.options())
        .containsExactly(
            "--repo1-retention-full=9999999",
            "--reset-repo1-retention-full-type",
            "--reset-repo1-retention-diff",
            "--reset-repo1-retention-archive",
            "--reset-repo1-retention-archive-type",
            "--reset-repo1-retention-history");
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # pgBackRest's options,              backups,      the raised options
          full=3,                              1F 2wF 3F,    full=9999999
          full=5 full-type=time,               1F 2F 3wF 6F, full=3
          full=9 full-type=time diff=1,        1F 2wD 3D,    full=9 full-type=time diff=2
          diff=1,                              1F 2wF 3F,    diff=1
          archive=1,                           1F 2wF 3D 4F, archive=2
          archive=1 archive-type=incr,         1F 2wF 3I 4D, archive=3 archive-type=incr
          diff=9 archive=1 archive-type=diff,  1F 2wF 3I 4D, diff=9 archive=2 archive-type=diff
          """)
  void b03EachLimitIsRaisedInItsOwnUnit(String options, String backups, String raised) {
    assertThat(retention(options, 0).allowingFor(series(backups, true), day(9)))
        .isEqualTo(retention(raised, 0));
  }

  @Test
  void b03PlanSaysThatOlderBackupsAreDeleted() {
    assertThat(retention("full=2", 0).describe())
        .isEqualTo("Keep 2 full backups, and delete what is older.");
  }

  private static String deleted(String options, BackupSeries series) {
    return String.join(
        " ", retention(options, 0).allowingFor(series, day(9)).expired(series, day(9)));
  }

  private static Retention retention(String options, long keep) {
    try {
      return Retention.parse(
          (" " + options).replace(" ", " --repo1-retention-") + " --repo2-retention-full=1", keep);
    } catch (OperationException e) {
      throw new AssertionError(e);
    }
  }

  private static BackupSeries series(String events, boolean annotated) {
    return BackupSeries.of(catalog(events), annotated, events.split("promotion", -1).length);
  }

  /**
   * Takes the words promotion and upgrade, and labels. One with a w is marked as a way back, one
   * with a g has followed a gap in the archive, and one with a c has corrupt pages.
   */
  private static Catalog catalog(String events) {
    int database = 1;
    int timeline = 1;
    List<String> backups = new ArrayList<>();
    for (String event : events.split(" ", -1)) {
      switch (event) {
        case "upgrade" -> database++;
        case "promotion" -> timeline++;
        default ->
            backups.add(
                """
                {"label": "%s", "type": "%s", "database": {"id": %d}, "info": {"size": 1},
                 "archive": {"start": "%08X0000000000000001", "stop": "%<08X0000000000000001"},
                 "lsn": {"start": "0/1000028", "stop": "0/1000100"},
                 "timestamp": {"start": %d, "stop": %<d}, "annotation": {"rale-pg-purpose": "%s"},
                 "error": %s}
                """
                    .formatted(
                        event,
                        event.endsWith("F") ? "full" : "diff",
                        database,
                        timeline,
                        day(event.charAt(0) - '0').getEpochSecond(),
                        event.contains("w")
                            ? "way-back"
                            : event.contains("g") ? "archive-gap" : "other",
                        event.contains("c")));
      }
    }
    List<String> databases =
        IntStream.rangeClosed(1, database)
            .mapToObj(id -> "{\"id\": %d, \"system-id\": %<d, \"version\": \"1%<d\"}".formatted(id))
            .toList();
    try {
      return Catalog.parse(
          "[{\"repo\": [], \"db\": %s, \"backup\": %s}]".formatted(databases, backups));
    } catch (OperationException e) {
      throw new AssertionError(e);
    }
  }

  private static Instant day(int number) {
    return ArchiveModel.time(24 * number, 0);
  }
}
