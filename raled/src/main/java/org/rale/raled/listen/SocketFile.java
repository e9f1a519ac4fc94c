package org.rale.raled.listen;

import java.io.IOException;
import java.net.ConnectException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;
import org.rale.owner.FileErrors;
import org.rale.raled.io.Hint;
import org.rale.raled.io.PortException;

/**
 * Creates the file of the control socket so that only its owner, and if wanted its group, can ever
 * connect, and removes it only if it still belongs to this process.
 *
 * <p>bind(2) creates the file with the permissions that the umask leaves, and Java can't set the
 * umask. So the socket is created in three steps:
 *
 * <ol>
 *   <li>It is bound in a new directory of mode 0700 beside the final path.
 *   <li>It gets mode 0600 or 0660.
 *   <li>It is renamed to the final path. Clients find a socket by its file, wherever that was moved
 *       (unix(7)).
 * </ol>
 *
 * <p>An existing file is removed only if it is a socket that refuses connections, since its process
 * has ended. Two processes that start with the same path in the same millisecond could still take
 * it from each other. The lock on the data directory and the ports, which are taken earlier,
 * prevent that.
 */
final class SocketFile {
  /** The field {@code sun_path} has 108 bytes, including the final zero byte (unix(7)). */
  static final int MAX_PATH_BYTES = 107;

  private static final int TYPE_MASK = 0170000;
  private static final int TYPE_SOCKET = 0140000;
  private static final int NAME_ATTEMPTS = 16;

  private final Path path;
  private final String permissions;
  private @Nullable Path privateDirectory;
  private @Nullable Object fileKey;

  /**
   * @param forGroup whether the group of this process may connect, too
   */
  SocketFile(Path path, boolean forGroup) {
    this.path = path.toAbsolutePath().normalize();
    this.permissions = forGroup ? "rw-rw----" : "rw-------";
  }

  Path path() {
    return path;
  }

  /** Returns the path to bind: in a private directory beside the final path. */
  Path prepare() throws PortException {
    checkLength(path);
    removeStale();
    try {
      Path directory = makePrivateDirectory();
      privateDirectory = directory;
      Path socket = directory.resolve("s");
      checkLength(socket);
      return socket;
    } catch (IOException e) {
      throw failed("could not create a directory beside it", e);
    }
  }

  /** Moves the socket from the private directory to its final path. */
  void publish(Path socket) throws PortException {
    try {
      Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString(permissions));
      fileKey = attributes(socket).fileKey();
      Files.move(socket, path);
    } catch (FileAlreadyExistsException e) {
      throw failed("another process has just created it", e);
    } catch (IOException e) {
      throw failed("could not move it to its path", e);
    } finally {
      removePrivateDirectory(socket);
    }
  }

  /** Removes the private directory and the socket if it is still in there. */
  void removePrivateDirectory(Path socket) {
    Path directory = privateDirectory;
    privateDirectory = null;
    if (directory == null) {
      return;
    }
    try {
      Files.deleteIfExists(socket);
      Files.deleteIfExists(directory);
    } catch (IOException _) {
      // The empty private directory stays behind and does no harm.
    }
  }

  /** Removes the socket, unless another process has replaced it. */
  void remove() {
    try {
      if (fileKey != null && fileKey.equals(attributes(path).fileKey())) {
        Files.delete(path);
      }
    } catch (IOException _) {
      // The file is gone already, or can't be removed. The next start checks the path again.
    }
  }

  private void removeStale() throws PortException {
    BasicFileAttributes found;
    try {
      found = attributes(path);
    } catch (NoSuchFileException _) {
      return;
    } catch (IOException e) {
      throw failed("could not inspect it", e);
    }
    if (found.isSymbolicLink()) {
      throw pathOccupied("is a symbolic link, which is never followed");
    }
    if (!isSocket()) {
      throw pathOccupied("is not a socket");
    }
    refuseIfAlive();
    try {
      if (found.fileKey().equals(attributes(path).fileKey())) {
        Files.delete(path);
      }
    } catch (NoSuchFileException _) {
      // The socket's owner has removed it in the meantime.
    } catch (IOException e) {
      throw leftBehind("could not remove a stale socket", e);
    }
  }

  private boolean isSocket() throws PortException {
    try {
      Object mode = Files.getAttribute(path, "unix:mode", LinkOption.NOFOLLOW_LINKS);
      return mode instanceof Integer bits && (bits & TYPE_MASK) == TYPE_SOCKET;
    } catch (IOException e) {
      throw failed("could not inspect it", e);
    }
  }

  private void refuseIfAlive() throws PortException {
    try (SocketChannel probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      // A connect that would block means that the backlog is full, so a process has the socket
      // open.
      probe.configureBlocking(false);
      probe.connect(UnixDomainSocketAddress.of(path));
    } catch (ConnectException _) {
      return;
    } catch (IOException e) {
      throw leftBehind(
          "this user may not connect to the existing socket to see whether it is in use", e);
    }
    throw new PortException(
        "control socket " + path + " is in use by a running process",
        Hint.phrase("stop that process, or set communication_socket to another path"));
  }

  private Path makePrivateDirectory() throws IOException {
    SecureRandom random = new SecureRandom();
    Path parent = path.getParent();
    if (parent == null) {
      throw new IOException("the path is a root directory");
    }
    for (int i = 0; ; i++) {
      // The name is short, because the path to bind must also fit into sun_path.
      Path directory = parent.resolve(String.format(".r%05x", random.nextInt(1 << 20)));
      try {
        return Files.createDirectory(
            directory,
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      } catch (FileAlreadyExistsException e) {
        if (i == NAME_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private static BasicFileAttributes attributes(Path path) throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
  }

  private static void checkLength(Path path) throws PortException {
    int bytes = path.toString().getBytes(java.nio.charset.StandardCharsets.UTF_8).length;
    if (bytes > MAX_PATH_BYTES) {
      throw new PortException(
          "control socket path "
              + path
              + " has "
              + bytes
              + " bytes, and the system allows "
              + MAX_PATH_BYTES,
          Hint.phrase("set communication_socket to a shorter one"));
    }
  }

  private PortException pathOccupied(String what) {
    return new PortException(
        "control socket " + path + " " + what,
        Hint.phrase("remove it, or set communication_socket to another path"));
  }

  private PortException leftBehind(String what, IOException cause) {
    return failed(what, cause, "if its node has ended, remove it as its owner");
  }

  private PortException failed(String what, IOException cause) {
    return failed(what, cause, "check its directory");
  }

  private PortException failed(String what, IOException cause, String remedy) {
    return new PortException(
        "control socket %s: %s (%s)".formatted(path, what, FileErrors.reason(cause)),
        Hint.phrase(remedy + ", or set communication_socket to another path"),
        cause);
  }
}
