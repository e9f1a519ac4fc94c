package org.rale.pg.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.pg.host.ControlFile;

final class StrayStatusesTest {
  private static final int BLOCK = 8192;

  @TempDir Path data;

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "the last known transaction, 18, 1002, pg_xact/0000, 250, 8, false",
    "the next one in that byte, 18, 1002, pg_xact/0000, 250, 32, true",
    "one in the next file, 18, 1048570, pg_xact/0001, 0, 2, true",
    "one after the wraparound, 18, 4294967290, pg_xact/0000, 1, 2, true",
    "an old one before the wraparound, 18, 1002, pg_xact/0FFF, 9, 2, false",
    "the last known time, 18, 820, pg_commit_ts/0000, 8201, 1, false",
    "the next time, 18, 820, pg_commit_ts/0000, 8202, 1, true",
    "the end of the last multixact, 18, 7, pg_multixact/offsets/0000, 28, 9, false",
    "the end of the next one, 18, 7, pg_multixact/offsets/0000, 32, 9, true",
    "a wide offset of the last one, 19, 7, pg_multixact/offsets/0000, 56, 9, false",
    "a wide offset of the next one, 19, 7, pg_multixact/offsets/0000, 64, 9, true"
  })
  void p16OnlyEntriesFromTheNextIdOnAreStray(
      String entry, int version, long next, String file, int offset, byte value, boolean stray)
      throws IOException {
    byte[] bytes = new byte[2 * BLOCK];
    // The file of the next transaction exists, even if it has no entry.
    write("pg_xact/%04X".formatted(next >> 20), bytes);
    bytes[offset] = value;
    write(file, bytes);
    ControlFile control =
        new ControlFile(
            "1",
            ControlFile.State.IN_PRODUCTION,
            0,
            0,
            1,
            new ControlFile.Counters(0, 0, next, next),
            false,
            false,
            Map.of(),
            1 << 20,
            BLOCK,
            BLOCK);

    assertThat(new StrayStatuses(data, control, version).find().isPresent())
        .as(entry)
        .isEqualTo(stray);
  }

  private void write(String name, byte[] bytes) throws IOException {
    Files.createDirectories(data.resolve(name).getParent());
    Files.write(data.resolve(name), bytes);
  }
}
