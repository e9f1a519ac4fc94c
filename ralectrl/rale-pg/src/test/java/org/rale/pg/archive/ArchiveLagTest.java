package org.rale.pg.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.WalDirectory;

final class ArchiveLagTest {
  @ParameterizedTest
  @CsvSource({
    "0, 0, 9999, false",
    "1, 5, 9999, false",
    "900, 299, 1, false",
    "900, 300, 1, true",
    "1, 90, 90, true"
  })
  void idlenessAndAShortBacklogAreNoProblem(int segments, long age, long idle, boolean warns) {
    assertThat(new ArchiveLag(segments, age).problem(idle).isPresent()).isEqualTo(warns);
  }

  @Test
  void segmentFromTheFutureAgesFromWhenItIsSeen(@TempDir Path data) throws Exception {
    Instant now = Instant.now();
    Path ready =
        PlainFiles.write(
            data.resolve("pg_wal/archive_status/" + PlainFiles.SEGMENT + ".ready"), "");
    Files.setLastModifiedTime(ready, FileTime.from(now.plusSeconds(86_400)));
    WalDirectory wal = new WalDirectory(data.resolve("pg_wal"));

    assertThat(ArchiveLag.of(wal, now)).isEqualTo(new ArchiveLag(1, 0));
    assertThat(ArchiveLag.of(wal, now.plusSeconds(400))).isEqualTo(new ArchiveLag(1, 400));
  }
}
