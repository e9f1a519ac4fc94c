package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.pg.host.Disk;

class DiskProbeTest {
  @TempDir Path home;

  @Test
  void probeFileGrowsByOneBlockPerProbeAndIsEmptiedAtSixteenBlocks() {
    DiskProbe probe = new DiskProbe(home.resolve("data"));
    for (int count = 1; count < 20; count++) {
      assertThat(probe.run(false).error()).isEmpty();
      assertThat(home.resolve("data.probe")).hasSize(count % 16 * 4096L);
    }
    assertThat(home.resolve("data")).doesNotExist();
  }

  @Test
  void aFullDiskIsAnError() throws Exception {
    Files.createSymbolicLink(home.resolve("data.probe"), Path.of("/dev/full"));
    assertThat(new DiskProbe(home.resolve("data")).run(false).error()).contains("data.probe");
  }

  @Test
  void walOnAnotherFileSystemIsProbedAndNoFileIsLeftBehind() throws Exception {
    Path data = Files.createDirectory(home.resolve("data"));
    Path wal = Files.createTempDirectory(Path.of("/dev/shm"), "rale-wal");
    Path obstacle = wal.resolve("pgsql_tmp.rale-probe");
    try {
      assumeFalse(Files.getAttribute(wal, "unix:dev").equals(Files.getAttribute(data, "unix:dev")));
      Files.createSymbolicLink(data.resolve("pg_wal"), wal);
      DiskProbe probe = new DiskProbe(data);
      assertThat(probe.run(false).error()).isEmpty();
      assertThat(wal).isEmptyDirectory();

      Files.createDirectory(obstacle);
      assertThat(probe.run(false).error()).contains("pg_wal");
      assertThat(probe.run(true).error()).isEmpty();
    } finally {
      Files.deleteIfExists(obstacle);
      Files.delete(wal);
    }
  }

  @Test
  void unwritableTablespaceFailsTheProbeOnlyIfItHasPermanentRelations() throws Exception {
    Path data = home.resolve("data");
    Files.createDirectories(data.resolve("pg_wal"));
    Path space = Files.createTempDirectory(Path.of("/dev/shm"), "rale-space");
    try {
      assumeFalse(
          Files.getAttribute(space, "unix:dev").equals(Files.getAttribute(data, "unix:dev")));
      Files.createSymbolicLink(
          Files.createDirectory(data.resolve("pg_tblspc")).resolve("9"), space);
      Files.createDirectory(space.resolve("pgsql_tmp.rale-probe"));
      Path database = Files.createDirectories(space.resolve("PG_15_202209061/5"));
      Files.createFile(database.resolve("t3_16390"));
      assertThat(new DiskProbe(data).run(false).error()).isEmpty();

      Files.createFile(database.resolve("16391"));
      assertThat(new DiskProbe(data).run(false).error()).contains("pg_tblspc");
    } finally {
      Disk.delete(space);
    }
  }
}
