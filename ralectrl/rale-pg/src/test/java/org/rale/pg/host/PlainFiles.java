package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rale.pg.config.Settings;
import org.slf4j.helpers.NOPLogger;

/** Directories that only look like databases, for the tests that need no PostgreSQL. */
public final class PlainFiles {
  public static final String TABLE = "PG_15_202209061/5/16400";
  public static final String SEGMENT = "000000010000000000000001";
  public static final String SYSTEM = "42";
  public static final int SEGMENT_BYTES = 1 << 20;

  private PlainFiles() {}

  /** Returns the node "a", with a database in home/data. Its postgres tells only its version. */
  public static Host host(Path home) throws Exception {
    Path postgres = write(home.resolve("bin/postgres"), "#!/bin/sh\necho '(PostgreSQL) 15.1'\n");
    assertThat(postgres.toFile().setExecutable(true)).isTrue();
    String settings =
        "node = a\ndata_directory = %s\nbin_directory = %s\nsocket_directory = %s\n"
            .formatted(database(home.toRealPath().resolve("data")), postgres.getParent(), home);
    return new Host(Settings.read(write(home.resolve("conf"), settings)), NOPLogger.NOP_LOGGER);
  }

  public static Path database(Path directory) throws IOException {
    for (String file : List.of("PG_VERSION", "global/1262", "base/1/1", "pg_wal/" + SEGMENT)) {
      write(directory.resolve(file), "15");
    }
    Files.write(
        directory.resolve("global/pg_control"),
        zeros(ControlFile.SIZE)
            .putLong(Long.parseLong(SYSTEM))
            .putInt(16, ControlFile.State.SHUT_DOWN.ordinal())
            .array());
    Files.createDirectory(directory.resolve("pg_tblspc"));
    return directory;
  }

  /**
   * Gives a database a tablespace whose {@link #TABLE} has the text "rows", and returns the link.
   */
  public static Path tablespace(Path directory, Path location) throws IOException {
    write(location.resolve(TABLE), "rows");
    return Files.createSymbolicLink(directory.resolve("pg_tblspc/16384"), location);
  }

  /** Returns a WAL segment that has nothing but its header. */
  public static byte[] segment(long start, String system) {
    return zeros(SEGMENT_BYTES).putLong(8, start).putLong(24, Long.parseLong(system)).array();
  }

  public static Path write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  public static List<String> names(Path directory) throws IOException {
    return Disk.list(directory).stream().map(Disk::name).toList();
  }

  private static ByteBuffer zeros(int size) {
    return ByteBuffer.allocate(size).order(ByteOrder.nativeOrder());
  }
}
