package org.rale.pg.supervisor;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.rale.pg.host.Host;
import org.rale.pg.host.Uptime;

/**
 * Watches whether the primary's unlogged tables hold data. It looks only at the sizes of files, so
 * it needs no session and waits for no lock.
 *
 * <p>Every unlogged relation has an initialization fork, which replaces it after a crash or a
 * promotion. A table's is empty, whereas that of an index or a sequence has a page. PostgreSQL
 * extends a table's file with the first row, although the row itself may stay in memory until the
 * shutdown. The pages are therefore not read, and deleted rows count until VACUUM has cut them off.
 */
final class UnloggedFiles {
  private static final long INTERVAL_MS = 2000;

  /** With very many files, the search takes no more than this fraction of the time. */
  private static final long REST_FACTOR = 50;

  private static final String INIT = "_init";

  private final Host host;
  private final Executor background;
  private final AtomicBoolean running = new AtomicBoolean();
  private volatile long dueAt;

  /** The lock's token under which the last search found data; 0 if it found none. */
  private volatile long filledUnder;

  UnloggedFiles(Host host, Executor background) {
    this.host = host;
    this.background = background;
  }

  /** Returns the last result for the primary with this token, and starts a search if one is due. */
  boolean poll(long token) {
    if (Uptime.now() >= dueAt && running.compareAndSet(false, true)) {
      background.execute(() -> {
        long began = Uptime.now();
        filledUnder = haveData(host.data().path(), host.version()) ? token : 0;
        dueAt = Uptime.now() + Math.max(INTERVAL_MS, REST_FACTOR * (Uptime.now() - began));
        running.set(false);
      });
    }
    return token != 0 && filledUnder == token;
  }

  /** A tablespace's directory may also have the files of another major version. */
  static boolean haveData(Path data, int version) {
    return inDatabases(data.resolve("base"))
        || anyEntry(
            data.resolve("pg_tblspc"),
            "[0-9]*",
            tablespace -> anyEntry(tablespace, "PG_" + version + "_*", UnloggedFiles::inDatabases));
  }

  private static boolean inDatabases(Path parent) {
    return anyEntry(
        parent, "[0-9]*", database -> anyEntry(database, "*" + INIT, UnloggedFiles::isFilledTable));
  }

  private static boolean isFilledTable(Path init) {
    String name = init.toString();
    try {
      return Files.size(init) == 0
          && Files.size(Path.of(name.substring(0, name.length() - INIT.length()))) > 0;
    } catch (IOException e) {
      // The table has just been dropped.
      return false;
    }
  }

  /** A database can have more files than the agent has memory for their names. */
  private static boolean anyEntry(Path directory, String glob, Predicate<Path> condition) {
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, glob)) {
      for (Path entry : entries) {
        if (condition.test(entry)) {
          return true;
        }
      }
      return false;
    } catch (IOException | DirectoryIteratorException e) {
      // A database may just have been dropped, and what can't be read is no evidence of data.
      return false;
    }
  }
}
