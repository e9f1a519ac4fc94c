package org.rale.clusterdb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.rale.owner.FileErrors;
import org.rale.owner.Root;

/**
 * A real directory. Only one process at a time can use it: it locks {@value #LOCK_FILE}, and the
 * kernel drops the lock when the process ends, however it ends.
 *
 * <p>Failures are IOExceptions whose message names the file and the failed operation.
 *
 * <p>The directory is kept open so that it can always be synced.
 */
public final class FileStorage implements Storage {
  public static final String LOCK_FILE = "cluster.lock";

  /**
   * Begins the names of the system properties for the directories that this process has locked. A
   * POSIX lock belongs to the whole process, and is lost when the process closes any descriptor of
   * the file. So opening the lock file a second time, just to find it locked, would drop the first
   * lock. A static field would not prevent that, because each class loader has its own.
   */
  private static final String HELD = "org.rale.locked.";

  /** The lock files that this process holds through another path, such as a bind mount. */
  private static final List<FileChannel> NEVER_CLOSED =
      Collections.synchronizedList(new ArrayList<>());

  private final Path directory;
  private final String key;
  private final FileChannel lockChannel;

  /**
   * The open directory. It is kept open so that a rename can always be synced, even if no further
   * file can be opened.
   */
  private final FileChannel directoryChannel;

  /** The file that was last opened under each name. */
  private final Map<String, GuardedFile> files = new HashMap<>();

  private FileStorage(
      Path directory, String key, FileChannel lockChannel, FileChannel directoryChannel) {
    this.directory = directory;
    this.key = key;
    this.lockChannel = lockChannel;
    this.directoryChannel = directoryChannel;
  }

  /**
   * Locks the directory. Creates it if it is missing, with access for this user only. Puts a {@link
   * Salvage} in the place of a missing cluster.db.
   *
   * @throws ClusterDbException if another process or this one already uses the directory, or if
   *     {@link LostFile#requireResolved} refuses it
   */
  public static FileStorage open(Path directory) throws IOException, ClusterDbException {
    FileStorage storage = openForRepair(directory);
    try {
      LostFile.requireResolved(directory);
      return storage;
    } catch (Throwable e) {
      storage.close();
      throw e;
    }
  }

  /** Like {@link #open(Path)}, but leaves an unresolved {@link LostFile} to the caller. */
  public static FileStorage openForRepair(Path directory) throws IOException, ClusterDbException {
    FileStorage storage = lockDirectory(directory);
    try {
      LostFile.putInPlace(storage);
      return storage;
    } catch (Throwable e) {
      storage.close();
      throw e;
    }
  }

  static FileStorage lockDirectory(Path directory) throws IOException, ClusterDbException {
    try {
      createDirectories(directory.toAbsolutePath());
    } catch (IOException e) {
      throw failed("create directory", directory, e);
    }
    String key = HELD + directory.toRealPath();
    Path lockFile = directory.resolve(LOCK_FILE);
    if (System.setProperty(key, "true") != null) {
      throw ClusterDbException.locked(directory.toString(), lockFile.toString(), "this process");
    }
    FileChannel itself = null;
    boolean locked = false;
    try {
      itself = openDirectory(directory);
      FileChannel channel = lock(directory, lockFile);
      locked = true;
      return new FileStorage(directory, key, channel, itself);
    } finally {
      if (!locked) {
        System.clearProperty(key);
        if (itself != null) {
          itself.close();
        }
      }
    }
  }

  private static FileChannel lock(Path directory, Path lockFile)
      throws IOException, ClusterDbException {
    FileChannel channel = openChannel(lockFile, true);
    boolean kept = false;
    try {
      FileLock lock = channel.tryLock();
      if (lock == null) {
        throw ClusterDbException.locked(
            directory.toString(), lockFile.toString(), "process " + readOwner(channel));
      }
      writeOwner(channel);
      kept = true;
      return channel;
    } catch (OverlappingFileLockException _) {
      kept = NEVER_CLOSED.add(channel);
      throw ClusterDbException.locked(
          directory.toString(), lockFile.toString(), "this process, through another path");
    } catch (IOException e) {
      throw failed("lock file", lockFile, e);
    } finally {
      if (!kept) {
        channel.close();
      }
    }
  }

  /**
   * Writes the process id, which is only for people and for the message to a second process. What
   * counts is the lock, so a full disk does not keep a node from starting.
   */
  private static void writeOwner(FileChannel channel) {
    try {
      channel.truncate(0);
      channel.write(
          ByteBuffer.wrap(
              (ProcessHandle.current().pid() + "\n").getBytes(StandardCharsets.US_ASCII)));
    } catch (IOException _) {
      // The message then says "process of unknown id".
    }
  }

  private static String readOwner(FileChannel channel) throws IOException {
    ByteBuffer text = ByteBuffer.allocate(20);
    channel.read(text, 0);
    String pid = new String(text.array(), 0, text.position(), StandardCharsets.US_ASCII).strip();
    return pid.matches("[0-9]+") ? pid : "of unknown id";
  }

  /**
   * Opens any file for reading. Neither the file nor its directory is locked or changed, and
   * symbolic links are followed.
   *
   * @throws IOException also if the path leads to something other than a file
   */
  static StorageFile openToRead(Path path) throws IOException {
    try {
      BasicFileAttributes found = Files.readAttributes(path, BasicFileAttributes.class);
      // Check this before opening the path: opening a pipe would block until somebody writes to it.
      if (!found.isRegularFile()) {
        throw new FileSystemException(
            path.toString(), null, found.isDirectory() ? "Is a directory" : "Not a regular file");
      }
      return new ChannelFile(path, Root.open(path));
    } catch (IOException e) {
      throw failed("open file", path, e);
    }
  }

  @Override
  public boolean exists(String name) throws IOException {
    Path path = directory.resolve(name);
    try {
      Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
      return true;
    } catch (NoSuchFileException _) {
      // Only this exception means that there is no file. Files.exists also returns false if access
      // is denied, and the node would then start anew and forget its votes.
      return false;
    } catch (IOException e) {
      throw failed("examine file", path, e);
    }
  }

  @Override
  public StorageFile open(String name, boolean create) throws IOException {
    Path path = directory.resolve(name);
    ChannelFile opened = new ChannelFile(path, openChannel(path, create));
    try {
      GuardedFile file = new GuardedFile(opened);
      files.put(name, file);
      return file;
    } catch (IOException e) {
      opened.close();
      throw failed("examine file", path, e);
    }
  }

  @Override
  public Optional<String> outsideChange(String name) throws IOException {
    GuardedFile file = files.get(name);
    return Optional.ofNullable(file == null ? null : file.outsideChange());
  }

  @Override
  public void rename(String from, String to) throws IOException {
    // Neither publish a damaged file, nor destroy one that somebody else has put there.
    for (String name : List.of(from, to)) {
      GuardedFile file = files.get(name);
      if (file != null) {
        file.requireUnchanged();
      }
    }
    try {
      Files.move(directory.resolve(from), directory.resolve(to), StandardCopyOption.ATOMIC_MOVE);
      GuardedFile moved = files.remove(from);
      if (moved != null) {
        moved.renamedTo(directory.resolve(to));
        files.put(to, moved);
      }
    } catch (IOException e) {
      throw failed("rename to \"" + to + "\" file", directory.resolve(from), e);
    }
  }

  @Override
  public void delete(String name) throws IOException {
    try {
      Files.delete(directory.resolve(name));
    } catch (IOException e) {
      throw failed("delete file", directory.resolve(name), e);
    }
  }

  @Override
  public void syncDirectory() throws IOException {
    syncDirectory(directory, directoryChannel);
  }

  @Override
  public String describe(String name) {
    return directory.resolve(name).toString();
  }

  /** Unlocks the directory for other processes. Its files must be closed first. */
  @Override
  public void close() throws IOException {
    try (lockChannel) {
      directoryChannel.close();
    } finally {
      System.clearProperty(key);
    }
  }

  private static void createDirectories(Path directory) throws IOException {
    Deque<Path> missing = new ArrayDeque<>();
    for (Path path = directory; path != null && !Files.isDirectory(path); path = path.getParent()) {
      missing.push(path);
    }
    for (Path path : missing) {
      try {
        Files.createDirectory(path, permissions(path, "rwx------"));
      } catch (FileAlreadyExistsException e) {
        // Nodes that start together may share a parent directory.
        if (!Files.isDirectory(path)) {
          throw e;
        }
      }
    }
    if (!Files.exists(directory.resolve(Layout.FILE))) {
      syncParents(directory.toRealPath());
    }
  }

  /**
   * A directory that is lost in a crash takes its files along. Another process may just have
   * created any of those above this one, so all on its file system are synced.
   */
  private static void syncParents(Path directory) throws IOException {
    Object device = Files.getAttribute(directory, "unix:dev");
    for (Path parent = directory.getParent();
        parent != null && device.equals(Files.getAttribute(parent, "unix:dev"));
        parent = parent.getParent()) {
      try (FileChannel channel = FileChannel.open(parent, StandardOpenOption.READ)) {
        syncDirectory(parent, channel);
      } catch (AccessDeniedException _) {
        // A home directory, for example, may let this user only pass through.
      }
    }
  }

  static void syncDirectory(Path directory) throws IOException {
    try (FileChannel channel = openDirectory(directory)) {
      syncDirectory(directory, channel);
    }
  }

  private static void syncDirectory(Path directory, FileChannel channel) throws IOException {
    try {
      channel.force(true);
    } catch (IOException e) {
      throw failed("sync directory", directory, e);
    }
  }

  private static FileChannel openDirectory(Path directory) throws IOException {
    try {
      return FileChannel.open(directory, StandardOpenOption.READ);
    } catch (IOException e) {
      throw failed("open directory", directory, e);
    }
  }

  static FileChannel openChannel(Path path, boolean create) throws IOException {
    Set<OpenOption> options = new HashSet<>();
    options.add(StandardOpenOption.READ);
    options.add(StandardOpenOption.WRITE);
    // Don't follow a symbolic link: the next rewrite would replace the link itself, and the data
    // would move from the disk that the link leads to.
    options.add(LinkOption.NOFOLLOW_LINKS);
    if (create) {
      options.add(StandardOpenOption.CREATE);
    }
    try {
      return FileChannel.open(path, options, permissions(path, "rw-------"));
    } catch (IOException e) {
      throw lacking(create ? "create file" : "open file", path, e);
    }
  }

  private static FileAttribute<?>[] permissions(Path path, String permissions) {
    boolean posix = path.getFileSystem().supportedFileAttributeViews().contains("posix");
    return posix
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
        }
        : new FileAttribute<?>[0];
  }

  /**
   * Returns a ResourceExhaustedException if the system lacks space, descriptors or memory, so that
   * the call can be tried again, and otherwise a plain IOException.
   */
  static IOException lacking(String action, Path path, IOException cause) {
    IOException failure = failed(action, path, cause);
    String words = String.valueOf(failure.getMessage());
    return Lack.toldBy(words)
        .map(lack -> (IOException) new ResourceExhaustedException(lack, words, cause))
        .orElse(failure);
  }

  /**
   * Returns an exception whose message names the operation, the path and the reason. The messages
   * of Java's own exceptions are often just the path.
   */
  static IOException failed(String action, Path path, IOException cause) {
    String reason =
        cause instanceof FileAlreadyExistsException
            ? "It exists, but has the wrong file type"
            : FileErrors.reason(cause);
    return new IOException("could not " + action + " \"" + path + "\": " + reason, cause);
  }
}
