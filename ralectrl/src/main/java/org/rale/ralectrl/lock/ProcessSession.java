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
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.rale.client.os.Subprocess;
import org.rale.proc.ProcessStatus;

/**
 * The command and all processes that it starts.
 *
 * <p>They have a session, and so a process group, of their own. A process that starts another
 * session, as daemons do, is left alone. One that only starts another group, as timeout does, may
 * outlive a command that ends by itself, but not one that was sent a signal. The command has no
 * controlling terminal: it can read from and write to a terminal, but has no job control.
 */
final class ProcessSession {
  private static final Path PROC = Path.of("/proc");
  private static final String FORKS = "\nprocesses ";
  private static final long PAUSE_NANOS = 5_000_000;

  /** A process that KILL has not ended after this time is stuck in the kernel. */
  private static final long KILL_TIMEOUT_NANOS = 5_000_000_000L;

  /** How often to read /proc before asking the kernel. */
  private static final int MAX_SEARCHES = 3;

  private final CommandStarter starter;
  private final Guardian guardian;

  /** Whether the command was sent a signal. From then on, all groups of the session count. */
  private boolean signalled;

  /** The process groups that the last successful search has found. */
  private Set<Long> lastGroups = Set.of();

  /** Whether the command's own group was found empty. No process can join such a group. */
  private boolean groupGone;

  /** Whether any process of the command may exist. */
  private boolean mayExist;

  /** The command's first process; null if it was not started, or if the start failed halfway. */
  private @Nullable Process first;

  private ProcessSession(CommandStarter starter, Guardian guardian) {
    this.starter = starter;
    this.guardian = guardian;
  }

  /** Starts the guardian, which takes time, but not the command yet. */
  static ProcessSession withGuardian(CommandStarter starter) throws IOException {
    return new ProcessSession(starter, Guardian.start());
  }

  /**
   * Starts the command. The caller must call {@link #end} or {@link #release} afterwards, even if
   * this fails.
   *
   * @param variables added to the caller's environment
   * @param ended called by another thread when the first process has ended
   * @throws IOException if the command was not started, or the guardian is gone
   */
  void start(Map<String, String> variables, Runnable ended) throws IOException {
    // If Java runs out of memory during the start, the process may exist without a Process object.
    mayExist = true;
    Process process;
    try {
      process = starter.start(variables);
    } catch (IOException e) {
      mayExist = false;
      throw e;
    }
    first = process;
    guardian.watch(process.pid());
    awaitOwnGroup(process);
    var _ = process.onExit().thenRun(ended);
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
   * Returns whether no process that counts is left.
   *
   * <ol>
   *   <li>It searches /proc for such processes. This takes time: a process can start another one
   *       where the search has already passed, and end before the search reaches it. So an empty
   *       result counts only if no process was started meanwhile on the whole machine.
   *   <li>Otherwise, and if there is no /proc, it asks the kernel. That answer is about a single
   *       moment, but includes zombies.
   * </ol>
   */
  boolean isGone() throws IOException {
    Process process = first;
    if (process == null || process.isAlive()) {
      return !mayExist;
    }
    if (signalled) {
      return findsNone(process);
    }
    groupGone = groupGone || findsNone(process);
    return groupGone;
  }

  private boolean findsNone(Process process) throws IOException {
    for (int search = 0; search < MAX_SEARCHES; search++) {
      long forks = forks();
      Map<Long, Long> members = members();
      if (!members.isEmpty()) {
        lastGroups = Set.copyOf(members.values());
        return false;
      }
      if (forks > 0 && forks == forks()) {
        return true;
      }
    }
    return !isKnownToKernel(process.pid())
        && lastGroups.stream().noneMatch(group -> group != process.pid() && isKnownToKernel(group));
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
    } catch (IOException _) {
      // The shell can't be started, so there may still be a process. The caller will ask again.
      return true;
    }
  }

  /** Returns how many processes this machine has started since it booted; 0 if unknown. */
  private static long forks() throws IOException {
    try {
      String text = Files.readString(PROC.resolve("stat"), StandardCharsets.ISO_8859_1);
      int at = text.indexOf(FORKS);
      return at < 0
          ? 0
          : Long.parseLong(text.substring(at + FORKS.length(), text.indexOf('\n', at + 1)).strip());
    } catch (NoSuchFileException _) {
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
   * Sends HUP to the command's process group, and any other signal to all groups of the session.
   *
   * @param name the signal without "SIG"
   */
  void forward(String name) throws IOException {
    if (first == null) {
      return;
    }
    signalled = true;
    Set<Long> groups = new HashSet<>(Set.of(first.pid()));
    if (!name.equals("HUP")) {
      // The search comes first, or it would find what the command starts in order to clean up.
      groups.addAll(members().values());
    }
    send(name, groups);
  }

  private void send(String name, Set<Long> groups) throws IOException {
    try {
      for (long group : groups) {
        guardian.send(name, group);
      }
    } catch (IOException _) {
      // The guardian was killed. Java itself can only send TERM.
      Map<Long, Long> members = members();
      members.values().retainAll(groups);
      for (long pid : members.keySet()) {
        ProcessHandle.of(pid).ifPresent(ProcessHandle::destroy);
      }
    }
  }

  /**
   * Sends KILL to all processes of the session, and waits until none is left. Returns false if
   * there still is one after five seconds.
   */
  boolean kill() throws IOException {
    long start = System.nanoTime();
    signalled = true;
    if (first != null) {
      killGroup(first.pid());
      first.destroyForcibly();
    }
    while (!isGone()) {
      if (System.nanoTime() - start > KILL_TIMEOUT_NANOS) {
        return false;
      }
      Map<Long, Long> members = members();
      // Unlike a signal to each process, one to the group can't miss a new child.
      Set.copyOf(members.values()).forEach(this::killGroup);
      for (long pid : members.keySet()) {
        ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
    return true;
  }

  private void killGroup(long group) {
    try {
      guardian.send("KILL", group);
    } catch (IOException _) {
      // The guardian was killed. The caller also kills the processes one by one.
    }
  }

  /**
   * Returns the process group of each process that counts, by its pid. Zombies are left out.
   * Without /proc there are none.
   */
  private Map<Long, Long> members() throws IOException {
    Map<Long, Long> members = new HashMap<>();
    if (first == null) {
      return members;
    }
    long leader = first.pid();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(PROC)) {
      for (Path entry : entries) {
        // A glob would take as long as the rest of the search.
        String name = entry.getFileName().toString();
        if (!Character.isDigit(name.charAt(0))) {
          continue;
        }
        long pid = Long.parseLong(name);
        ProcessStatus status = ProcessStatus.read(pid);
        if (status.alive() && (signalled ? status.session() : status.group()) == leader) {
          members.put(pid, status.group());
        }
      }
    } catch (NoSuchFileException | NotDirectoryException _) {
      return members;
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
    return members;
  }

  /** Lets the processes that the command has left go on, also after this program has ended. */
  void release() {
    guardian.close();
  }

  /**
   * Kills the session unless the command is gone, and returns whether it is. If that is unknown,
   * the guardian stays, and kills the session again when this program exits.
   */
  boolean end() {
    boolean gone = !mayExist;
    try {
      gone = gone || isGone();
    } catch (IOException _) {
      // The method kill checks this again.
    }
    try {
      gone = gone || kill();
    } catch (IOException _) {
      // Some of the command's processes may be left.
    }
    if (gone) {
      guardian.close();
    }
    return gone;
  }
}
