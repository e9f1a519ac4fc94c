package org.rale.pg.server.fencing;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Text;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Signal;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.session.SqlSession;
import org.rale.proc.ProcessStatus;

/** One run of the postmaster below a guard, as /proc and postmaster.pid show it. */
public final class Postmaster {
  private static final int STATUS_LINE = 7;
  private static final Pattern STARTUP = Pattern.compile("startup( (recovering|waiting)\\b.*)?");
  private static final Pattern CHECKPOINTER = Pattern.compile("checkpointer( performing .*)?");
  private static final Pattern ARCHIVER =
      Pattern.compile("archiver( (archiving|last was|failed on) \\S+)?");
  private static final Pattern WAITING_COMMIT =
      Pattern.compile(" waiting for ([0-9A-F]{1,7})/([0-9A-F]{1,8})$");
  private static final Pattern SEGMENT = Pattern.compile("recovering ([0-9A-F]{24})");

  private final Host host;
  private final long guard;
  private final Map<String, Long> counters = new HashMap<>();
  private long pid;
  private String status = "";
  private boolean stopWanted;
  private boolean stopSent;
  private boolean reloadWanted;
  private long startup;
  private long checkpointer;
  private volatile long archiver;
  private String furthestSegment = "";
  private long recovered;
  private long activity;
  private int crashes;
  private long receiver;
  private long receiverPort;

  public Postmaster(Host host, long guard) {
    this.host = host;
    this.guard = guard;
  }

  /** Reads postmaster.pid, and sends the signals that are due. */
  public void refresh() {
    String[] lines = Disk.read(host.data().file("postmaster.pid")).split("\n");
    long recorded = Text.number(lines[0]);
    // The postmaster writes the file after it has installed its signal handlers.
    if (pid == 0 && Processes.status(recorded).parent() == guard) {
      pid = recorded;
    }
    if (pid == 0) {
      return;
    }
    if (recorded == pid && lines.length > STATUS_LINE) {
      status = lines[STATUS_LINE].strip();
    }
    if (reloadWanted) {
      reloadWanted = !signal(Signal.HUP);
    }
    if (stopWanted && !stopSent) {
      stopSent = signal(Signal.INT);
    }
  }

  /** Makes PostgreSQL read its configuration, as soon as it can receive signals. */
  public void reload() {
    reloadWanted = true;
    refresh();
  }

  /** Begins a fast shutdown, as soon as PostgreSQL can receive signals. */
  public void stop() {
    stopWanted = true;
    refresh();
  }

  /** Begins a smart shutdown, and returns whether the postmaster has done so within this time. */
  public boolean refuseSessions(long limitMs) {
    return signal(Signal.TERM)
        && Processes.await(
            limitMs,
            2,
            () -> {
              refresh();
              return status.equals("stopping");
            });
  }

  /** Begins an immediate shutdown. Returns false if no signal was sent. */
  public boolean quit() {
    return signal(Signal.QUIT);
  }

  public boolean hasExited() {
    return !Processes.status(pid).alive();
  }

  /** These children have no shared memory, so pg_stat_activity omits them. */
  public boolean isLoggerOrCollector(long child) {
    return title(child).strip().matches("(sys)?logger|stats collector");
  }

  /** Requests a promotion as pg_ctl does, without SQL. Returns false if no signal was sent. */
  public boolean promote() throws IOException {
    Disk.overwrite(host.data().file("promote"), "");
    return Processes.status(pid).parent() == guard && signal(Signal.USR1);
  }

  /** Does what pg_terminate_backend does, if the process is a child of this postmaster. */
  public void terminate(long child) {
    if (child != 0 && Processes.status(child).parent() == pid) {
      ProcessHandle.of(child).ifPresent(ProcessHandle::destroy);
    }
  }

  /**
   * Keeps the archiver from beginning another file, even during a shutdown. If none follows within
   * a minute or two, PostgreSQL starts a new archiver.
   */
  public void stopArchiver() {
    terminate(archiver());
  }

  /** Makes the archiver exit after its current file, so that the postmaster starts another. */
  public void restartArchiver() {
    long current = archiver();
    if (current != 0) {
      Signal.USR2.send(current);
    }
  }

  /**
   * Makes the archiver look for work. A reload would wake every session too. Any thread may call
   * it.
   */
  public void wakeArchiver() {
    long current = archiver();
    if (current != 0) {
      Signal.USR1.send(current);
    }
  }

  /** Returns whether the archiver is in the middle of a file. */
  public boolean isArchiving() {
    return title(archiver()).startsWith("archiver archiving ");
  }

  private long archiver() {
    if (!isArchiver(archiver)) {
      archiver = Processes.children(pid).stream().filter(this::isArchiver).findAny().orElse(0L);
    }
    return archiver;
  }

  /** The title of a session begins with its user, who may be called "archiver" too. */
  private boolean isArchiver(long child) {
    return ARCHIVER.matcher(title(child)).matches();
  }

  /** See {@link Server.Unavailable#awaited}. */
  public long awaitedLsn() {
    return Processes.children(pid).stream()
        .map(child -> WAITING_COMMIT.matcher(title(child)))
        .filter(Matcher::find)
        .mapToLong(
            lsn -> (Long.parseLong(lsn.group(1), 16) << 32) + Long.parseLong(lsn.group(2), 16))
        .min()
        .orElse(0);
  }

  /** Returns whether a login to this database is waiting for the lock on a catalog. */
  public boolean hasLockedLogin(String database) {
    return lockedLogins().test(database);
  }

  /**
   * Answers {@link #hasLockedLogin} for any number of databases, from one look at the processes.
   */
  public Predicate<String> lockedLogins() {
    List<String> waiting =
        Processes.children(pid).stream()
            .map(this::title)
            .filter(title -> title.endsWith(" waiting"))
            .toList();
    return database -> {
      String starting = host.settings().superuser() + " " + database + " [local] startup waiting";
      return waiting.stream()
          .anyMatch(title -> title.endsWith(starting) || title.endsWith(" authentication waiting"));
    };
  }

  /**
   * Returns whether a lack of processor time explains a late answer: the postmaster or the agent's
   * backend is ready to run, or more backends are than there are processors.
   */
  public boolean isOverloaded() {
    char state = state();
    if (state != 'S') {
      return state == 'R';
    }
    String own = host.settings().superuser() + " " + SqlSession.DATABASE + " [local] ";
    List<Long> runnable = new ArrayList<>(Processes.children(pid));
    runnable.removeIf(child -> Processes.status(child).state() != 'R');
    // A new backend has no title yet.
    return runnable.size() > Runtime.getRuntime().availableProcessors()
        || runnable.stream()
            .map(this::title)
            .anyMatch(title -> title.isEmpty() || title.startsWith(own));
  }

  public boolean isStarting() {
    return status.isEmpty() || status.equals("starting");
  }

  public boolean isStopping() {
    return stopWanted || status.equals("stopping");
  }

  /** Returns the state of the process, as in {@link org.rale.proc.ProcessStatus}. */
  public char state() {
    return Processes.status(pid).state();
  }

  /** Returns the process ID of the startup process; 0 if it is not known. */
  public long startup() {
    return startup;
  }

  /** Returns the process IDs of all WAL senders. */
  public List<Long> walSenders() {
    return titled("walsender ");
  }

  /** Returns the process IDs of the children whose title begins with this text. */
  public List<Long> titled(String prefix) {
    List<Long> children = new ArrayList<>(Processes.children(pid));
    children.removeIf(child -> !title(child).startsWith(prefix));
    return children;
  }

  /** Returns whether a WAL receiver streams, which it may do before sessions are accepted. */
  public boolean receivesWal() {
    return Processes.children(pid).stream()
        .anyMatch(child -> title(child).startsWith("walreceiver streaming"));
  }

  /** Finds the startup process and the checkpointer. If either was replaced, that was a crash. */
  public void findChildren(boolean recovering) {
    if (Processes.status(checkpointer).alive()
        && (!recovering || Processes.status(startup).alive())) {
      return;
    }
    long newStartup = 0;
    long newCheckpointer = 0;
    for (long child : Processes.children(pid)) {
      String title = title(child);
      if (STARTUP.matcher(title).matches()) {
        newStartup = child;
      } else if (CHECKPOINTER.matcher(title).matches()) {
        newCheckpointer = child;
      }
    }
    boolean crashed = replaced(startup, newStartup) || replaced(checkpointer, newCheckpointer);
    if (crashed) {
      crashes++;
      furthestSegment = "";
    }
    startup = crashed || newStartup != 0 ? newStartup : startup;
    checkpointer = crashed || newCheckpointer != 0 ? newCheckpointer : checkpointer;
  }

  /** Looks for progress of the startup process. Retries cost it too little to count. */
  public void measureRecovery() {
    ProcessStatus process = Processes.status(startup);
    if (!process.alive()) {
      return;
    }
    Matcher segment = SEGMENT.matcher(title(startup));
    if (segment.find() && segment.group(1).compareTo(furthestSegment) > 0) {
      furthestSegment = segment.group(1);
      long size = host.data().file("pg_wal").resolve(furthestSegment).toFile().length();
      recovered = size == 0 ? recovered : WalDirectory.startOf(furthestSegment, size);
      activity++;
    }
    measure("tenths of CPU seconds", process.cpuTicks() / 10);
    measure("bytes read", Processes.io(startup, "read_bytes"));
    measure("megabytes written", Processes.io(startup, "wchar") >> 20);
    // Syncing the data directory, which precedes replay, shows only as waits for the disk that end.
    if (process.state() == 'D' || (process.state() == 'R' && furthestSegment.isEmpty())) {
      measure("context switches", Processes.contextSwitches(startup));
    }
  }

  /** Looks for progress of the checkpoint that ends a recovery or a shutdown. */
  public void measureCheckpoint() {
    measure("bytes written", Processes.io(checkpointer, "wchar"));
    if (Processes.status(checkpointer).state() == 'D') {
      activity++;
    }
  }

  /** Counts it as progress if the value differs from the last one of this name. */
  public void measure(String name, long value) {
    if (!Objects.equals(counters.put(name, value), value)) {
      activity++;
    }
  }

  /**
   * @param walReceiver its process ID; 0 if there is none
   */
  public Server.Vitals vitals(long guardSilentMs, @Nullable Address source, long walReceiver) {
    // A WAL receiver keeps its connection until it exits.
    if (walReceiver != receiver || receiverPort <= 0) {
      receiver = walReceiver;
      receiverPort = walReceiver == 0 ? 0 : Processes.localPort(walReceiver);
    }
    return new Server.Vitals(
        activity,
        recovered,
        Processes.io(checkpointer, "wchar"),
        crashes,
        guardSilentMs,
        source,
        receiverPort);
  }

  private boolean signal(Signal signal) {
    return Processes.status(pid).parent() != guard || !signal.send(pid).failed();
  }

  private String title(long child) {
    String prefix = "postgres: " + host.settings().node() + ": ";
    String title = Processes.commandLine(child);
    return title.startsWith(prefix) ? title.substring(prefix.length()) : "";
  }

  private static boolean replaced(long before, long now) {
    return before != 0 && now != 0 && before != now;
  }
}
