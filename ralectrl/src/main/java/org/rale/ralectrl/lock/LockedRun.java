package org.rale.ralectrl.lock;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.client.connection.ClusterClient;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.proc.SignalHandlers;
import org.rale.request.ErrorCode;

/** Gets a lock, runs a command while it holds the lock, and releases it. */
public final class LockedRun {
  /** The key of a lock is this prefix and the lock's name. */
  public static final String PREFIX = "lock/";

  private static final Path HOST_NAME = Path.of("/proc/sys/kernel/hostname");

  private final Plan plan;
  private final LockStore store;
  private final Output output;
  private final BlockingQueue<LockEvent> events = new LinkedBlockingQueue<>();

  /**
   * The command to run, and its lock.
   *
   * @param name the name of the lock
   * @param ttl how long the lock outlives its holder
   * @param maxWait how long to wait for the lock; 0 tries once
   * @param command the command with its arguments
   */
  public record Plan(String name, Duration ttl, Duration maxWait, List<String> command) {
    public Plan {
      command = List.copyOf(command);
    }

    String key() {
      return PREFIX + name;
    }
  }

  public LockedRun(Plan plan, ClusterClient client, Output output) {
    this.plan = plan;
    this.store = new LockStore(client);
    this.output = output;
  }

  /**
   * Gets the lock, runs the command and releases the lock. Returns the program's exit code.
   *
   * @throws Failure if the command was not started
   */
  public int run() throws Failure, IOException {
    CommandStarter starter = prepare();
    try (SignalHandlers signals = new SignalHandlers()) {
      for (String name : SignalHandlers.ENDING.keySet()) {
        signals.on(name, () -> events.add(new LockEvent.Signalled(name)));
      }
      // Ignore Ctrl-Z. It would stop only this program, not the command, which is in another
      // session and would go on without a lock.
      signals.on("TSTP", () -> {});
      Acquisition acquisition =
          new Acquisition(
              store,
              plan.name(),
              Bytes.utf8(plan.key()),
              plan.ttl(),
              LockedRun::holder,
              this::noSignalWithin);
      Optional<Acquisition.Held> held = acquisition.acquire(plan.maxWait());
      if (held.isPresent() && noSignalWithin(Duration.ZERO)) {
        return runCommand(starter, held.get(), acquisition);
      }
      held.ifPresent(unwanted -> release(unwanted.lease()));
      return endedBySignal(events.poll());
    }
  }

  /**
   * Waits for that time, or until a signal arrives. Returns whether none did. Before the command is
   * started, signals are the only events.
   */
  private boolean noSignalWithin(Duration time) {
    try {
      LockEvent event = events.poll(time.toNanos(), TimeUnit.NANOSECONDS);
      if (event != null) {
        events.add(event);
      }
      return event == null;
    } catch (InterruptedException e) {
      throw new IllegalStateException("unexpected interrupt of the main thread", e);
    }
  }

  private static int endedBySignal(@Nullable LockEvent event) {
    String name = event instanceof LockEvent.Signalled signalled ? signalled.name() : "TERM";
    return ExitCode.SIGNAL_BASE + SignalHandlers.ENDING.getOrDefault(name, 0);
  }

  private int runCommand(CommandStarter starter, Acquisition.Held held, Acquisition acquisition)
      throws Failure {
    boolean commandGone = true;
    boolean wasHeld = true;
    @Nullable LeaseSchedule schedule = null;
    int exitCode = ExitCode.LOCK_LOST;
    try {
      ProcessSession command = startGuardian(starter);
      commandGone = false;
      try {
        // Starting the guardian may have taken long, and then the lease must be renewed first.
        long sent =
            acquisition.isFresh(held.sentNanos())
                ? held.sentNanos()
                : acquisition.renew(held.lease());
        schedule = new LeaseSchedule(plan.ttl(), sent);
        exitCode = runCommand(held, schedule, command);
      } finally {
        commandGone = command.end();
      }
    } finally {
      if (commandGone) {
        wasHeld = release(held.lease());
      } else {
        warn(
            "the lock \"%s\" was not released because some of the command's processes may remain;"
                    .formatted(plan.name())
                + " it expires within %s".formatted(ClusterClient.seconds(plan.ttl())));
      }
    }
    // If the lease may have expired while the REVOKE was under way, the lock was not lost: the
    // command had already ended.
    if (!wasHeld
        && exitCode != ExitCode.LOCK_LOST
        && schedule != null
        && !schedule.mayHaveEnded(System.nanoTime())) {
      warn("the lock was lost before the command exited: another client revoked its lease");
      return ExitCode.LOCK_LOST;
    }
    return exitCode;
  }

  private int runCommand(Acquisition.Held held, LeaseSchedule schedule, ProcessSession command)
      throws Failure {
    try (Supervisor supervisor =
        new Supervisor(store, held.lease(), schedule, events, this::warn)) {
      start(command, held);
      return supervisor.hold(command);
    } catch (IOException e) {
      warn("killing the command because it cannot be monitored: " + e.getMessage());
      return ExitCode.LOCK_LOST;
    }
  }

  /** Revokes the lease. Returns false if it did not exist any more. */
  private boolean release(long lease) {
    try {
      store.revoke(lease);
    } catch (Failure e) {
      if (e.code() == ErrorCode.LEASE_NOT_FOUND) {
        return false;
      }
      warn(
          "the lock \"%s\" could not be released, and expires within %s: %s"
              .formatted(plan.name(), ClusterClient.seconds(plan.ttl()), e.text()));
    }
    return true;
  }

  private void warn(String text) {
    try {
      output.warning(text);
    } catch (IOException _) {
      // A warning that can't be printed must not hide the command's exit code.
    }
  }

  private CommandStarter prepare() throws Failure {
    try {
      return CommandStarter.of(plan.command(), this::warn);
    } catch (IOException e) {
      throw Failure.of(
          ExitCode.LOCK_FAILED,
          ErrorCode.INTERNAL,
          "could not pass on an argument that is not text",
          List.of(String.valueOf(e.getMessage())),
          "Put the command into a script.");
    }
  }

  private static ProcessSession startGuardian(CommandStarter starter) throws Failure {
    try {
      return ProcessSession.withGuardian(starter);
    } catch (IOException e) {
      throw notStarted(e);
    }
  }

  private void start(ProcessSession command, Acquisition.Held held) throws Failure {
    Map<String, String> variables =
        Map.of(
            "RALE_LOCK_NAME", plan.name(),
            "RALE_LOCK_KEY", plan.key(),
            "RALE_LOCK_TOKEN", Long.toString(held.token()),
            "RALE_LOCK_LEASE", Long.toString(held.lease()));
    try {
      command.start(variables, () -> events.add(new LockEvent.Ended()));
    } catch (IOException e) {
      throw notStarted(e);
    }
  }

  private static Failure notStarted(IOException e) {
    return Failure.of(
        ExitCode.LOCK_FAILED,
        ErrorCode.INTERNAL,
        "could not start the command",
        List.of(String.valueOf(e.getMessage())),
        "LOCK needs the commands setsid (util-linux, busybox) and sh.");
  }

  /**
   * Returns the value of the lock's key. It identifies the holder to operators, and is unique
   * because it contains the lease ID.
   */
  private static Bytes holder(long lease) {
    return Bytes.utf8(
        "host=%s pid=%d lease=%d".formatted(host(), ProcessHandle.current().pid(), lease));
  }

  private static String host() {
    try {
      return Files.readString(HOST_NAME, StandardCharsets.UTF_8).strip();
    } catch (IOException _) {
      try {
        return InetAddress.getLocalHost().getHostName();
      } catch (IOException unknown) {
        return "unknown";
      }
    }
  }
}
