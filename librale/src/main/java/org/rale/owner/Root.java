package org.rale.owner;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.Arena;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.Set;

/** How root uses a path that has an {@link Owner}. For other users, nothing is special. */
public final class Root {
  private Root() {}

  public static boolean isCurrentUser() {
    return "root".equals(System.getProperty("user.name"));
  }

  /**
   * Opens a file for reading. Root may keep a private file, such as a backup, in another user's
   * directory, but follows a link there only to a file which that user can read.
   */
  public static FileChannel open(Path file) throws IOException {
    Optional<Owner> owner = Owner.along(file);
    if (owner.isEmpty()) {
      return FileChannel.open(file);
    }
    Path real = file.toRealPath();
    if (!real.equals(file.toAbsolutePath().normalize()) && !owner.get().canRead(real)) {
      throw new FileSystemException(
          file.toString(),
          null,
          "user %s can change this path, and it leads to %s, which that user can't read; remove the link, or name its target"
              .formatted(owner.get().name(), real));
    }
    try (DirectoryStream<Path> top = Files.newDirectoryStream(real.resolve("/"))) {
      if (top instanceof SecureDirectoryStream<Path> secure && real.getNameCount() > 0) {
        return openWithoutLinks(secure, real, 0);
      }
      return FileChannel.open(real, NOFOLLOW_LINKS);
    }
  }

  /** Like {@link #open}, for a file that may be a pipe. */
  public static InputStream read(Path file) throws IOException {
    return Owner.along(file).isEmpty()
        ? Files.newInputStream(file)
        : Channels.newInputStream(open(file));
  }

  /** Descends by descriptors, so that a link that was planted after the check is not followed. */
  private static FileChannel openWithoutLinks(
      SecureDirectoryStream<Path> directory, Path file, int depth) throws IOException {
    Path name = file.getName(depth);
    if (depth == file.getNameCount() - 1) {
      return (FileChannel)
          directory.newByteChannel(name, Set.of(StandardOpenOption.READ, NOFOLLOW_LINKS));
    }
    try (SecureDirectoryStream<Path> next = directory.newDirectoryStream(name, NOFOLLOW_LINKS)) {
      return openWithoutLinks(next, file, depth + 1);
    }
  }

  /**
   * Prepares to write at a path: if it belongs to postgres or rale, this process becomes that user.
   *
   * @throws IOException also if the user can't write there
   */
  public static void dropToWrite(Path path) throws IOException {
    Optional<Owner> owner = Owner.serviceOf(path);
    if (owner.isEmpty()) {
      return;
    }
    become(owner.get());
    if (!Files.isWritable(Files.exists(path) ? path : owner.get().entry())) {
      throw new IOException(
          "%s belongs to user %s, so root acts as that user, who can't write to %s: choose another path"
              .formatted(owner.get().entry(), owner.get().name(), path));
    }
  }

  /**
   * Gives up root's privileges for good. Open files and connections remain usable.
   *
   * @throws IOException if that is impossible, in which case the caller must not continue
   */
  public static void become(Owner owner) throws IOException {
    int[] groups = owner.groups().stream().mapToInt(Integer::parseUnsignedInt).toArray();
    // This search opens all jars, which the user may be unable to read.
    var _ = ClassLoader.getSystemResource("org/rale/no-such-resource");
    // The C library applies these calls to every thread of the process.
    try (Arena arena = Arena.ofConfined()) {
      CFunction.named("setgroups")
          .callChecked(groups.length, arena.allocateFrom(JAVA_INT, groups).address());
      CFunction.named("setgid").callChecked(groups[0]);
      CFunction.named("setuid").callChecked(owner.uid());
    } catch (IOException | LinkageError e) {
      throw new IOException(
          "could not become user %s, who owns %s (%s): run this command as that user"
              .formatted(owner.name(), owner.entry(), e.getMessage()),
          e);
    }
    System.setProperty("user.name", owner.name());
  }
}
