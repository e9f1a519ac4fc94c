package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LogBoundTest {
  private static final long MB = 1 << 20;

  @ParameterizedTest
  @CsvSource({
    "500000, false, 1024, 10, flood",
    "2100, false, 100, 10, free space",
    "500000, true, 32, 10, in memory",
    "63, true, 3, 1, free space",
    "0, false, 1, 0, free space"
  })
  void logTakesAtMostAGigabyteAndATwentiethOfWhatStaysFree(
      long room, boolean inMemory, long all, long current, String reason) {
    LogBound bound = LogBound.of(room * MB, inMemory);
    assertThat(bound.bytes()).isEqualTo(all * MB).isEqualTo(bound.forCurrent() + bound.forOld());
    assertThat(bound.forCurrent() / MB).isEqualTo(current);
    assertThat(bound.forCurrent()).isGreaterThan(LogRotation.LEAST_BYTES);
    assertThat(bound.reason()).contains(reason);
  }

  @Test
  void onlyTheLogsOwnFilesCountAsItsRoom(@TempDir Path directory) throws Exception {
    Path log = Files.writeString(directory.resolve("postgresql.log"), "12");
    Files.writeString(directory.resolve("postgresql.log.old"), "345");
    Files.writeString(directory.resolve("other"), "6");
    assertThat(LogBound.takenBy(log)).isEqualTo(5);
  }

  @Test
  void tmpfsCountsAsMemory() throws Exception {
    Path memory = Path.of("/dev/shm");
    assumeTrue(Files.isDirectory(memory) && Files.getFileStore(memory).type().equals("tmpfs"));
    assertThat(LogBound.measure(memory.resolve("postgresql.log")).bytes()).isBetween(MB, 32 * MB);
  }

  @Test
  void fileSystemWithoutASizeIsNotTakenForFull() {
    assertThat(LogBound.measure(Path.of("/proc/postgresql.log")).bytes()).isEqualTo(1024 * MB);
  }
}
