package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.diagnosis.Diagnosis;

final class BackupWarningsTest {
  private static final Problem FAILED =
      Problem.of(ProblemCode.BACKUP_FAILED, "backups fail (\"/a\" is full)", "make room");
  private final String stored = "backup-warnings=" + BackupWarnings.encode(List.of(FAILED), 5);

  @Test
  void b04WarningOutlastsAFailover() {
    assertThat(Diagnosis.of(States.healthy(stored, "last-backup=5")).problems())
        .containsExactly(FAILED.about("pg1"));
  }

  @Test
  void warningIsFoundByItsCode() {
    ClusterState state = States.of(stored, "last-backup=5");

    assertThat(BackupWarnings.stored(state, ProblemCode.BACKUP_FAILED)).contains(FAILED);
    assertThat(BackupWarnings.stored(state, ProblemCode.BACKUP_DAMAGED)).isEmpty();
  }

  @Test
  void valueOfVersion1IsRead() {
    String kept =
        "backup-warnings=version=1 last=0 code0=archive_gap message0=a~b hint0=c code1=new";

    assertThat(BackupWarnings.unreported(States.healthy(kept)))
        .containsExactly(Problem.of(ProblemCode.ARCHIVE_GAP, "a b", "c").about("pg1"));
    assertThat(BackupWarnings.unreported(States.healthy(kept.replace("n=1", "n=2")))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"last-backup=6", "last-backup=0", "primary", "node/pg1=state=replica"})
  void warningEndsWithABackupAndNeedsAPrimary(String change) {
    assertThat(BackupWarnings.unreported(States.healthy(stored, "last-backup=5", change)))
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"BACKUP_FAILED", "BACKUP_NOT_SCHEDULED"})
  void primarysOwnReportTakesItsPlace(ProblemCode code) {
    String own = States.warns("pg1", Problem.of(code, "its own"));

    assertThat(BackupWarnings.unreported(States.healthy(stored, "last-backup=5", own))).isEmpty();
  }

  @Test
  void longestValueIsReadAsItWasWritten() {
    Problem longest = Problem.of(ProblemCode.BACKUP_FAILED, "\"".repeat(999), "ä".repeat(999));
    String value = BackupWarnings.encode(Collections.nCopies(99, longest), 0);

    assertThat(States.of("backup-warnings=" + value).get(Key.BACKUP_WARNINGS).value())
        .isEqualTo(value)
        .contains("code5")
        .doesNotContain("code6");
  }
}
