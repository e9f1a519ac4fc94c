package org.rale.pg.supervisor;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.rale.agentkeys.Phrases;
import org.rale.pg.host.Disk;

/**
 * The room for PostgreSQL's log and its compressed parts together.
 *
 * @param reason what sets it, for a message
 */
record LogBound(long bytes, String reason) {
  private static final long ON_DISK = 1 << 30;
  private static final long IN_MEMORY = 32 << 20;

  /** Even on a full disk, the last messages are kept. They may say what has filled it. */
  private static final long LEAST = 1 << 20;

  private static final long ROTATE_AT = 10 << 20;

  /** Looks at the file system of a log. */
  static LogBound measure(Path log) {
    File directory = Disk.parent(log).toFile();
    long room = directory.getUsableSpace() + takenBy(log);
    // A file system that does not tell its size must not pass for a full one.
    return of(directory.getTotalSpace() == 0 ? Long.MAX_VALUE : room, isInMemory(directory));
  }

  /** Returns the size of a log and of its parts. */
  static long takenBy(Path log) {
    File[] files =
        Disk.parent(log).toFile().listFiles((_, name) -> name.startsWith(Disk.name(log)));
    return files == null ? 0 : Stream.of(files).mapToLong(File::length).sum();
  }

  private static boolean isInMemory(File directory) {
    try {
      return Files.getFileStore(directory.toPath()).type().matches("tmpfs|ramfs");
    } catch (IOException e) {
      return false; // A container may hide its mounts.
    }
  }

  /**
   * @param room the free space, and what the logs now take
   */
  static LogBound of(long room, boolean inMemory) {
    long most = inMemory ? IN_MEMORY : ON_DISK;
    // One part in 21 is 5 % of what then remains free.
    long share = room / 21;
    return share < most
        ? new LogBound(Math.max(LEAST, share), "they must leave the free space to others")
        : new LogBound(
            most, inMemory ? "they are in memory" : "a flood of messages must not fill the disk");
  }

  /** Returns the size beyond which the current file is rotated. */
  long forCurrent() {
    return Math.min(ROTATE_AT, bytes / 3);
  }

  long forOld() {
    return bytes - forCurrent();
  }

  String text(Path directory) {
    return "the logs in %s may take only %s, because %s"
        .formatted(directory, Phrases.bytes(bytes), reason);
  }
}
