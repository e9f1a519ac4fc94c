package org.rale.pg.server.data;

import java.io.File;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.OperationException;

/** Measures the disks for {@link DiskRoom}. It changes nothing. */
public final class FreeSpace {
  public static final String ENLARGE = "free up space, or enlarge that file system";

  /** For the first WAL segments of a server that is stopped while its data are copied. */
  private static final long MARGIN = 32 << 20;

  private final DataDirectory data;
  private final long reserve;
  private final String remedy;

  /** What the work will delete or overwrite, in bytes. */
  private final Map<FileStore, Long> released = new HashMap<>();

  /**
   * A tablespace of the new database.
   *
   * @param location it need not exist
   */
  public record Tablespace(Path location, OptionalLong bytes) {}

  private FreeSpace(DataDirectory data, long reserve, String remedy, List<Path> discarded)
      throws IOException {
    this.data = data;
    this.reserve = reserve;
    this.remedy = remedy;
    for (Path directory : discarded) {
      List<Path> parts = new ArrayList<>(Disk.list(directory.resolve("pg_tblspc")));
      parts.addAll(List.of(directory.resolve("base"), directory.resolve("pg_wal")));
      for (Path part : parts) {
        released.merge(fileSystem(part), DataDirectory.sizeOf(part.toFile()), Long::sum);
      }
    }
  }

  /** For a database beside the running one. The remedy ends each message. */
  public static FreeSpace besideServer(DataDirectory data, String remedy) throws IOException {
    return new FreeSpace(data, DiskRoom.RESERVE, remedy, List.of());
  }

  public static FreeSpace forClone(DataDirectory data) throws IOException {
    return new FreeSpace(
        data,
        MARGIN,
        data.hasDatabase()
            ? "free up space, or run rale-pg reinit --in-place on this server"
            : ENLARGE,
        List.of(data.beside(Sibling.NEW)));
  }

  public static FreeSpace inPlace(DataDirectory data) throws IOException {
    return inPlace(data, "that counts the present data, so enlarge that file system");
  }

  public static FreeSpace inPlace(DataDirectory data, String remedy) throws IOException {
    return new FreeSpace(data, MARGIN, remedy, List.of(data.path(), data.beside(Sibling.NEW)));
  }

  /** Returns what is lacking for a database of so many bytes, and what to do. */
  public Optional<String> shortage(long bytes, List<Tablespace> tablespaces) throws IOException {
    List<DiskRoom.Tablespace> measured = new ArrayList<>();
    for (Tablespace each : tablespaces) {
      measured.add(new DiskRoom.Tablespace(measure(each.location()), each.bytes()));
    }
    return DiskRoom.shortage(bytes, reserve, measure(Disk.parent(data.place())), measured)
        .map(text -> text + ": " + remedy);
  }

  /**
   * Fails if there is a {@link #shortage}.
   *
   * @param tablespaces their locations by OID. Each is taken to be as large as the local one
   */
  public void require(long bytes, Map<String, Path> tablespaces)
      throws IOException, OperationException {
    List<Tablespace> estimated = new ArrayList<>();
    tablespaces.forEach((oid, location) -> {
      File present = data.file("pg_tblspc").resolve(oid).toFile();
      estimated.add(
          new Tablespace(
              location,
              present.exists()
                  ? OptionalLong.of(DataDirectory.sizeOf(present))
                  : OptionalLong.empty()));
    });
    Optional<String> shortage = shortage(bytes, estimated);
    if (shortage.isPresent()) {
      throw new OperationException(shortage.get());
    }
  }

  private DiskRoom.Place measure(Path directory) throws IOException {
    FileStore store = fileSystem(directory);
    return new DiskRoom.Place(
        directory, store, store.getUsableSpace() + released.getOrDefault(store, 0L));
  }

  private static FileStore fileSystem(Path path) throws IOException {
    return Files.getFileStore(Disk.existingPart(path));
  }
}
