package org.rale.pg.host;

import java.io.ByteArrayOutputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.rale.agentkeys.Text;
import org.rale.settings.AtomicFile;

/**
 * File operations. None follows a symbolic link into a tree that it copies or deletes. Jobs change
 * files only through this class, so that the crash tests see each {@link DiskStep}.
 */
public final class Disk {
  private static final int MAX_TEXT_BYTES = 4 << 20;

  private Disk() {}

  /** Returns the first 4 MiB of a text file; empty if it can't be read. */
  public static String read(Path file) {
    try (InputStream in = new FileInputStream(file.toFile())) {
      ByteArrayOutputStream text = new ByteArrayOutputStream(256);
      byte[] buffer = new byte[512];
      for (int count; text.size() < MAX_TEXT_BYTES && (count = in.read(buffer)) > 0; ) {
        text.write(buffer, 0, count);
      }
      return text.toString(StandardCharsets.UTF_8);
    } catch (IOException e) {
      return "";
    }
  }

  /** Returns the number on the first line of a file, or {@link Text#UNKNOWN}. */
  public static long readNumber(Path file) {
    return Text.number(read(file).split("\n", 2)[0].strip());
  }

  /**
   * Overwrites a file in place, which needs no free space if it has been written before. A symbolic
   * link is refused.
   */
  public static void overwrite(Path file, String text) throws IOException {
    DiskStep.announce(DiskStep.Kind.WRITE, file);
    boolean created = !file.toFile().exists();
    try (FileChannel channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
      overwrite(channel, text);
      if (created) {
        GroupAccess.extendTo(file);
      }
    } catch (IOException e) {
      throw naming(file, e);
    }
  }

  /** Like {@link #overwrite(Path, String)}, for an open file. */
  public static void overwrite(FileChannel channel, String text) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    while (bytes.hasRemaining()) {
      channel.write(bytes, bytes.position());
    }
    if (channel.size() > bytes.limit()) {
      channel.truncate(bytes.limit());
    }
  }

  /** Replaces a file atomically and durably, unless it has this text already. */
  public static void replace(Path file, String text) throws IOException {
    if (!Files.exists(file) || !read(file).equals(text)) {
      replace(file, text.getBytes(StandardCharsets.UTF_8));
    }
  }

  /** Replaces a file atomically and durably, and keeps its permissions. */
  public static void replace(Path file, byte[] content) throws IOException {
    Path next = prepare(file, content);
    try {
      rename(next, file);
    } catch (IOException e) {
      deleteEntry(next);
      throw naming(file, e);
    }
  }

  /** Writes the next version of a file durably, and returns its {@link #temporary} name. */
  static Path prepare(Path file, byte[] content) throws IOException {
    Path next = temporary(file);
    try {
      DiskStep.announce(DiskStep.Kind.WRITE, next);
      AtomicFile.write(
          next,
          content,
          Files.exists(file)
              ? Files.getPosixFilePermissions(file)
              : PosixFilePermissions.fromString(
                  GroupAccess.covers(file) ? "rw-r-----" : "rw-------"),
          null);
      DiskStep.announce(DiskStep.Kind.SYNC, next);
      if (!Files.isWritable(next)) {
        // The administrator has made the file read-only.
        throw new AccessDeniedException(file.toString());
      }
      return next;
    } catch (IOException e) {
      deleteEntry(next);
      throw naming(file, e);
    }
  }

  /** Opens a new file, for content that is too large for memory. The caller must sync it. */
  public static OutputStream create(Path file, Set<PosixFilePermission> permissions)
      throws IOException {
    DiskStep.announce(DiskStep.Kind.WRITE, file);
    return Files.newOutputStream(
        Files.createFile(file, PosixFilePermissions.asFileAttribute(permissions)));
  }

  /** Creates an empty file durably, unless it exists. */
  public static void mark(Path file) throws IOException {
    DiskStep.announce(DiskStep.Kind.CREATE, file);
    FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE).close();
    GroupAccess.extendTo(file);
    sync(parent(file));
  }

  /** Deletes a file durably, if it exists. */
  public static void unmark(Path file) throws IOException {
    if (deleteEntry(file)) {
      sync(parent(file));
    }
  }

  /** Renames atomically and durably. */
  public static void rename(Path from, Path to) throws IOException {
    DiskStep.announce(DiskStep.Kind.RENAME, from, to);
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    sync(parent(to));
  }

  /** Changes the target of a symbolic link atomically and durably. */
  public static void relink(Path link, Path target) throws IOException {
    Path next = temporary(link);
    deleteEntry(next);
    DiskStep.announce(DiskStep.Kind.CREATE, next);
    rename(Files.createSymbolicLink(next, target), link);
  }

  /** Flushes a file or a directory to the disk. */
  public static void sync(Path path) throws IOException {
    DiskStep.announce(DiskStep.Kind.SYNC, path);
    try (FileChannel channel = FileChannel.open(path)) {
      channel.force(true);
    }
  }

  /**
   * Creates a directory with its parents, and lets only the owner use it, but for {@link
   * GroupAccess}.
   */
  public static void createPrivate(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      DiskStep.announce(DiskStep.Kind.CREATE, directory);
      Files.createDirectories(directory);
    }
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
    GroupAccess.extendTo(directory);
  }

  /**
   * Creates a directory with its parents durably, unless it exists. Returns false if this user
   * can't create it, or can't write in it.
   */
  public static boolean provide(Path directory) throws IOException {
    if (directory.toFile().mkdirs()) {
      AtomicFile.syncWithParents(directory);
    }
    return Files.isWritable(directory);
  }

  /** Returns the entries of a directory, ordered by name; none if it does not exist. */
  public static List<Path> list(Path directory) throws IOException {
    List<Path> entries = new ArrayList<>();
    try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
      stream.forEach(entries::add);
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (DirectoryIteratorException e) {
      throw new IOException(e);
    }
    Collections.sort(entries);
    return entries;
  }

  /** Copies a file or a tree into a directory, durably and with its permissions. */
  public static void copyInto(Path source, Path directory) throws IOException {
    Path copy = directory.resolve(source.getFileName());
    boolean regular = Files.isRegularFile(source, LinkOption.NOFOLLOW_LINKS);
    DiskStep.announce(regular ? DiskStep.Kind.WRITE : DiskStep.Kind.CREATE, copy);
    Files.copy(source, copy, StandardCopyOption.COPY_ATTRIBUTES, LinkOption.NOFOLLOW_LINKS);
    if (Files.isDirectory(source, LinkOption.NOFOLLOW_LINKS)) {
      for (Path entry : list(source)) {
        copyInto(entry, copy);
      }
    } else if (regular) {
      sync(copy);
    }
    sync(directory);
  }

  /** Deletes a file or a tree, if it exists. */
  public static void delete(Path path) throws IOException {
    if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
      for (Path entry : list(path)) {
        delete(entry);
      }
    }
    deleteEntry(path);
  }

  /** Deletes a file or an empty directory, without a sync. Returns false if there is none. */
  public static boolean deleteEntry(Path path) throws IOException {
    DiskStep.announce(DiskStep.Kind.DELETE, path);
    return Files.deleteIfExists(path);
  }

  /** Returns whether something has this name, even a dangling link. */
  public static boolean exists(Path path) {
    return Files.exists(path, LinkOption.NOFOLLOW_LINKS);
  }

  /** Returns an absolute path if it exists, and otherwise its nearest ancestor that does. */
  public static Path existingPart(Path path) {
    return Files.exists(path) || path.getParent() == null ? path : existingPart(parent(path));
  }

  /** Returns whether both paths exist, and lead to the same file. */
  public static boolean isSame(Path one, Path other) throws IOException {
    return Files.exists(one) && Files.exists(other) && Files.isSameFile(one, other);
  }

  /** Returns the path without symbolic links, or unchanged if it does not exist. */
  public static Path real(Path path) {
    try {
      return path.toRealPath();
    } catch (IOException e) {
      return path;
    }
  }

  /**
   * Returns where {@link #replace} and {@link #relink} prepare the next version. A crash may leave
   * it.
   */
  public static Path temporary(Path path) {
    return withSuffix(path, ".new");
  }

  public static Path withSuffix(Path path, String suffix) {
    return path.resolveSibling(name(path) + suffix);
  }

  public static Path parent(Path path) {
    return Objects.requireNonNullElse(path.getParent(), path);
  }

  public static String name(Path path) {
    return String.valueOf(path.getFileName());
  }

  /** Adds the name of the file, which the error of a write lacks. */
  public static IOException naming(Path file, IOException e) {
    return e instanceof FileSystemException ? e : new IOException(file + ": " + e.getMessage(), e);
  }
}
