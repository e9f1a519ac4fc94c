package org.rale.ralectrl.db;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.rale.clusterdb.FileStorage;
import org.rale.owner.Root;

/**
 * Finds the raled process that has a cluster.db open.
 *
 * <p>raled holds a lock on a file beside the cluster.db. Trying to take that lock, even briefly,
 * could make another raled's start fail. So this class searches the kernel's list of locks instead,
 * which only Linux provides.
 */
final class RaledProcess {
  private static final Path LOCKS = Path.of("/proc/locks");
  private static final String FILE = "cluster.db";

  private RaledProcess() {}

  /**
   * Returns the daemon's process id, or 0 if the id can't be seen; empty if no daemon was found.
   */
  static OptionalLong of(Path path) {
    try {
      Path file = path.toRealPath();
      Path lockFile = file.resolveSibling(FileStorage.LOCK_FILE);
      // A daemon only opens the file with this name, and not the copies beside it.
      if (!file.equals(file.resolveSibling(FILE)) || !Files.exists(lockFile)) {
        return OptionalLong.empty();
      }
      long inode = (Long) Files.getAttribute(lockFile, "unix:ino");
      String device = device((Long) Files.getAttribute(lockFile, "unix:dev"));
      String owner = owner(lockFile);
      for (String line : Files.readAllLines(LOCKS, StandardCharsets.US_ASCII)) {
        String[] fields = line.trim().split(" +");
        if (fields.length >= 6
            && fields[1].equals("POSIX")
            && fields[3].equals("WRITE")
            && fields[5].endsWith(":" + inode)
            // Some file systems have two device numbers. Then the process id must match.
            && (fields[5].startsWith(device) || fields[4].equals(owner))) {
          return OptionalLong.of(Math.max(0, Long.parseLong(fields[4])));
        }
      }
      return OptionalLong.empty();
    } catch (IOException | UnsupportedOperationException | NumberFormatException _) {
      // On systems other than Linux, or without access to the directory, no daemon can be found.
      return OptionalLong.empty();
    }
  }

  /**
   * Returns the major and minor device number of a Linux st_dev, in the format of the kernel's
   * list.
   */
  private static String device(long number) {
    long major = ((number >> 8) & 0xfff) | ((number >> 32) & ~0xfffL);
    long minor = (number & 0xff) | ((number >> 12) & ~0xffL);
    return String.format("%02x:%02x:", major, minor);
  }

  /**
   * Returns the process id in the lock file, which is that of its last owner; empty if this user
   * may not read it.
   */
  private static String owner(Path lockFile) {
    try (InputStream in = Root.read(lockFile)) {
      return new String(in.readNBytes(32), StandardCharsets.US_ASCII).strip();
    } catch (IOException _) {
      return "";
    }
  }
}
