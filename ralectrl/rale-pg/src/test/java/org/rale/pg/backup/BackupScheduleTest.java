package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.backup.ArchiveModel.time;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.BackupPolicy;
import org.rale.pg.backup.BackupSchedule.Findings;

final class BackupScheduleTest {
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # the hours,             daily at, hour of a new tablespace, present hour, due
          work,                    02:00,  ,  1, true
          work,                         ,  ,  1, false
          full,                    02:00,  ,  1, false
          full,                    02:00,  ,  2, true
          full,                    00:10,  , 24, false
          full,                    00:15,  ,  1, true
          full,                    09:00, 1,  2, true
          full,                    09:00, 2,  2, false
          full work diff,          09:00, 1,  3, false
          full diff failover,      01:00,  ,  3, false
          full diff restore:0,     01:00,  ,  3, true
          """)
  void backupIsDueUnlessAUsableOneHasBegunSinceItWasNeeded(
      String events, LocalTime dailyAt, Integer tablespace, int hour, boolean due) {
    assertThat(
            isDue(
                ArchiveModel.of(events),
                policy(dailyAt),
                tablespace == null ? Instant.MIN : time(tablespace, 0),
                hour))
        .isEqualTo(due);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # the hours,    daily at, present hour, problems, seconds until the next look
          full,           02:00, 36, '',                          60
          full,           02:00, 37, BACKUP_OVERDUE,              60
          full,                , 99, '',                          60
          work,                ,  1, BACKUP_OVERDUE,              60
          full lose work, 02:00,  3, ARCHIVE_GAP,                 20
          full lose work, 02:00, 37, ARCHIVE_GAP BACKUP_OVERDUE,  20
          full work lose, 02:00,  3, ARCHIVE_GAP,                 20
          full lose diff, 02:00,  3, '',                          60
          """)
  void missingBackupsAndGapsAreReported(
      String events, LocalTime dailyAt, int hour, String codes, long seconds) {
    Findings findings = findings(events, Duration.ZERO);

    assertThat(codes(findings, dailyAt, hour)).isEqualTo(codes);
    assertThat(findings.pause()).hasSeconds(seconds);
  }

  @Test
  void failureHidesNoOverdueBackupAndInventsNone() {
    Findings unreadable = Findings.NONE.afterFailure("not mounted", /* backingUp= */ false);
    Findings failed =
        findings("full", Duration.ZERO).afterFailure("no space", /* backingUp= */ true);

    assertThat(codes(unreadable, LocalTime.NOON, 99)).isEqualTo("BACKUP_FAILED");
    assertThat(unreadable.pause()).hasSeconds(20);
    assertThat(codes(failed, LocalTime.NOON, 99)).isEqualTo("BACKUP_FAILED BACKUP_OVERDUE");
    assertThat(failed.pause()).hasMinutes(30);
  }

  @Test
  void slowRepositoryIsReadLessOften() {
    assertThat(findings("full", Duration.ofSeconds(10)).pause()).hasMinutes(5);
    assertThat(findings("full", Duration.ofMinutes(10)).pause()).hasMinutes(15);
  }

  @ParameterizedTest
  @CsvSource({"work, 1, true", "full, 167, false", "full diff, 168, true"})
  void backupIsFullOnceAWeek(String events, int hour, boolean full) {
    assertThat(BackupSchedule.isFullDue(ArchiveModel.of(events).catalog(), time(hour, 0)))
        .isEqualTo(full);
  }

  @Test
  void firstBackupAfterAnUpgradeIsFull() {
    Catalog upgraded =
        new Catalog(
            List.of(ArchiveModel.DATABASE, new Catalog.Database(2, "8", "16")),
            ArchiveModel.of("full").backups);

    assertThat(BackupSchedule.isFullDue(upgraded, time(1, 0))).isTrue();
  }

  @Test
  void eachDayHasOneBackupWhateverHoursAreLostToFailovers() {
    for (int seed = 1; seed <= 20; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      int scheduled = random.nextInt(1, 24);
      BackupPolicy policy = policy(LocalTime.of(scheduled, 0));
      ArchiveModel model = ArchiveModel.of("full");
      for (int hour = 1; hour < scheduled + 3 * 24; hour++) {
        model.live(
            random.nextInt(3) == 0
                ? "failover"
                : isDue(model, policy, Instant.MIN, hour) ? "diff" : "work");
      }
      assertThat(model.backups)
          .as("the days of the backups with seed %d", seed)
          .extracting(each -> Math.floorDiv(Integer.parseInt(each.label()) - scheduled, 24))
          .containsExactly(-1, 0, 1, 2);
    }
  }

  private static Findings findings(String events, Duration took) {
    ArchiveModel model = ArchiveModel.of(events);
    String archived = Collections.max(model.hours.get(model.hours.size() - 1).wal());
    return Findings.of(
        model.lineage(),
        BackupSchedule.faults(model.catalog(), model.lineage(), archived, ""),
        took,
        time(99, 0));
  }

  private static boolean isDue(
      ArchiveModel model, BackupPolicy policy, Instant tablespace, int hour) {
    return BackupSchedule.isDue(
        policy,
        model.lineage(),
        BackupSchedule.neededSince(policy, tablespace, time(hour, 0)),
        time(hour, 0));
  }

  private static String codes(Findings findings, LocalTime dailyAt, int hour) {
    return findings.problems(policy(dailyAt), time(hour, 0)).stream()
        .map(each -> each.code().name())
        .collect(Collectors.joining(" "));
  }

  private static BackupPolicy policy(LocalTime dailyAt) {
    return new BackupPolicy(BackupPolicy.Location.DIRECTORY, "/backups", "main", dailyAt, 2);
  }

  @Test
  void segmentThatIsStillUnderWayIsNoGap() {
    ArchiveModel model = ArchiveModel.of("full lose work");
    List<String> wal = model.hours.get(2).wal();
    assertThat(BackupSchedule.faults(model.catalog(), model.lineage(), wal.get(0), "")).isEmpty();
    assertThat(BackupSchedule.faults(model.catalog(), model.lineage(), wal.get(1), "")).hasSize(1);
  }
}
