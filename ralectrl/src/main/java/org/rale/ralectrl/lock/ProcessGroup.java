package org.rale.ralectrl.lock;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.proc.ProcessStatus;
import org.rale.ralectrl.os.Subprocess;

/**
 * The command and all processes that it starts.
 *
 * <p>They have a session, and so a process group, of their own. A process that starts another
 * session, as daemons do, leaves the group. The command inherits the streams of this program, but
 * has no controlling terminal: it can read from and write to a terminal, but has no job control.
 */
final class ProcessGroup {
  private static final Path PROC = Path.of("/proc");
  private static final String FORKS = "processes ";
  private static final long PAUSE_NANOS = 5_000_000;

  /** A process that KILL has not ended after this time is stuck in the kernel. */
  private static final long KILL_TIMEOUT_NANOS = 5_000_000_000L;

  /** How often to read /proc before asking the kernel. */
  private static final int MAX_SEARCHES = 3;

  private final Guardian guardian;

  /** Whether any process of the command may exist. */
  private boolean mayExist;

  /** The command's first process; null if it was not started, or if the start failed halfway. */
  private @Nullable Process first;

  private ProcessGroup(Guardian guardian) {
    this.guardian = guardian;
  }

  /** Starts the guardian, which takes time, but not the command yet. */
  static ProcessGroup withGuardian() throws IOException {
    return new ProcessGroup(Guardian.start());
  }

  /**
   * Starts the command with the streams of this program. The caller must call {@link #end}
   * afterwards, even if this fails.
   *
   * @param variables added to the environment of this program
   * @param ended called by another thread when the first process has ended
   * @throws IOException if the command was not started, or the guardian is gone
   */
  void start(List<String> command, Map<String, String> variables, Runnable ended)
      throws IOException {
    // The new process does not lead a process group yet, so setsid does not fork: the pid of this
    // process is that of the command, and the id of its group.
    List<String> words = new ArrayList<>(List.of("setsid", "--"));
    words.addAll(command);
    ProcessBuilder builder = new ProcessBuilder(words).inheritIO();
    builder.environment().putAll(variables);
    // If Java runs out of memory during the start, the process may exist without a Process object.
    mayExist = true;
    Process process;
    try {
      process = builder.start();
    } catch (IOException e) {
      mayExist = false;
      throw e;
    }
    first = process;
    guardian.watch(process.pid());
    awaitOwnGroup(process);
    var unused = process.onExit().thenRun(ended);
  }

  /**
   * Waits until the process has moved to its own group. Before that, signals to the group reach no
   * process.
   */
  private static void awaitOwnGroup(Process process) throws IOException {
    while (process.isAlive()) {
      ProcessStatus status = ProcessStatus.read(process.pid());
      if (!status.alive() || status.group() == process.pid()) {
        return;
      }
      LockSupport.parkNanos(PAUSE_NANOS / 5);
    }
  }

  /** Returns whether the command's first process has ended. */
  boolean hasEnded() {
    return first == null ? !mayExist : !first.isAlive();
  }

  /**
   * Returns whether no process of the group is left.
   *
   * <ol>
   *   <li>It searches /proc for processes of the group. This takes time: a process can start
   *       another one where the search has already passed, and end before the search reaches it. So
   *       an empty result counts only if no process was started meanwhile on the whole machine.
   *   <li>Otherwise, and if there is no /proc, it asks the kernel. That answer is about a single
   *       moment, but includes zombies.
   * </ol>
   */
  boolean isGone() throws IOException {
    Process process = first;
    if (process == null || process.isAlive()) {
      return !mayExist;
    }
    for (int search = 0; search < MAX_SEARCHES; search++) {
      long forks = forks();
      if (!members().isEmpty()) {
        return false;
      }
      if (forks > 0 && forks == forks()) {
        return true;
      }
    }
    return !isKnownToKernel(process.pid());
  }

  /**
   * Returns whether the kernel knows a process of the group to which this program may send signals.
   */
  private static boolean isKnownToKernel(long group) {
    try {
      ProcessBuilder kill =
          new ProcessBuilder("sh", "-c", "kill -s 0 -- \"-$0\"", Long.toString(group));
      Subprocess.Result result =
          Subprocess.run(kill, "", StandardCharsets.UTF_8, Duration.ofMillis(100));
      return result.succeeded() || result.timedOut();
    } catch (IOException e) {
      // The shell can't be started, so there may still be a process. The caller will ask again.
      return true;
    }
  }

  /** Returns how many processes this machine has started since it booted; 0 if unknown. */
  private static long forks() throws IOException {
    try (Stream<String> lines = Files.lines(PROC.resolve("stat"), StandardCharsets.ISO_8859_1)) {
      return lines
          .filter(line -> line.startsWith(FORKS))
          .mapToLong(line -> Long.parseLong(line.substring(FORKS.length()).strip()))
          .findFirst()
          .orElse(0);
    } catch (NoSuchFileException e) {
      return 0;
    }
  }

  /**
   * Returns the exit code of the first process, which must have ended. If a signal ended it, that
   * is 128 plus the number of the signal.
   */
  int exitCode() {
    if (first == null) {
      throw new IllegalStateException("the command was not started");
    }
    return first.exitValue();
  }

  /**
   * Sends a signal to all processes of the group.
   *
   * @param name the signal without "SIG"
   */
  void send(String name) throws IOException {
    try {
      guardian.send(name);
    } catch (IOException e) {
      // The guardian was killed. Java itself can only send TERM.
      for (long pid : members()) {
        ProcessHandle.of(pid).ifPresent(ProcessHandle::destroy);
      }
    }
  }

  /**
   * Sends KILL to all processes of the group, and waits until none is left. Returns false if there
   * still is one after five seconds.
   */
  boolean kill() throws IOException {
    long start = System.nanoTime();
    try {
      guardian.send("KILL");
    } catch (IOException e) {
      // The guardian was killed. The loop below kills the processes one by one.
      if (first != null) {
        first.destroyForcibly();
      }
    }
    while (!isGone()) {
      if (System.nanoTime() - start > KILL_TIMEOUT_NANOS) {
        return false;
      }
      for (long pid : members()) {
        ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
    return true;
  }

  /** Returns the pids of the group's processes, without zombies. Without /proc there are none. */
  private List<Long> members() throws IOException {
    List<Long> members = new ArrayList<>();
    if (first == null) {
      return members;
    }
    long group = first.pid();
    try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROC, "[0-9]*")) {
      for (Path process : processes) {
        long pid = Long.parseLong(process.getFileName().toString());
        ProcessStatus status = ProcessStatus.read(pid);
        if (status.alive() && status.group() == group) {
          members.add(pid);
        }
      }
    } catch (NoSuchFileException | NotDirectoryException e) {
      return List.of();
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
    return members;
  }

  /**
   * Kills the group's remaining processes, and returns whether all are gone. If that is unknown,
   * the guardian stays, and kills the group again when this program exits.
   */
  boolean end() {
    boolean gone = !mayExist;
    try {
      gone = gone || isGone();
    } catch (IOException e) {
      // The method kill checks this again.
    }
    try {
      gone = gone || kill();
    } catch (IOException e) {
      // It is unknown whether anything is left.
    }
    if (gone) {
      guardian.close();
    }
    return gone;
  }
}
