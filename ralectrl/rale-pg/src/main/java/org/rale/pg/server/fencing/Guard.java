package org.rale.pg.server.fencing;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.NearMisses;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.Text;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;
import org.rale.pg.host.DrillOptions;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Runner;
import org.rale.pg.host.Signal;
import org.rale.pg.host.Uptime;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Confinement;
import org.rale.pg.rules.model.Inheritance;
import org.rale.proc.ProcessStatus;

/**
 * The agent's side of scripts/postgresql/guard, which documents the files that they share. It is
 * thread-safe, and {@link #setDeadline} never waits for another method.
 *
 * <p>Neither guard nor agent needs a new process or thread to fence (P-02). The guard first stops
 * calling the standbys, so that they can take over from processes that a hung disk keeps alive.
 *
 * <p>The systemd unit gives agent and guard a higher priority, and lets the guard freeze PostgreSQL
 * at once through a control group. Without the unit, the guard signals each process.
 *
 * <p>The guard checks the deadline ten times a second. It sends SIGQUIT, and SIGKILL half a second
 * later.
 */
public final class Guard {
  private static final long CONFIRM_MS = 1500;
  private static final long EXIT_MS = 2000;
  private static final int WIDTH = 19;
  private static final Pattern CALLING = Pattern.compile("/guard-(helper|caller) ");

  private final Host host;
  private final Path script;
  private final RoleHooks hooks;
  private final Runnable onExit;
  private final AtomicLong fences = new AtomicLong();
  private final RandomAccessFile wake;
  private final LeaseFiles leaseFiles;
  private final GrantorWatch grantors;
  private volatile long deadline = Action.Deadline.NONE;
  private volatile boolean deadlineWritten = true;
  private volatile boolean armed;
  private volatile Confinement confinement = Confinement.NONE;
  private volatile long pid;
  private long started;
  private long fencesAtStart;
  private long lastCheck;
  private boolean failed;
  private boolean killed;

  /**
   * Whether processes have outlived SIGKILL, as with a hung disk. They are not waited for again.
   */
  private boolean stuck;

  public Guard(Host host, Path script, RoleHooks hooks, Executor background, Runnable onExit)
      throws IOException, OperationException {
    this.host = host;
    this.script = script;
    this.hooks = hooks;
    this.onExit = onExit;
    this.leaseFiles = new LeaseFiles(host);
    this.grantors = new GrantorWatch(host, background);
    Path fifo = host.state("wake");
    if (!Files.exists(fifo) || Files.isRegularFile(fifo)) {
      Files.deleteIfExists(fifo);
      Runner.Output output = new Runner(host).run(30, "mkfifo", fifo.toString());
      if (!output.succeeded()) {
        throw new OperationException(
            "state_directory must be able to hold a FIFO: " + output.error());
      }
    }
    // Opened for reading too, so that neither opening nor writing waits for a guard.
    this.wake = new RandomAccessFile(fifo.toFile(), "rw");
    Signal.prepare();
  }

  /** Returns whether the process is a guard of this state directory, or its subshell. */
  public static boolean isGuard(Settings settings, long pid) {
    return Processes.commandLine(pid).contains("/guard " + settings.stateDirectory() + " ");
  }

  /** Returns whether a guard is running that was started with these settings. */
  public static boolean runsWith(Settings settings) {
    Path state = settings.stateDirectory();
    return isGuard(settings, Disk.readNumber(state.resolve("guard")))
        && Disk.read(state.resolve("settings")).equals(settings.fixed());
  }

  /**
   * Takes over the guard of the previous agent if it runs with the same settings. Otherwise kills
   * whatever is left, and returns null.
   */
  public synchronized @Nullable Inheritance adopt(boolean syncObeyed) throws IOException {
    Inheritance inheritance = inherit(syncObeyed);
    if (inheritance != null) {
      return inheritance;
    }
    CaretakerProcess.stop(host.settings());
    long previous = Disk.readNumber(host.state("guard"));
    if (isGuard(host.settings(), previous)) {
      Processes.kill(previous);
      Processes.killPostgres(host.data().path());
      host.data().leaveStandbySignal();
    }
    if (Processes.killPostgres(host.data().path()) && Text.number(report()[0]) > 0) {
      disarmWatchdog();
    }
    // The files get their disk blocks now, while there is room.
    write("deadline", pad("none"));
    write("armed", pad("none") + " " + pad("0"));
    write("lease", "0");
    leaseFiles.reset();
    if (!host.remote().own().state().isDrill()) {
      hooks.started();
    }
    return null;
  }

  /** Reads what a guard with the same settings has been told; null if there is no such guard. */
  public synchronized @Nullable Inheritance inherit(boolean syncObeyed) {
    long previous = Disk.readNumber(host.state("guard"));
    if (!runsWith(host.settings())) {
      return null;
    }
    deadline = Disk.readNumber(host.state("deadline"));
    armed = deadline != Action.Deadline.NONE;
    if (pid != previous) {
      confinement = DrillOptions.parse(Processes.commandLine(previous));
      host.setConfinement(confinement);
      watch(previous, 0);
    }
    long lease = Math.max(0, Disk.readNumber(host.state("lease")));
    return new Inheritance(lease, deadline, leaseFiles.isOn(), syncObeyed, confinement);
  }

  /** Returns the process ID of the guard; 0 if there is none. */
  public long pid() {
    return pid;
  }

  /** Returns the number of fences that have been requested. */
  public long fences() {
    return fences.get();
  }

  /**
   * Starts a guard with this command as its child.
   *
   * @param fencesSeen {@link #fences} when the start was requested; a later fence cancels it
   */
  public synchronized void start(List<String> postgres, Path log, long fencesSeen)
      throws IOException, OperationException {
    requireNoFenceSince(fencesSeen);
    Settings settings = host.settings();
    Disk.overwrite(host.state("settings"), settings.fixed());
    write("armed", pad("starting") + " " + pad(Long.toString(Uptime.now())));
    if (!deadlineWritten || !leaseFiles.isCurrent()) {
      throw unwritable();
    }
    leaseFiles.clearFrozen();
    List<String> command = new ArrayList<>(List.of("setsid", "bash", script.toString()));
    command.add(settings.stateDirectory().toString());
    command.add(settings.dataDirectory().toString());
    command.add(Long.toString(settings.policy().ttlMs()));
    command.add(log.toString());
    command.addAll(postgres);
    armed = deadline != Action.Deadline.NONE;
    failed = false;
    confinement = DrillOptions.parse(String.join(" ", postgres));
    ProcessBuilder builder = host.serverProcess(command);
    builder.environment().put("RALE_PG_HOOK_SHELL", String.join("\n", RoleHooks.shell()));
    builder.environment().put("RALE_PG_WATCHDOG", Objects.toString(settings.watchdog(), ""));
    builder
        .environment()
        .put("RALE_PG_MARGIN_MS", Long.toString(settings.policy().fenceMarginMs()));
    watch(builder.start().pid(), fencesSeen);
    write("guard", Long.toString(pid));
  }

  /** Writes the deadline. If that fails, the guard keeps the earlier one, which is safe. */
  public void setDeadline(long at) {
    boolean arming = deadline == Action.Deadline.NONE && at != Action.Deadline.NONE;
    deadline = at;
    armed |= at != Action.Deadline.NONE;
    try {
      write("deadline", pad(at == Action.Deadline.NONE ? "none" : Long.toString(at)));
      deadlineWritten = true;
      if (arming && pid != 0) {
        wake.write('\n');
      }
    } catch (IOException e) {
      deadlineWritten = Disk.readNumber(host.state("deadline")) == at;
      host.log().error("could not renew the guard's deadline: " + OperationException.of(e).text());
    }
  }

  /** Writes the short lease. Returns false if the guard is left with terms that are unsafe. */
  public boolean setShortLease(Action.ShortLease lease) {
    try {
      if (leaseFiles.write(lease) && pid != 0) {
        wake.write('\n');
      }
      return true;
    } catch (IOException e) {
      host.log()
          .error("could not write the guard's short lease: " + OperationException.of(e).text());
      return leaseFiles.isCurrent() || lease.equals(Action.ShortLease.NONE);
    }
  }

  public NearMisses freezes() {
    return leaseFiles.freezes();
  }

  public boolean isFrozen() {
    return pid != 0 && leaseFiles.isFrozen();
  }

  /** Returns a warning for each standby that the guard can't ask. Only the poll thread calls it. */
  public List<Problem> warnings() {
    return grantors.check(leaseFiles.grantors());
  }

  public GrantorWatch grantors() {
    return grantors;
  }

  /** Waits until the guard confirms that it enforces a deadline that has not passed. */
  public void awaitArmed(long fencesSeen) throws OperationException {
    BooleanSupplier confirmed = () -> Text.number(report()[0]) > Uptime.now();
    Processes.await(CONFIRM_MS, 1, () -> confirmed.getAsBoolean() || report()[0].equals("ended"));
    if (report()[1].equals("watchdog")) {
      throw new OperationException(
          "could not arm the watchdog %s".formatted(host.settings().watchdog()),
          "check that %s may open it, that no other program uses it, and that it accepts a timeout of half of ttl"
              .formatted(Host.user()));
    }
    if (!confirmed.getAsBoolean() || !leaseFiles.isCurrent()) {
      throw !deadlineWritten || !leaseFiles.isCurrent()
          ? unwritable()
          : new OperationException(
              "the guard has not confirmed the deadline", "check the load of this machine");
    }
    requireNoFenceSince(fencesSeen);
  }

  /** Returns for how many milliseconds the guard has not checked the deadline. */
  public synchronized long silentMs() {
    String[] report = report();
    long now = Uptime.now();
    lastCheck = report[0].equals("ended") ? now : Math.max(lastCheck, Text.number(report[1]));
    return Math.max(0, now - lastCheck);
  }

  /** Returns whether the guard or a process of its PostgreSQL is left. It kills orphans. */
  public synchronized boolean isRunning() {
    if (pid == 0) {
      return false;
    }
    if (isAlive() || !killPostgres()) {
      return true;
    }
    pid = 0;
    String[] report = report();
    if (report[0].equals("ended")) {
      failed = report[1].equals("1");
      return false;
    }
    host.log().error("the guard was killed, and PostgreSQL with it");
    try {
      host.data().leaveStandbySignal();
    } catch (IOException e) {
      host.log().error(OperationException.of(e).text());
    }
    if (armed) {
      disarmWatchdog();
      if (!confinement.drill()) {
        hooks.demoted();
      }
    }
    return false;
  }

  /** Returns whether the last postmaster has exited by itself with an error. */
  public synchronized boolean postmasterFailed() {
    return failed;
  }

  /** Cancels all starts and promotions requested so far, and returns the fence's number. */
  public long requestFence() {
    return fences.incrementAndGet();
  }

  /** Kills the guard and PostgreSQL, unless they were started after this fence was requested. */
  public synchronized void fence(long number) {
    if (pid == 0 || fencesAtStart >= number) {
      return;
    }
    if (isAlive() && !stuck) {
      ProcessHandle.of(pid).ifPresent(ProcessHandle::destroy);
      killCallers();
      try {
        wake.write('\n');
      } catch (IOException e) {
        // The guard notices the signal at its next check.
      }
    }
    if (!killPostgres()) {
      return;
    }
    if (!killed && !Processes.await(EXIT_MS, 5, () -> !isAlive())) {
      host.log().error("the guard does not respond: killing it");
      killed = true;
      Processes.kill(pid);
      Processes.await(EXIT_MS, 5, () -> !isAlive());
    }
    isRunning();
  }

  /** A guard that hangs would keep the standbys from taking over. */
  private void killCallers() {
    for (long child : Processes.children(pid)) {
      // Reading the postmaster's command line could wait for its disk.
      if (Processes.read(child, "comm").equals("bash\n")
          && CALLING.matcher(Processes.commandLine(child)).find()) {
        Processes.kill(child);
      }
    }
  }

  /** Returns whether no process of PostgreSQL is left. */
  private boolean killPostgres() {
    Path data = host.data().path();
    if (stuck) {
      stuck = Processes.killRemaining(data);
    } else if (!Processes.killPostgres(data)) {
      stuck = true;
      host.log()
          .error("PostgreSQL was killed, but some processes can't end: check the disk of " + data);
    }
    return !stuck;
  }

  /**
   * A guard that was killed has left the watchdog running. No process of PostgreSQL may be left.
   */
  private void disarmWatchdog() {
    Path device = host.settings().watchdog();
    if (device != null && Files.exists(device)) {
      try (RandomAccessFile file = new RandomAccessFile(device.toFile(), "rw")) {
        file.write('V');
      } catch (IOException e) {
        host.log()
            .error(
                "could not disarm the watchdog, which may reset this machine: " + e.getMessage());
      }
    }
  }

  private void watch(long guard, long fencesSeen) {
    pid = guard;
    started = Processes.status(guard).started();
    fencesAtStart = fencesSeen;
    lastCheck = 0;
    killed = false;
    ProcessHandle.of(guard)
        .ifPresentOrElse(
            process -> {
              var _ = process.onExit().thenRun(onExit);
            },
            onExit);
  }

  private boolean isAlive() {
    ProcessStatus status = Processes.status(pid);
    return status.alive() && status.started() == started;
  }

  /**
   * Returns the two words of the file "armed". The guard may be writing, so two reads must agree.
   */
  private String[] report() {
    String text;
    do {
      text = Disk.read(host.state("armed"));
    } while (!text.equals(Disk.read(host.state("armed"))));
    int blank = Math.max(0, text.indexOf(' '));
    return new String[] {text.substring(0, blank), text.substring(blank).strip()};
  }

  private void requireNoFenceSince(long fencesSeen) throws OperationException {
    if (fences.get() != fencesSeen) {
      throw new OperationException("PostgreSQL was stopped in the meantime");
    }
  }

  private OperationException unwritable() {
    return new OperationException(
        "could not write the guard's deadline to %s".formatted(host.settings().stateDirectory()),
        "check free space and permissions");
  }

  private void write(String name, String line) throws IOException {
    Disk.overwrite(host.state(name), line + "\n");
  }

  private static String pad(String word) {
    return word + " ".repeat(WIDTH - word.length());
  }
}
