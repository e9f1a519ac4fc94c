package org.rale.pg.host;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.Text;
import org.rale.proc.ProcessStatus;

/** Looks at processes through /proc, and kills them. */
public final class Processes {
  private static final boolean LISTS_CHILDREN = Files.exists(Path.of("/proc/thread-self/children"));

  /** A line of /proc/net/tcp in state 01, with its local port and its inode. */
  private static final Pattern ESTABLISHED =
      Pattern.compile(" *\\d+: \\w+:(\\p{XDigit}{4}) \\S+ 01(?: +\\S+){5} +(\\d+)");

  private Processes() {}

  /** A process whose status can't be read counts as absent. */
  public static ProcessStatus status(long pid) {
    try {
      return ProcessStatus.read(pid);
    } catch (IOException e) {
      return ProcessStatus.ABSENT;
    }
  }

  /**
   * Returns whether the ID is that of a process. One from a stale file may be a thread's, which has
   * the command line and the descriptors of its process.
   */
  public static boolean isProcess(long pid) {
    return pid > 0 && counter(read(pid, "status"), "Tgid") == pid;
  }

  /** Returns whether this user can see the working directory and descriptors of a process. */
  public static boolean isInspectable(long pid) {
    return Files.exists(Path.of("/proc/" + pid + "/cwd"));
  }

  /** Returns whether the process is known not to have this file open. */
  public static boolean lacks(long pid, Path file) {
    Path real = Disk.real(file);
    try {
      return isInspectable(pid)
          && Disk.list(Path.of("/proc/" + pid + "/fd")).stream()
              .map(Disk::real)
              .noneMatch(real::equals);
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns the arguments, separated by blanks. PostgreSQL's processes have their titles there. */
  public static String commandLine(long pid) {
    return read(pid, "cmdline").replace('\0', ' ').strip();
  }

  /** Returns a counter of /proc/PID/io, such as {@code read_bytes}, or {@link Text#UNKNOWN}. */
  public static long io(long pid, String counter) {
    return counter(read(pid, "io"), counter);
  }

  /** Returns how often the process has waited for something, or {@link Text#UNKNOWN}. */
  public static long contextSwitches(long pid) {
    return counter(read(pid, "status"), "voluntary_ctxt_switches");
  }

  /** Returns a number that stays the same only while the process is blocked or suspended. */
  public static long activity(long pid) {
    return status(pid).cpuTicks() + contextSwitches(pid);
  }

  private static long counter(String text, String name) {
    for (String line : text.split("\n")) {
      if (line.startsWith(name + ":")) {
        return Text.number(line.substring(name.length() + 1).strip());
      }
    }
    return Text.UNKNOWN;
  }

  /** Returns a file of /proc/PID; empty if it can't be read. */
  public static String read(long pid, String file) {
    return Disk.read(Path.of("/proc/" + pid + "/" + file));
  }

  /**
   * Returns the local port of a process's established TCP connection; 0 if it has none, and {@link
   * Text#UNKNOWN} if /proc does not tell. This reads the kernel's whole table of connections.
   */
  public static long localPort(long pid) {
    Path process = Path.of("/proc/" + pid);
    try {
      Set<String> open = new HashSet<>();
      for (Path descriptor : Disk.list(process.resolve("fd"))) {
        try {
          open.add(Files.readSymbolicLink(descriptor).toString());
        } catch (NoSuchFileException e) {
          // The process has just closed it.
        }
      }
      for (Path table : List.of(process.resolve("net/tcp"), process.resolve("net/tcp6"))) {
        try (BufferedReader lines = Files.newBufferedReader(table)) {
          for (String line; (line = lines.readLine()) != null; ) {
            Matcher socket = ESTABLISHED.matcher(line);
            if (socket.lookingAt() && open.contains("socket:[" + socket.group(2) + "]")) {
              return Long.parseLong(socket.group(1), 16);
            }
          }
        } catch (NoSuchFileException e) {
          // The process has ended, or the kernel has no IPv6.
        }
      }
      return 0;
    } catch (IOException e) {
      return Text.UNKNOWN;
    }
  }

  /** Returns the children of a process that has one thread. */
  public static List<Long> children(long pid) {
    List<Long> children = new ArrayList<>();
    if (LISTS_CHILDREN) {
      for (String word : read(pid, "task/" + pid + "/children").split(" ")) {
        if (Text.number(word) > 0) {
          children.add(Text.number(word));
        }
      }
    } else if (pid > 0) {
      ProcessHandle.of(pid).ifPresent(p -> p.children().forEach(c -> children.add(c.pid())));
    }
    return children;
  }

  /** Returns whether this is a process of PostgreSQL that works in the data directory. */
  public static boolean isPostgres(long pid, Path data) {
    String name = read(pid, "comm");
    // The units of RHEL start it by its old name.
    if (!name.equals("postgres\n") && !name.equals("postmaster\n")) {
      return false;
    }
    try {
      String cwd = Files.readSymbolicLink(Path.of("/proc/" + pid + "/cwd")).toString();
      String real = Disk.real(data).toString();
      return cwd.equals(real) || cwd.equals(real + " (deleted)");
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Kills all processes of a data directory, including those whose postmaster has died: by an
   * immediate shutdown, and by SIGKILL after half a second.
   *
   * @return false if some are left after three seconds
   */
  public static boolean killPostgres(Path data) {
    BooleanSupplier gone = () -> postgres(data).isEmpty();
    List<Long> pids = postgres(data);
    if (pids.isEmpty() || (Signal.QUIT.send(pids) && await(500, 20, gone))) {
      return true;
    }
    return await(2500, 20, () -> !killRemaining(data));
  }

  /** Sends SIGKILL to all processes of a data directory, and returns whether any are left. */
  public static boolean killRemaining(Path data) {
    // Stop them first, or the postmaster would replace its children.
    Signal.STOP.send(postgres(data));
    postgres(data).forEach(Processes::kill);
    return !postgres(data).isEmpty();
  }

  /** Sends SIGKILL. */
  public static void kill(long pid) {
    ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
  }

  /** Polls a condition, and returns whether it came to hold within the limit. */
  public static boolean await(long limitMs, long intervalMs, BooleanSupplier condition) {
    long start = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - start >= TimeUnit.MILLISECONDS.toNanos(limitMs)) {
        return false;
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(intervalMs));
    }
    return true;
  }

  private static List<Long> postgres(Path data) {
    String[] names = new File("/proc").list();
    if (names == null) {
      // An empty result would be taken as proof that nothing runs.
      throw new IllegalStateException("could not list /proc");
    }
    List<Long> pids = new ArrayList<>();
    for (String name : names) {
      long pid = Text.number(name);
      if (pid > 0 && isPostgres(pid, data)) {
        pids.add(pid);
      }
    }
    return pids;
  }
}
