package org.rale.pg.server.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.rale.pg.host.PlainFiles.write;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.Runner;
import org.rale.pg.server.session.Tools;

/** A database that lies on two file systems, of which the second is in memory. */
final class VolumesTest {
  @TempDir Path home;
  private Host host;
  private Path data;
  private Path volume;

  @BeforeEach
  void createDatabase() throws Exception {
    home = home.toRealPath();
    Path memory = Path.of("/dev/shm");
    assumeTrue(Files.isWritable(memory));
    assumeFalse(Files.getFileStore(memory).equals(Files.getFileStore(home)));
    volume = Files.createTempDirectory(memory, "rale-volume");
    host = PlainFiles.host(home);
    Path file = host.settings().file();
    String passfile = "passfile = " + write(home.resolve("passfile"), "") + "\n";
    host.configure(Settings.read(write(file, Disk.read(file) + passfile)));
    data = host.data().path();
  }

  @AfterEach
  void removeVolume() throws IOException {
    if (volume != null) {
      Disk.delete(volume);
    }
  }

  /** Returns the arguments of sync, for which a script stands in. */
  private List<String> flush(int exitCode) throws Exception {
    String script = "#!/bin/sh\nprintf '%s\\n' \"$@\" >\"$0.arguments\"\nexit " + exitCode + "\n";
    assertThat(write(home.resolve("bin/sync"), script).toFile().setExecutable(true)).isTrue();
    Volumes.flush(new Tools(host, new Runner(host)), data);
    return Files.readAllLines(home.resolve("bin/sync.arguments"));
  }

  @ParameterizedTest
  @CsvSource({
    "pg_tblspc/1,           directory, true",
    "pg_tblspc/1/PG_15_1/5, directory, true",
    "pg_xact,               directory, true",
    "base/5,                directory, true",
    "base/1/2,              file,      true",
    "global/1,              file,      true",
    "base/1/2,              missing,   false",
    "backups/monday,        directory, false",
    "pg_tblspc/1/dumps/old, directory, false"
  })
  void p07FlushReachesEveryVolumeOfTheDatabaseButWalksNoTreeOfTheUser(
      String name, String kind, boolean flushed) throws Exception {
    Files.createDirectory(volume.resolve("directory"));
    write(volume.resolve("file"), "");
    Path link = data.resolve(name);
    Files.createDirectories(link.getParent());
    Files.createSymbolicLink(link, volume.resolve(kind));

    assertThat(flush(0))
        .isEqualTo(flushed ? List.of("-f", "" + data, "" + link) : List.of("-f", "" + data));
  }

  @Test
  void p07FlushReachesATablespaceThatOnlyTheMapNamesDespiteALoopOfLinks() throws Exception {
    Path location = Files.createDirectory(volume.resolve("a \\b"));
    Files.createSymbolicLink(data.resolve("base/loop"), data);
    write(
        data.resolve("tablespace_map"), "damaged\n1 %1$s/gone\n2 %1$s/a \\\\b\n".formatted(volume));

    assertThat(flush(0)).containsExactly("-f", data.toString(), location.toString());
  }

  @Test
  void p07FailedFlushIsAnError() {
    assertThatThrownBy(() -> flush(1)).hasMessageContaining("sync failed");
  }

  @Test
  void p07UsersFilesAreCopiedIfTheyCannotBeRenamed() throws Exception {
    // This has the effect of a data directory that is a mount point.
    Files.createSymbolicLink(home.resolve("data.aside"), volume);
    List<Path> dumps = List.of(data.resolve("dumps/monday"), data.resolve("old/sunday"));
    for (Path dump : dumps) {
      write(dump, "mine");
    }
    UnmanagedFiles files = new UnmanagedFiles(data);

    files.setAside(0);
    for (Path dump : dumps) {
      write(dump, "the primary's");
    }
    files.putBack();

    assertThat(dumps).map(Disk::read).containsOnly("mine");
    assertThat(volume).isEmptyDirectory();
  }
}
