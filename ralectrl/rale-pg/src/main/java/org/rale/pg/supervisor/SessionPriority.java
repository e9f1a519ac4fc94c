package org.rale.pg.supervisor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.AgentReport;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.host.Processes;
import org.rale.pg.server.fencing.Guard;

/**
 * Lowers the priority of busy sessions when there are so many that they could starve the agent and
 * the guard. Without a privilege that cannot be undone, so it is the last resort: idle sessions are
 * left alone, and so are all if the agent has a raised priority.
 *
 * <p>Only nine sessions a second can be slowed down unless {@code kernel.sched_autogroup_enabled}
 * is 0.
 */
final class SessionPriority implements Runnable {
  /** So many busy processes for each processor keep their priority. */
  private static final int HARMLESS = 16;

  /** The agent's own sessions are among the oldest of the superuser on the Unix socket. */
  private static final int SPARED_SESSIONS = 4;

  /** Linux lets unprivileged processes change one autogroup in 100 ms. */
  private static final long AUTOGROUP_MS = 110;

  private static final long INTERVAL_MS = 1000;

  /** A finer count would cost a write to the store whenever a session begins or ends. */
  private static final int CROWDING_STEP = 50;

  private static final Pattern ESSENTIAL =
      Pattern.compile(
          "(walsender|walreceiver|walwriter|startup|checkpointer|background writer|archiver|logger"
              + "|syslogger|io worker)( |$)");

  /** The reader itself is running, so 0 means that a sandbox does not count. */
  private static final Pattern RUNNABLE = Pattern.compile(" ([1-9]\\d{0,8})/");

  private final Host host;
  private final Guard guard;
  private final Map<Long, Integer> lowered = new HashMap<>();
  private final Set<Long> pendingGroups = new LinkedHashSet<>();
  private final boolean outranksSessions = outranksSessions();
  private boolean warned;
  private volatile int crowding;

  SessionPriority(Host host, Guard guard) {
    this.host = host;
    this.guard = guard;
  }

  /**
   * Returns the nice value, 0 to 19. Each step divides a process's weight by 1.25. The total weight
   * halves when the number doubles, because the guard then has twice as many to signal.
   */
  static int niceness(int processes, int processors) {
    double excess = Math.max(1, (double) processes / (HARMLESS * processors));
    return (int) Math.min(19, Math.ceil(2 * Math.log(excess) / Math.log(1.25)));
  }

  /**
   * Returns the nice value for these busy processes. Those that compete for a processor with one
   * that was lowered earlier get its value, or it would starve for the rest of its life.
   */
  static int niceness(Set<Long> busy, Map<Long, Integer> lowered, int processors) {
    int earlier = busy.stream().mapToInt(pid -> lowered.getOrDefault(pid, 0)).max().orElse(0);
    return Math.max(niceness(busy.size(), processors), busy.size() > processors ? earlier : 0);
  }

  /** Autogroups override the nice value, except within the control group of the systemd unit. */
  private static boolean outranksSessions() {
    return Processes.status(ProcessHandle.current().pid()).niceness() < 0
        && (System.getenv("INVOCATION_ID") != null
            || Disk.readNumber(Path.of("/proc/sys/kernel/sched_autogroup_enabled")) != 1);
  }

  /** Returns the latest value for {@link AgentReport#crowding}. Any thread may call it. */
  int crowding() {
    return crowding;
  }

  /** Runs until the thread is interrupted. */
  @Override
  public void run() {
    Interval interval = new Interval(INTERVAL_MS);
    while (!Thread.currentThread().isInterrupted()) {
      if (pendingGroups.isEmpty() || interval.due()) {
        lowerSessions();
      }
      lowerOneGroup();
      LockSupport.parkNanos(
          TimeUnit.MILLISECONDS.toNanos(pendingGroups.isEmpty() ? INTERVAL_MS : AUTOGROUP_MS));
    }
  }

  private void lowerSessions() {
    long postmaster = Disk.readNumber(host.state("postmaster"));
    boolean ours = guard.pid() != 0 && Processes.status(postmaster).parent() == guard.pid();
    List<Long> children = ours ? Processes.children(postmaster) : List.of();
    lowered.keySet().retainAll(new HashSet<>(children));
    pendingGroups.retainAll(lowered.keySet());
    int processors = Runtime.getRuntime().availableProcessors();
    crowding = children.size() / processors / CROWDING_STEP * CROWDING_STEP;
    if (outranksSessions
        || !host.settings().lowerSessionPriority()
        || (lowered.isEmpty()
            && niceness(Math.min(children.size(), runnable()), processors) == 0)) {
      return;
    }
    Set<Long> busy = new HashSet<>(children);
    busy.removeIf(child -> Processes.status(child).state() != 'R');
    int niceness = niceness(busy, lowered, processors);
    if (niceness == 0) {
      return;
    }
    List<Long> due =
        sessions(
            children, Processes::commandLine, host.settings().node(), host.settings().superuser());
    due.removeIf(pid -> !busy.contains(pid) || lowered.getOrDefault(pid, 0) >= niceness);
    if (!due.isEmpty() && renice(niceness, due)) {
      if (lowered.isEmpty()) {
        host.log()
            .warn(
                ("lowering the priority of sessions, because %d processes are busy: give the agent"
                        + " a higher priority instead, or turn lower_session_priority off")
                    .formatted(busy.size()));
      }
      due.forEach(pid -> lowered.put(pid, niceness));
      pendingGroups.addAll(due);
    }
  }

  /**
   * Returns how many tasks of the whole machine are busy, which spares a look at each idle session.
   */
  private static int runnable() {
    Matcher count = RUNNABLE.matcher(Disk.read(Path.of("/proc/loadavg")));
    return count.find() ? Integer.parseInt(count.group(1)) : Integer.MAX_VALUE;
  }

  /** Returns those of the postmaster's children, given oldest first, that may be slowed down. */
  static List<Long> sessions(
      List<Long> children, LongFunction<String> titles, String node, String superuser) {
    String prefix = "postgres: " + node + ": ";
    List<Long> due = new ArrayList<>();
    int spared = 0;
    for (long child : children) {
      String title = titles.apply(child);
      if (!title.startsWith(prefix)
          || ESSENTIAL.matcher(title.substring(prefix.length())).lookingAt()) {
        continue;
      }
      boolean local = title.startsWith(prefix + superuser + " ") && title.contains("[local]");
      if (!local || ++spared > SPARED_SESSIONS) {
        due.add(child);
      }
    }
    return due;
  }

  private boolean renice(int niceness, List<Long> pids) {
    List<String> command = new ArrayList<>(List.of("renice", Integer.toString(niceness), "-p"));
    pids.forEach(pid -> command.add(pid.toString()));
    try {
      Process renice =
          host.process(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      // The exit status of renice is 1 whenever a session has just ended.
      return Processes.await(30_000, 10, () -> !renice.isAlive());
    } catch (IOException | OutOfMemoryError e) {
      if (!warned) {
        host.log().warn("could not lower the priority of sessions with renice: " + e.getMessage());
      }
      warned = true;
      return false;
    }
  }

  /**
   * Each session calls setsid. Outside a control group with the CPU controller, that can give it a
   * scheduling group of its own, and then only the group's nice value counts.
   */
  private void lowerOneGroup() {
    Iterator<Long> pending = pendingGroups.iterator();
    if (pending.hasNext()) {
      long pid = pending.next();
      pending.remove();
      Path file = Path.of("/proc/" + pid + "/autogroup");
      try {
        Files.writeString(file, String.valueOf(lowered.get(pid)));
      } catch (IOException e) {
        if (Files.isWritable(file)) {
          pendingGroups.add(pid);
        }
      }
    }
  }
}
