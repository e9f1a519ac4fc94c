package org.rale.raled.startup;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.Lack;

/**
 * Tests for {@code raled --check} whether a directory is writable, by writing a file and deleting
 * it. Permissions alone don't reveal a full disk, a quota or a read-only file system.
 */
final class DirectoryCheck {
  /** The most by which cluster.db is extended at a time. */
  private static final int PROBE_BYTES = 1 << 20;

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
    } catch (AccessDeniedException e) {
      return "it can't be written to" + remedy(directory);
    } catch (IOException e) {
      String reason =
          e instanceof FileSystemException known && known.getReason() != null
              ? known.getReason()
              : String.valueOf(e.getMessage());
      return Lack.toldBy(": " + reason)
          .map(lack -> lack.fault() + ": " + lack.remedy())
          .orElse("it can't be written to: " + reason);
    }
  }

  private static String remedy(Path directory) {
    String user = System.getProperty("user.name");
    return " by user " + user + ": start as its owner, or chown -R " + user + " " + directory;
  }
}
