package org.rale.settings;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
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
            StandardOpenOption.WRITE)) {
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
    try (FileChannel channel = FileChannel.open(directory)) {
      channel.force(true);
    }
  }
}
