package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The fork lies in the second page. {@link ForkJobIT} has real segments. */
final class SegmentEndTest {
  private static final int SIZE = 1 << 20;
  private static final int PAGE = 8192;
  private static final long START = 7L * SIZE;
  private static final int FORK = PAGE + 800;
  private static final int PREVIOUS = 8;

  private final ByteBuffer segment =
      ByteBuffer.allocate(SIZE)
          .order(ByteOrder.nativeOrder())
          .putLong(8, START)
          .putInt(32, SIZE)
          .putInt(36, PAGE);

  @TempDir Path directory;

  @Test
  void walMayEndBeforeTheForkAtItOrWithinTheNextRecord() throws IOException {
    assertThat(endsByFork()).isTrue();
    write(1).putLong(FORK - 40 + PREVIOUS, START + FORK - 80);
    assertThat(endsByFork()).isTrue();
    write(2).putLong(FORK + PREVIOUS, START + FORK - 40);
    assertThat(endsByFork()).isTrue();
  }

  @Test
  void remainsOfARecycledFileAreNoRecords() throws IOException {
    write(1).putLong(FORK + 40 + PREVIOUS, START - SIZE + FORK);
    segment.putLong(2 * PAGE + 8, START - SIZE + 2 * PAGE).putLong(2 * PAGE + 80, START + FORK);
    assertThat(endsByFork()).isTrue();
  }

  @Test
  void recordAfterTheForkShowsInItsPage() throws IOException {
    write(1).putLong(FORK + 40 + PREVIOUS, START + FORK);
    assertThat(endsByFork()).isFalse();
  }

  @Test
  void recordAfterTheForkShowsBehindLostPages() throws IOException {
    write(100).putLong(100 * PAGE + 80 + PREVIOUS, START + 100 * PAGE + 24);
    assertThat(endsByFork()).isFalse();
  }

  @Test
  void fileWithADamagedHeaderProvesNothing() throws IOException {
    segment.putInt(36, 0);
    assertThat(endsByFork()).isFalse();
    segment.putInt(36, PAGE).putInt(32, 0);
    assertThat(endsByFork()).isFalse();
  }

  private ByteBuffer write(int page) {
    return segment.putLong(page * PAGE + 8, START + (long) page * PAGE);
  }

  private boolean endsByFork() throws IOException {
    Path file = Files.write(directory.resolve("segment"), segment.array());
    return SegmentEnd.isBy(file, SIZE, START + FORK);
  }
}
