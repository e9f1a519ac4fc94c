package org.rale.pg.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Segments;
import org.rale.pg.server.session.Tools;

/** Copies of a database's archived WAL segments, in a temporary directory. */
final class FetchedSegments implements AutoCloseable {
  private final Tools tools;
  private final Repository repository;
  private final List<String> options;
  private final Catalog.Database database;
  private final Path scratch = Files.createTempDirectory("rale-pg-wal");
  private final Path data = scratch.resolve("data");

  /**
   * @param options for archive-get
   */
  FetchedSegments(
      Tools tools, Repository repository, List<String> options, Catalog.Database database)
      throws IOException {
    this.tools = tools;
    this.repository = repository;
    this.options = options;
    this.database = database;
  }

  /** Returns a copy of a segment under the given name. Call {@link #prepare} first. */
  Path fetch(String segment, String name) throws IOException, OperationException {
    Path file = scratch.resolve(name);
    repository.fetch(data, segment, file, options);
    return file;
  }

  /** See {@link ArchivedWal.Reader#segmentSize}. */
  long size(List<String> segments) throws IOException, OperationException {
    DataDirectory local = tools.host().data();
    String fault = "the archive has none";
    try {
      if (local.version().equals(database.version())
          && local.control().system().equals(database.system())) {
        return local.control().segmentSize();
      }
    } catch (IOException | OperationException damaged) {
      // That may be the reason for a restore.
    }
    for (String segment : segments) {
      prepare();
      try {
        Path file = fetch(segment, "sample");
        OptionalLong size = Segments.sizeOf(file);
        Disk.deleteEntry(file);
        if (size.isPresent()) {
          return size.getAsLong();
        }
        fault = segment + " is damaged";
      } catch (OperationException e) {
        fault = e.text();
      }
    }
    throw new OperationException(
        "could not read the size of the WAL segments (%s)".formatted(fault),
        "use a machine with PostgreSQL %s; %s"
            .formatted(database.version(), repository.verifyHint()));
  }

  /** pgBackRest hands out WAL only for the system in a control file, which a new machine lacks. */
  void prepare() throws IOException, OperationException {
    Path control = data.resolve("global/pg_control");
    if (!Files.exists(control)) {
      DataDirectory local = tools.host().data();
      Optional<byte[]> bytes =
          local.version().equals(database.version())
              ? ControlFile.copyFor(local.file("global/pg_control"), database.system())
              : Optional.empty();
      if (bytes.isEmpty()) {
        tools.require(
            List.of(tools.host().program("initdb"), "--no-sync", "--no-locale", data.toString()));
        bytes = ControlFile.copyFor(control, database.system());
      }
      Files.createDirectories(Disk.parent(control));
      Files.write(control, bytes.orElseThrow(() -> new IOException("could not read " + control)));
    }
  }

  @Override
  public void close() throws IOException {
    Disk.delete(scratch);
  }
}
