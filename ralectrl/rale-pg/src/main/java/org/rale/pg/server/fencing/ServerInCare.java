package org.rale.pg.server.fencing;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Uptime;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Inheritance;
import org.rale.proc.ProcessStatus;
import org.slf4j.Logger;

/**
 * The local server as the caretaker sees it: see {@link CaretakerProcess}. One thread calls its
 * methods, except {@link #frozen}.
 */
public final class ServerInCare {
  /** How long the caretaker serves while no agent is leaving or starting. */
  private static final long UNATTENDED_MS = 5000;

  private final Host host;
  private final Guard guard;
  private final long self = ProcessHandle.current().pid();
  private final ProcessStatus own = Processes.status(self);
  private final Interval search = new Interval(500);
  private long agent = own.parent();
  private long agentSeenAt;
  private long appointedAt;

  /**
   * @param scripts the directory with the script guard
   */
  public ServerInCare(Settings settings, Path scripts, Logger log)
      throws IOException, OperationException {
    host = new Host(settings, log);
    guard = new Guard(host, scripts.resolve("guard"), new RoleHooks(host), Runnable::run, () -> {});
  }

  /** Returns the instance of the agent that is leaving. */
  public String instance() {
    return Disk.read(host.state("instance")).split(" ", 2)[0];
  }

  /** Returns what the guard has now; null if there is no guard with the same settings. */
  public @Nullable Inheritance inheritance() {
    return guard.inherit(false);
  }

  /** Waits until the agent has left the server to this process, and returns whether it has. */
  public boolean awaitAppointment() {
    Processes.await(
        CaretakerProcess.LIMIT_MS, 5, () -> owner() != agent || !Processes.status(agent).alive());
    appointedAt = Uptime.now();
    agentSeenAt = appointedAt;
    // The agent may still be writing the file.
    return Processes.await(100, 5, () -> owner() == self);
  }

  /** Returns whether the guard still runs, and the next agent is expected but not yet in charge. */
  public boolean isNeeded() {
    long now = Uptime.now();
    if (!Processes.status(agent).alive() && search.due()) {
      agent = findStartingAgent();
    }
    if (Processes.status(agent).alive()) {
      agentSeenAt = now;
    }
    return owner() == self
        && Guard.runsWith(host.settings())
        && now - agentSeenAt < UNATTENDED_MS
        && now - appointedAt < CaretakerProcess.LIMIT_MS;
  }

  /** See {@link Action.Deadline}. */
  public void deadline(long at) {
    guard.setDeadline(at);
  }

  /** See {@link Action.ShortLease}. */
  public void shortLease(Action.ShortLease lease) {
    if (!guard.setShortLease(lease)) {
      fence();
    }
  }

  /** See {@link Action.Fence}. It returns when PostgreSQL has ended. */
  public void fence() {
    guard.fence(guard.requestFence());
  }

  /** Returns whether the guard keeps PostgreSQL frozen. */
  public boolean frozen() {
    return guard.isFrozen();
  }

  private long owner() {
    return Disk.readNumber(host.state("lock"));
  }

  /** Returns 0 if there is none. Another cluster's agent merely prolongs the wait. */
  private long findStartingAgent() {
    return ProcessHandle.allProcesses()
        .map(ProcessHandle::pid)
        .filter(pid -> Processes.status(pid).started() >= own.started())
        .filter(pid -> isAgent(Processes.commandLine(pid)))
        .findAny()
        .orElse(0L);
  }

  /** The launcher is a shell script until it becomes Java. */
  private static boolean isAgent(String commandLine) {
    return (commandLine.contains("rale-pg ") || commandLine.contains("org.rale.pg.Main "))
        && List.of(commandLine.split(" ")).contains("run");
  }
}
