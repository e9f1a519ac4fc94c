package org.rale.pg.host;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.function.UnaryOperator;

/**
 * Changes postgresql.auto.conf without SQL, and without undoing an ALTER SYSTEM.
 *
 * <p>That statement reads the file, writes postgresql.auto.conf.tmp, and renames it. Its own lock
 * is in shared memory, but the temporary name serves as one too: a directory of that name can be
 * made only while no statement is writing, and makes every statement fail before it has changed
 * anything. So the lock is normally held only for a comparison and a rename.
 *
 * <p>A statement that has read the file, and then stands still for all of a change before it
 * creates its own, leaves no trace. It restores the agent's earlier values, which a poll shows
 * (P-05).
 */
final class AutoConfWriter {
  /** For how long ALTER SYSTEM goes first. A failover may be waiting. */
  private static final long PATIENCE_MS = 200;

  private static final int MAX_EVICTIONS = 100;

  private final Path file;
  private final Path lock;

  AutoConfWriter(Path file) {
    this.file = file;
    this.lock = Disk.withSuffix(file, ".tmp");
  }

  /** The file may have any encoding, and Latin-1 preserves every byte. */
  String read() throws IOException {
    return Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
  }

  /**
   * Applies a change atomically and durably, and returns whether it was needed. Only one thread may
   * do so at a time.
   *
   * @param change is applied again whenever another writer has changed the text
   */
  boolean edit(UnaryOperator<String> change) throws IOException {
    removeStaleLock();
    String before = read();
    String after = change.apply(before);
    if (after.equals(before)) {
      return false;
    }
    long deadline = Uptime.now() + PATIENCE_MS;
    do {
      boolean replaced = tryReplace(before, after);
      // A statement that is writing now may have read the earlier text.
      if (!Processes.await(deadline - Uptime.now(), 1, () -> !Disk.exists(lock))) {
        break;
      }
      before = read();
      after = replaced && before.equals(after) ? before : change.apply(before);
      if (after.equals(before)) {
        return true;
      }
    } while (Uptime.now() < deadline);
    editFirst(change);
    return true;
  }

  /** Removes the lock of an agent that was killed. No {@link #edit} may be under way. */
  void removeStaleLock() throws IOException {
    if (Files.isDirectory(lock, LinkOption.NOFOLLOW_LINKS)) {
      Files.deleteIfExists(lock);
    }
  }

  /** Returns false if a statement is writing, or has written since the text was read. */
  private boolean tryReplace(String before, String after) throws IOException {
    Path next = Disk.prepare(file, after.getBytes(StandardCharsets.ISO_8859_1));
    try {
      DiskStep.announce(DiskStep.Kind.RENAME, next, file);
      if (!tryLock()) {
        return false;
      }
      try {
        if (!read().equals(before)) {
          return false;
        }
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
      } finally {
        Files.deleteIfExists(lock);
      }
      Disk.sync(Disk.parent(file));
      return true;
    } catch (IOException e) {
      throw Disk.naming(file, e);
    } finally {
      Files.deleteIfExists(next);
    }
  }

  /** Goes ahead of a statement that hangs, and of an endless series of them. They get an error. */
  private void editFirst(UnaryOperator<String> change) throws IOException {
    for (int evictions = 0; !tryLock(); evictions++) {
      if (evictions == MAX_EVICTIONS) {
        throw new IOException(file + ": ALTER SYSTEM keeps rewriting it");
      }
      // Without its file, the statement has nothing to rename. A crash also leaves such a file.
      Files.deleteIfExists(lock);
    }
    try {
      String before = read();
      String after = change.apply(before);
      if (!after.equals(before)) {
        Disk.replace(file, after.getBytes(StandardCharsets.ISO_8859_1));
      }
    } finally {
      Files.deleteIfExists(lock);
    }
  }

  /** The lock is no {@link DiskStep}, because it makes no difference what a crash leaves of it. */
  private boolean tryLock() throws IOException {
    try {
      Files.createDirectory(lock);
      return true;
    } catch (FileAlreadyExistsException e) {
      return false;
    }
  }
}
