package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Position;

final class VerifyLogTest {
  private static final String LABEL = "20270101-020000F";

  /** It needs the segments 2 and 3 of timeline 1. */
  private static final Catalog.Backup BACKUP =
      new Catalog.Backup(
          LABEL,
          "full",
          ArchiveModel.DATABASE,
          Instant.EPOCH,
          Instant.EPOCH,
          0x2000028,
          new Position(1, 0x4000000),
          OptionalLong.of(16 << 20),
          0,
          Map.of(),
          false);

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # status,   checked, valid, missing, checksum, size, other's code, sound, damaged
          valid,            9, 9,     0,       0,        0,    000,          true,  false
          valid,            0, 0,     0,       0,        0,    000,          false, false
          valid,            9, 8,     0,       0,        0,    000,          false, false
          invalid,          9, 9,     0,       0,        0,    000,          false, false
          manifest missing, 0, 0,     0,       0,        0,    000,          false, false
          invalid,          9, 8,     1,       0,        0,    000,          false, true
          invalid,          9, 8,     0,       1,        0,    000,          false, true
          invalid,          9, 7,     0,       0,        2,    000,          false, true
          invalid,          9, 8,     0,       0,        0,    29,           false, true
          invalid,          9, 8,     0,       0,        0,    95,           false, true
          invalid,          9, 8,     0,       0,        0,    41,           false, false
          """)
  void onlyAFileThatWasReadIsJudged(
      String status,
      int checked,
      int valid,
      int missing,
      int checksum,
      int size,
      String code,
      boolean sound,
      boolean damaged) {
    VerifyLog log = new VerifyLog();
    """
    P01   INFO: invalid result %s/pg_data/a.gz: [%s] raised from local-1 protocol: no
      backup: %s, status: %s, total files checked: %d, total valid files: %d
        missing: %d, checksum invalid: %d, size invalid: %d, other: 0
      backup: 20270102-020000F, status: invalid, total files checked: 9, total valid files: 8
        missing: 1, checksum invalid: 0, size invalid: 0, other: 0
    """
        .formatted(LABEL, code, LABEL, status, checked, valid, missing, checksum, size)
        .lines()
        .forEach(log::add);

    assertThat(log.isValid(LABEL)).isEqualTo(sound);
    assertThat(log.damage(BACKUP).isPresent()).isEqualTo(damaged);
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '"',
      textBlock =
          """
          # the line,                archive, timeline, segment, damaged
          invalid checksum '%s',     15-1,    1,        1,       false
          invalid checksum '%s',     15-1,    1,        2,       true
          invalid size '%s',         15-1,    1,        3,       true
          invalid checksum '%s',     15-1,    1,        4,       false
          invalid checksum '%s',     15-1,    2,        2,       false
          invalid checksum '%s',     16-2,    1,        2,       false
          invalid result %s: [29] a, 15-1,    1,        2,       true
          invalid result %s: [41] 'a', 15-1,  1,        2,       false
          file missing '%s',         15-1,    1,        2,       false
          """)
  void walCountsOnlyIfItMakesTheBackupConsistent(
      String line, String archive, int timeline, int segment, boolean damaged) {
    VerifyLog log = new VerifyLog();

    log.add(
        line.formatted(
            "%s/%08X00000000/%<08X00000000%08X-0a.gz".formatted(archive, timeline, segment)));

    assertThat(log.damage(BACKUP).isPresent()).isEqualTo(damaged);
  }
}
