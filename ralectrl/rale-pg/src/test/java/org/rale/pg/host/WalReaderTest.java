package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WalReaderTest {
  private static final int SEGMENT = 1 << 20;
  private static final int PAGE = 8192;
  private static final int RECORD = 24;
  private static final int ON_FIRST_PAGE = 40;
  private static final int ON_SECOND_PAGE = PAGE + 24;

  private final ByteBuffer segment = ByteBuffer.allocate(SEGMENT).order(ByteOrder.nativeOrder());

  @TempDir Path directory;

  /** The magic numbers are those of PostgreSQL 14, 18 and 19. */
  @ParameterizedTest
  @CsvSource({
    "0xD10D, 8, true",
    "0xD118, 8, true",
    "0xD118, 4, false",
    "0xD122, 4, true",
    "0xD122, 0, false"
  })
  void incompleteRecordIsSkippedOnlyIfTheNextPageHasItsVersionsFlag(
      int magic, short flags, boolean skipped) throws IOException {
    segment.putChar(0, (char) magic).putLong(8, SEGMENT);
    putRecord(ON_FIRST_PAGE, 0);
    segment.putInt(ON_FIRST_PAGE + RECORD, 2 * PAGE);
    segment.putChar(PAGE, (char) magic).putShort(PAGE + 2, flags).putLong(PAGE + 8, SEGMENT + PAGE);
    putRecord(ON_SECOND_PAGE, SEGMENT + ON_FIRST_PAGE);

    assertThat(endOffset()).isEqualTo((skipped ? ON_SECOND_PAGE : ON_FIRST_PAGE) + RECORD);
  }

  private void putRecord(int offset, long previous) {
    segment.putInt(offset, RECORD).putLong(offset + 8, previous);
    CRC32C checksum = new CRC32C();
    checksum.update(segment.array(), offset, 20);
    segment.putInt(offset + 20, (int) checksum.getValue());
  }

  private long endOffset() throws IOException {
    Files.write(directory.resolve(WalDirectory.segmentAt(1, SEGMENT, SEGMENT)), segment.array());
    ControlFile control =
        new ControlFile(
            "1",
            ControlFile.State.IN_PRODUCTION,
            SEGMENT + ON_FIRST_PAGE,
            0,
            1,
            0,
            false,
            false,
            Map.of(),
            SEGMENT,
            PAGE);
    WalReader reader = new WalReader(new WalDirectory(directory), control, 1);
    assertThat(reader.readToEnd(() -> false)).isTrue();
    return reader.end().lsn() - SEGMENT;
  }
}
