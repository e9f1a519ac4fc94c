package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StandbyBackupTest {
  @ParameterizedTest
  @CsvSource({
    "20260101-020000F, true",
    "20260101-020000F_20260102-020000D, true",
    "20260108-020000F, false",
    "20260115-020000F, true"
  })
  void backupMayHaveAStandbysFilesIfAnyOfItsSetWasReadThere(String label, boolean expected) {
    String info =
        """
        [backup:current]
        20260101-020000F={"backup-type":"full","option-backup-standby":true}
        20260101-020000F_20260102-020000D={"backup-type":"diff","option-backup-standby":false}
        20260108-020000F={"backup-type":"full","option-backup-standby":false}
        """;
    assertThat(StandbyBackup.mayBeOfStandby(label, info.lines().toList())).isEqualTo(expected);
  }
}
