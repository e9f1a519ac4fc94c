package org.rale.pg.rejoin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.server.data.UnmanagedFiles;

/**
 * Finds the local files that would turn a rewind into a clone, whether of this server or from it.
 */
public final class RewindObstacles {
  private static final int MAX_DEPTH = 5;

  /** Below these are only the directories of databases, with up to millions of files. */
  private static final Pattern DATABASES = Pattern.compile("base|PG_\\d+_\\d+");

  private RewindObstacles() {}

  /** Returns the first of them. */
  public static Optional<Problem> find(Path data) throws IOException {
    List<Path> unreadable = unreadable(data, MAX_DEPTH);
    if (!unreadable.isEmpty()) {
      return Optional.of(describe(unreadable.getFirst(), data));
    }
    UnmanagedFiles files = new UnmanagedFiles(data);
    return Stream.concat(
            files.besideLinkedFiles().stream()
                .map(file ->
                    impossible(
                        "pg_rewind would delete " + file,
                        "move it away, unless another data directory, such as a kept one, links"
                            + " to it")),
            files.foreignConfiguration().stream()
                .map(file ->
                    impossible(
                        "pg_rewind cannot overwrite " + file,
                        "move it out of the data directory, or change its owner")))
        .findFirst();
  }

  private static Problem describe(Path entry, Path data) {
    Path file = Disk.real(Disk.parent(entry)).resolve(entry.getFileName());
    String remedy =
        Disk.name(file).equals("lost+found")
            ? "as root, move away what it contains, and remove it with rmdir; fsck creates it again"
                + " when it needs it"
            : "move it out of the data directory, or change its owner";
    // pg_basebackup skips links, and all but the database's own files behind them.
    return file.startsWith(Disk.real(data))
        ? Problem.of(
            ProblemCode.FILE_UNREADABLE,
            "%s cannot read %s as a regular file, so a rewind or a clone would fail"
                .formatted(Host.user(), entry),
            remedy)
        : impossible("pg_rewind cannot read " + file, remedy);
  }

  private static Problem impossible(String cause, String remedy) {
    return Problem.of(
        ProblemCode.REWIND_IMPOSSIBLE, cause + ", so a failover would cost a clone", remedy);
  }

  /** Lists as pg_rewind does on its source, where it follows every link. */
  public static List<Path> unreadable(Path directory, int depth) throws IOException {
    List<Path> unreadable = new ArrayList<>();
    for (Path entry : Disk.list(directory)) {
      // pg_rewind hangs on a named pipe at its source, and fails on a socket.
      boolean copyable =
          Files.isReadable(entry) && (Files.isRegularFile(entry) || Files.isDirectory(entry));
      if (!copyable && !Files.notExists(entry)) {
        unreadable.add(entry);
      } else if (depth > 1 && Files.isDirectory(entry)) {
        unreadable.addAll(
            unreadable(entry, DATABASES.matcher(Disk.name(entry)).matches() ? 1 : depth - 1));
      }
    }
    return unreadable;
  }
}
