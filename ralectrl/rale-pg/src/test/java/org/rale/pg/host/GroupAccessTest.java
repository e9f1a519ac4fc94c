package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupAccessTest {
  @TempDir Path home;

  @ParameterizedTest
  @CsvSource({"rwxr-x---, rw-r-----", "rwx------, rw-------"})
  void agentsFilesFollowTheDataDirectoryOnlyInsideIt(String directory, String file)
      throws IOException {
    Path data = home.resolve("data");
    Files.createFile(Files.createDirectories(data.resolve("global")).resolve("pg_control"));
    chmod(home, "rwxr-xr-x");
    chmod(data, directory);
    chmod(Files.createFile(data.resolve("standby.signal")), "rw-------");

    Disk.createPrivate(data.resolve("saved"));
    Disk.replace(data.resolve("saved/note"), "text");
    Disk.mark(data.resolve("standby.signal"));
    Disk.replace(home.resolve("data.passfile"), "secret");

    assertThat(mode(data.resolve("saved"))).isEqualTo(directory);
    assertThat(mode(data.resolve("saved/note"))).isEqualTo(file);
    assertThat(mode(data.resolve("standby.signal"))).isEqualTo(file);
    assertThat(mode(home.resolve("data.passfile"))).isEqualTo("rw-------");
  }

  @ParameterizedTest
  @CsvSource({"rwxr-x---", "rwx------"})
  void copyGetsTheAccessOfItsOriginal(String mode) throws IOException {
    Path copy = home.resolve("copy");
    Disk.createPrivate(copy);
    Disk.createPrivate(home.resolve("wal"));
    Files.createSymbolicLink(copy.resolve("pg_wal"), home.resolve("wal"));
    chmod(Files.createDirectory(copy.resolve("global")), mode);

    GroupAccess.restoreIn(new DataLayout(copy));

    assertThat(mode(copy)).isEqualTo(mode);
    assertThat(mode(home.resolve("wal"))).isEqualTo(mode);
  }

  private static String mode(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  private static void chmod(Path path, String mode) throws IOException {
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
  }
}
