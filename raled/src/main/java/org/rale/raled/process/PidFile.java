package org.rale.raled.process;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.StreamSupport;
import org.rale.owner.FileErrors;
import org.rale.proc.ProcessStatus;
import org.rale.raled.io.Hint;

/**
 * The daemon's PID file.
 *
 * <p>It is often in /tmp, where any user may have created a file of the same name. So symbolic
 * links are never followed, and only the file of a dead raled is replaced or removed.
 *
 * <p>The file is only a convenience for scripts. The lock in the data directory prevents two
 * daemons from using the same {@code cluster.db}.
 */
public final class PidFile {
  /** How long a killed process may take to release its ports and locks. */
  private static final int EXIT_TIMEOUT_SECONDS = 10;

  private static final int MAX_BYTES = 64;
  private static final Pattern PID = Pattern.compile("[1-9][0-9]{0,9}\\s*");

  /** {@code --pid-file} in any spelling, among arguments that are separated by zero bytes. */
  private static final Pattern OPTION = Pattern.compile("\0(?:--pid-file|-[dfv]*p)[=\0]?([^\0]+)");

  /** After a full disk or a power loss, the file may be empty or contain only zero bytes. */
  private static final Pattern UNWRITTEN = Pattern.compile("\\x00*");

  /**
   * CREATE_NEW (O_EXCL) fails for any existing file and for any symbolic link, even a dangling one.
   */
  private static final Set<OpenOption> CREATE =
      Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);

  private final Path path;
  private final long pid;
  private final Optional<Object> fileKey;

  private PidFile(Path path, long pid, Optional<Object> fileKey) {
    this.path = path;
    this.pid = pid;
    this.fileKey = fileKey;
  }

  public static Path defaultPath(int ralePort) {
    return Path.of("/tmp/raled_" + ralePort + ".pid");
  }

  /** Says why the file could not be created, and what to do. */
  public static String explain(Path path, IOException failure) {
    String remedy = "choose another with --pid-file";
    String problem;
    try {
      String owner = Files.getOwner(path, NOFOLLOW_LINKS).getName();
      problem = "belongs to user %s and can't be replaced".formatted(owner);
      remedy = "remove it as that user if its node has ended, or " + remedy;
    } catch (IOException _) {
      problem = "can't be created";
    }
    return "PID file %s %s (%s): %s".formatted(path, problem, FileErrors.reason(failure), remedy);
  }

  /** Creates the file, and replaces one that a dead raled left behind, whole or half-written. */
  public static PidFile create(Path path, long pid) throws IOException, StartException {
    try {
      return write(path, pid);
    } catch (FileAlreadyExistsException _) {
      check(path, pid);
      Files.deleteIfExists(path);
    }
    try {
      return write(path, pid);
    } catch (FileAlreadyExistsException _) {
      throw new StartException(
          ExitCode.FAILED, "PID file " + path + " was just created by another process");
    }
  }

  /**
   * Throws if there is a file that must not be replaced.
   *
   * @param ownPid this process. In a container, each start may have the same process id, so a file
   *     with this one does not mean that another process is running.
   */
  public static void check(Path path, long ownPid) throws IOException, StartException {
    String content;
    try {
      BasicFileAttributes found =
          Files.readAttributes(path, BasicFileAttributes.class, NOFOLLOW_LINKS);
      if (!found.isRegularFile()) {
        String kind =
            found.isSymbolicLink()
                ? "a symbolic link, which is not followed"
                : "not a regular file";
        throw unusable(path, "is " + kind);
      }
      content = read(path);
    } catch (NoSuchFileException _) {
      return;
    }
    if (UNWRITTEN.matcher(content).matches()) {
      return;
    }
    Optional<Long> other = pid(content);
    if (other.isEmpty()) {
      throw unusable(path, "does not contain a process id, so it is not raled's");
    }
    if (other.get() != ownPid && isOwner(other.get(), path)) {
      throw new StartException(
          ExitCode.FAILED,
          "raled is already running with process id %s, according to PID file %s"
              .formatted(other.get(), path));
    }
  }

  private static StartException unusable(Path path, String problem) {
    return new StartException(
        ExitCode.FAILED,
        "PID file %s %s".formatted(path, problem),
        Hint.phrase("remove it, or choose another with --pid-file"));
  }

  /** Removes the file if it is still the one that this process created. */
  public void remove() throws IOException {
    try {
      boolean isOurs = key(path).equals(fileKey) && pid(read(path)).equals(Optional.of(pid));
      if (isOurs) {
        Files.delete(path);
      }
    } catch (NoSuchFileException _) {
      // Another process has already removed it.
    }
  }

  private static PidFile write(Path path, long pid) throws IOException {
    var mode = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-r--r--"));
    try (SeekableByteChannel channel = Files.newByteChannel(path, CREATE, mode)) {
      try {
        Channels.newOutputStream(channel).write((pid + "\n").getBytes(StandardCharsets.US_ASCII));
      } catch (IOException e) {
        Files.delete(path);
        throw e;
      }
    }
    return new PidFile(path, pid, key(path));
  }

  private static Optional<Object> key(Path path) throws IOException {
    return Optional.ofNullable(
        Files.readAttributes(path, BasicFileAttributes.class, NOFOLLOW_LINKS).fileKey());
  }

  private static String read(Path path) throws IOException {
    try (InputStream in = Files.newInputStream(path, NOFOLLOW_LINKS)) {
      return new String(in.readNBytes(MAX_BYTES), StandardCharsets.ISO_8859_1);
    }
  }

  private static Optional<Long> pid(String text) {
    return PID.matcher(text).matches()
        ? Optional.of(Long.parseLong(text.strip()))
        : Optional.empty();
  }

  /**
   * Whether the process is a running raled that may have written this file. After a boot, the ID
   * may be anyone's: a thread's, another node's, or that of a program that has raled among its
   * arguments. A process whose command line can't be read counts as the owner.
   */
  private static boolean isOwner(long pid, Path path) throws IOException {
    Optional<ProcessHandle> process = ProcessHandle.of(pid).filter(ProcessHandle::isAlive);
    if (process.isEmpty() || isEnding(process.get())) {
      return false;
    }
    Path entry = Path.of("/proc", Long.toString(pid));
    try {
      List<String> words =
          List.of(
              new String(Files.readAllBytes(entry.resolve("cmdline")), StandardCharsets.UTF_8)
                  .split("\0"));
      return words.stream()
              .anyMatch(word -> word.equals("org.rale.raled.Main") || word.endsWith("raled.jar"))
          // Linux shows each thread in /proc as if it were its process.
          && Files.readAllLines(entry.resolve("status"), StandardCharsets.ISO_8859_1)
              .contains("Tgid:\t" + pid)
          // A wrapper, such as a container's init, has this raled's arguments.
          && !process.equals(ProcessHandle.current().parent())
          && !hasOtherFile(pid, words, path);
    } catch (NoSuchFileException _) {
      return false;
    } catch (AccessDeniedException _) {
      return true;
    }
  }

  /** Whether the raled with this command line has written its ID to another file than this one. */
  private static boolean hasOtherFile(long pid, List<String> words, Path path) {
    Matcher option = OPTION.matcher(String.join("\0", words));
    if (option.find()) {
      return isOtherFile(Path.of("/proc/" + pid + "/cwd").resolve(option.group(1)), pid, path);
    }
    try (DirectoryStream<Path> defaults =
        Files.newDirectoryStream(Path.of("/tmp"), "raled_*.pid")) {
      return StreamSupport.stream(defaults.spliterator(), false)
          .anyMatch(file -> isOtherFile(file, pid, path));
    } catch (IOException | DirectoryIteratorException _) {
      return false;
    }
  }

  private static boolean isOtherFile(Path file, long pid, Path path) {
    try {
      return Files.isRegularFile(file, NOFOLLOW_LINKS)
          && !Files.isSameFile(file, path)
          && pid(read(file)).equals(Optional.of(pid));
    } catch (IOException _) {
      return false;
    }
  }

  /**
   * Whether the process was killed and is about to disappear. A large process takes a moment: its
   * command line is gone first, its ports and locks a little later, and this method waits for that.
   * A zombie may stay for a long time if its parent does not collect it, but it no longer holds
   * anything.
   */
  private static boolean isEnding(ProcessHandle process) {
    try {
      Path entry = Path.of("/proc", Long.toString(process.pid()));
      if (Files.readAllBytes(entry.resolve("cmdline")).length > 0) {
        return false;
      }
      if (ProcessStatus.read(process.pid()).alive()) {
        process.onExit().get(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      }
      return true;
    } catch (NoSuchFileException | TimeoutException | ExecutionException _) {
      return true;
    } catch (IOException _) {
      return false;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return true;
    }
  }
}
