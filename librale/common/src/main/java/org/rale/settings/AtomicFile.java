package org.rale.settings;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Writes configuration and key files so that a crash leaves either the old or the new content. */
public final class AtomicFile {
  private AtomicFile() {}

  /**
   * Creates or replaces a file atomically and durably.
   *
   * @param ownership supplies the owner and group; null for the caller's own
   */
  public static void replace(
      Path file,
      byte[] content,
      Set<PosixFilePermission> permissions,
      @Nullable PosixFileAttributes ownership)
      throws IOException {
    Path directory = file.resolveSibling("");
    Path next = Files.createTempFile(directory, ".", ".new");
    try {
      write(next, content, permissions, ownership);
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(next);
    }
    syncDirectory(directory);
  }

  /**
   * The first step of {@link #replace}: writes and syncs the file that is then renamed. It gets its
   * permissions before its content.
   */
  public static void write(
      Path next,
      byte[] content,
      Set<PosixFilePermission> permissions,
      @Nullable PosixFileAttributes ownership)
      throws IOException {
    try (FileChannel channel =
        FileChannel.open(
            next,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE,
            LinkOption.NOFOLLOW_LINKS)) {
      PosixFileAttributeView view =
          Files.getFileAttributeView(next, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
      if (ownership != null) {
        view.setOwner(ownership.owner());
        view.setGroup(ownership.group());
      }
      view.setPermissions(permissions);
      ByteBuffer bytes = ByteBuffer.wrap(content);
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      channel.force(true);
    }
  }

  /** Makes the creation, renaming and deletion of a directory's files durable. */
  public static void syncDirectory(Path directory) throws IOException {
    // The dot keeps root from opening a device or a pipe that another user has put in its place.
    try (FileChannel channel = FileChannel.open(directory.resolve("."))) {
      channel.force(true);
    }
  }

  /**
   * Syncs a directory, and those above it on its file system. A new directory that is lost in a
   * crash takes its files along, even if they were synced.
   */
  public static void syncWithParents(Path directory) throws IOException {
    Path real = directory.toRealPath();
    Object device = Files.getAttribute(real, "unix:dev");
    for (Path each = real;
        each != null && device.equals(Files.getAttribute(each, "unix:dev"));
        each = each.getParent()) {
      try {
        syncDirectory(each);
      } catch (AccessDeniedException _) {
        // A home directory, for example, may let this user only pass through.
      }
    }
  }

  /** Creates a directory with its parents durably, unless it exists. */
  public static void createDirectories(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      syncWithParents(Files.createDirectories(directory));
    }
  }
}
