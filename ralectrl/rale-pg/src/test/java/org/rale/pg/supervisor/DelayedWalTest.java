package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.host.ControlFile.State.IN_ARCHIVE_RECOVERY;
import static org.rale.pg.host.FakeWal.SEGMENT;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.pg.host.FakePrograms;
import org.rale.pg.host.FakeWal;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.WalDirectory;

class DelayedWalTest {
  private final FakeWal wal = new FakeWal();
  private Path directory;
  private DelayedWal delayed;
  private long replayed;

  @BeforeEach
  void createStandby(@TempDir Path home) throws Exception {
    Host host = PlainFiles.host(home);
    directory = host.data().file("pg_wal");
    replayed = wal.append(100);
    for (int count = 0; count < 6; count++) {
      wal.append(SEGMENT / 2);
    }
    wal.save(directory);
    FakePrograms.control(host, IN_ARCHIVE_RECOVERY);
    delayed = new DelayedWal(host, new WalDirectory(directory));
  }

  @Test
  void endIsKnownOnceTheStartupProcessHasBeenSeenWaiting() {
    assertThat(delayed.poll(replayed, false)).isZero();
    assertThat(delayed.poll(replayed, true)).isEqualTo(wal.end());
    assertThat(delayed.poll(replayed, false)).isEqualTo(wal.end());

    delayed.forget();
    assertThat(delayed.poll(replayed, false)).isZero();
  }

  @Test
  void gapIsNotTakenForTheEnd() throws Exception {
    Files.delete(FakeWal.file(directory, 1, 3L * SEGMENT));

    assertThat(delayed.poll(replayed, true)).isZero();
  }
}
