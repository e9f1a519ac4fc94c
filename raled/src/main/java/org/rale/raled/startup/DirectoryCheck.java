package org.rale.raled.startup;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.Lack;
import org.rale.owner.CurrentUser;
import org.rale.owner.FileErrors;

/**
 * Tests for {@code raled --check} whether a directory is writable, by writing a file and deleting
 * it. Permissions alone don't reveal a full disk, a quota or a read-only file system.
 */
final class DirectoryCheck {
  /** The most by which cluster.db is extended at a time. */
  private static final int PROBE_BYTES = 1 << 20;

  /** In a directory with this bit, such as /tmp, users may remove only their own files. */
  private static final int STICKY_BIT = 01000;

  private DirectoryCheck() {}

  /**
   * Returns the problem and its remedy, or null.
   *
   * @param directory may be missing; then its nearest existing ancestor is tested
   * @param files names of files in it which must be writable if they exist
   */
  static @Nullable String problem(Path directory, List<String> files) {
    if (!Files.isDirectory(directory)) {
      if (Files.exists(directory, NOFOLLOW_LINKS)) {
        return "it is not a directory";
      }
      Path ancestor = existing(directory);
      String problem = Files.isDirectory(ancestor) ? write(ancestor) : "it is not a directory";
      return problem == null ? null : "it can't be created in " + ancestor + ": " + problem;
    }
    for (String name : files) {
      Path file = directory.resolve(name);
      if (Files.exists(file, NOFOLLOW_LINKS) && !Files.isWritable(file)) {
        return file + " can't be written to" + remedy(directory);
      }
    }
    return write(directory);
  }

  /** Returns why this user can't create a file at the path in place of any other, or null. */
  static @Nullable String obstacleToReplacing(Path file) {
    Path directory = file.toAbsolutePath().getParent();
    if (directory == null || !Files.isDirectory(directory) || !Files.isWritable(directory)) {
      return "it can't be created in " + directory;
    }
    try {
      String owner = Files.getOwner(file, NOFOLLOW_LINKS).getName();
      boolean sticky =
          Files.getAttribute(directory, "unix:mode") instanceof Integer mode
              && (mode & STICKY_BIT) != 0;
      boolean mayRemove =
          !sticky
              || List.of("root", owner, Files.getOwner(directory).getName())
                  .contains(CurrentUser.name());
      return mayRemove ? null : "it belongs to user " + owner + ", who must remove it";
    } catch (IOException _) {
      return null;
    }
  }

  /** Returns the directory itself, or the nearest one above it that exists. */
  static Path existing(Path directory) {
    Path path = directory.toAbsolutePath().normalize();
    while (path.getParent() != null && !Files.exists(path)) {
      path = path.getParent();
    }
    return path;
  }

  private static @Nullable String write(Path directory) {
    try {
      Path probe = Files.createTempFile(directory, ".raled-check", null);
      try (OutputStream out = Files.newOutputStream(probe)) {
        out.write(new byte[PROBE_BYTES]);
      } finally {
        Files.delete(probe);
      }
      return null;
    } catch (AccessDeniedException _) {
      return "it can't be written to" + remedy(directory);
    } catch (IOException e) {
      String reason = FileErrors.reason(e);
      return Lack.toldBy(": " + reason)
          .map(lack -> lack.fault() + ": " + lack.remedy())
          .orElse("it can't be written to: " + reason);
    }
  }

  private static String remedy(Path directory) {
    String user = CurrentUser.name();
    return " by user " + user + ": start as its owner, or chown -R " + user + " " + directory;
  }
}
