package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.backup.BackupSchedule.Findings;

/** A label has the day of its full backup, and then its own. Today is day 30. */
final class MisdatedBackupTest {
  private static final Instant NOW = day(30).plusSeconds(3600);
  private static final BackupPolicy DAILY =
      new BackupPolicy(BackupPolicy.Location.DIRECTORY, "/b", "main", LocalTime.MIDNIGHT, 2);

  @ParameterizedTest
  @CsvSource({
    "full=2, 10F 20F 30F, 10F",
    "full=2, 10F 20F 90F 90F_30D, ''",
    "full=1, 10F 20F 90F 97F, 10F",
    "full=1, 90F 97F, ''",
    "full=1, 20F 20F_90D 30F, 20F 20F_90D",
    "diff=2, 20F 20F_21D 20F_90D 30F, ''",
    "full=5 full-type=time, 10F 20F 90F, 10F"
  })
  void displacesNoOtherBackup(String options, String labels, String deleted) throws Exception {
    Retention retention = Retention.parse((" " + options).replace(" ", " --repo1-retention-"), 0);
    BackupSeries series = BackupSeries.of(catalog(labels), true, 1);

    assertThat(String.join(" ", retention.allowingFor(series, NOW).expired(series, NOW)))
        .isEqualTo(deleted);
  }

  @ParameterizedTest
  @CsvSource({
    "30F, false, false, ''",
    "30F 90F, true, false, --stanza NAME",
    "10F 90F 90F_30D, false, false, --stanza NAME",
    "29F 29F_33D, true, true, take one",
    "29F 29F_33D 30F, false, false, ''"
  })
  void isFollowedByTheTypeThatPgBackRestAccepts(
      String labels, boolean due, boolean full, String remedy) {
    assertThat(BackupSchedule.isDue(DAILY, lineage(labels), day(30), NOW)).isEqualTo(due);
    assertThat(BackupSchedule.isFullDue(catalog(labels), NOW)).isEqualTo(full);
    assertThat(
            BackupSchedule.misdated(catalog(labels), "take one", NOW).map(Problem::hint).orElse(""))
        .matches(remedy.isEmpty() ? "" : ".*" + remedy);
  }

  @Test
  void clocksMayDifferALittle() {
    assertThat(BackupSchedule.misdated(catalog("30F"), "", day(30).minusSeconds(300))).isEmpty();
    assertThat(BackupSchedule.misdated(catalog("30F"), "", day(30).minusSeconds(301))).isPresent();
  }

  @Test
  void hidesNoOverdueBackupAndIsNotRepeatedAtOnce() {
    Findings findings = Findings.of(lineage("20F 90F"), List.of(), Duration.ZERO, NOW);

    assertThat(findings.problems(DAILY, NOW))
        .extracting(Problem::code)
        .containsExactly(ProblemCode.BACKUP_OVERDUE);
    assertThat(findings.after(catalog("90F").backups().get(0), NOW).pause()).hasMinutes(30);
  }

  @ParameterizedTest
  @CsvSource({
    "30F, false",
    "29F 30F, false",
    "10F 30F, true",
    "10F 30F 30F_30D, true",
    "10F 29F 30F, false",
    "26F 28F 30F, false",
    "10F 20F 21F 30F, true"
  })
  void leapOfTheDatesHoldsTheExpiryForADay(String labels, boolean held) {
    assertThat(BackupSchedule.hasLeapt(catalog(labels), NOW)).isEqualTo(held);
  }

  private static Lineage lineage(String labels) {
    return new Lineage(1, "", 1 << 24, catalog(labels).backups(), List.of());
  }

  private static Catalog catalog(String labels) {
    List<Catalog.Backup> backups = new ArrayList<>();
    for (String label : labels.split(" ", -1)) {
      Instant time = day(Integer.parseInt(label.replaceAll(".*_|[FD]", "")));
      backups.add(
          new Catalog.Backup(
              label,
              label.endsWith("F") ? "full" : "diff",
              ArchiveModel.DATABASE,
              time,
              time,
              1,
              new Position(1, 2),
              OptionalLong.empty(),
              1,
              Map.of(),
              false));
    }
    return new Catalog(List.of(ArchiveModel.DATABASE), backups);
  }

  private static Instant day(int number) {
    return Instant.EPOCH.plus(Duration.ofDays(number));
  }
}
