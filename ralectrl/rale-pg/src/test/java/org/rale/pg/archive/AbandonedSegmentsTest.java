package org.rale.pg.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Position;
import org.rale.pg.host.Segments;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Wal;

/** The primary is on timeline 3, which has left timeline 2 within segment 5. */
final class AbandonedSegmentsTest {
  private static final long SIZE = 16 << 20;
  private static final Position END = new Position(3, 7 * SIZE);

  private WalDirectory wal;

  @BeforeEach
  void create(@TempDir Path directory) throws IOException {
    wal = new WalDirectory(directory);
    Files.createDirectories(wal.status(""));
  }

  @ParameterizedTest
  @CsvSource({
    "000000020000000000000005, true",
    "000000020000000000000006, true",
    "000000020000000000000004, false",
    "000000020000000000000005.partial, false",
    "00000002.history, false",
    "000000030000000000000002, false",
    "000000030000000000000009, false",
    "000000040000000000000006, false"
  })
  void b01OnlyAnAncestorsSegmentFromTheForkOnIsKeptFromTheArchive(String name, boolean withheld)
      throws IOException {
    Files.createFile(wal.file(name));
    Wal history = new Wal(END, List.of(new Position(1, SIZE), new Position(2, 5 * SIZE + 256)));
    AbandonedSegments.withhold(wal, new Segments(history, SIZE));

    assertThat(Files.exists(wal.status(name + ".done"))).isEqualTo(withheld);
  }

  @Test
  void b02NothingIsWithheldWithoutTheHistoryFile() throws IOException {
    Files.createFile(wal.file("000000020000000000000004"));
    AbandonedSegments.withhold(wal, new Segments(new Wal(END, List.of()), SIZE));

    assertThat(wal.status("")).isEmptyDirectory();
  }
}
