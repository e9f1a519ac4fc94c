package org.rale.raled.hooks;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.rale.raled.config.NodeConfig.HookCommands;
import org.rale.replica.ClusterView;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the hooks of a node, one at a time and in the order of the changes. Each hook receives the
 * state at the time it starts. A change that was undone while another hook ran is skipped.
 */
public final class Hooks {
  private static final Logger log = LoggerFactory.getLogger(Hooks.class);
  private static final Duration KILL_WAIT = Duration.ofSeconds(1);

  /** How long to wait before trying again to start a hook, unless something else happens first. */
  private static final Duration RETRY_DELAY = Duration.ofSeconds(5);

  private final String nodeName;
  private final String clusterName;
  private final Thread thread = new Thread(this::run, "rale-hooks");
  private volatile HookCommands commands;
  private volatile @Nullable HookState latest;
  private volatile boolean ending;

  /**
   * The state that each hook was last run for, or null if it was not run yet. Used only by the hook
   * thread.
   */
  private @Nullable HookState reportedRole;

  private @Nullable HookState reportedMembers;

  /**
   * @param commands the commands to run, until {@link #configure} changes them
   */
  public Hooks(String nodeName, String clusterName, HookCommands commands) {
    this.nodeName = nodeName;
    this.clusterName = clusterName;
    this.commands = commands;
    thread.setDaemon(true);
  }

  /** Starts the hook thread. Earlier changes are reported too. */
  public void start() {
    thread.start();
  }

  /** Notes the state that the node knows now. Never blocks. */
  public void viewChanged(ClusterView view) {
    latest = HookState.of(view);
    LockSupport.unpark(thread);
  }

  /**
   * Changes the commands. The next run uses them, and a hook that was not set before runs at once.
   */
  public void configure(HookCommands next) {
    commands = next;
    LockSupport.unpark(thread);
  }

  /**
   * Runs the role hook one last time, to report that the node has stopped, and ends the thread. A
   * hook that is still running after {@code timeout} is killed.
   */
  public void stop(Duration timeout) throws InterruptedException {
    ending = true;
    LockSupport.unpark(thread);
    if (thread.isAlive() && !timeout.isZero()) {
      thread.join(timeout.toMillis());
    }
    thread.interrupt();
    thread.join(KILL_WAIT.toMillis());
  }

  /** Makes a {@link #stop} that is in progress return without waiting. */
  public void hurry() {
    if (ending) {
      thread.interrupt();
    }
  }

  private void run() {
    try {
      while (!ending) {
        switch (runNext()) {
          case NOTHING -> LockSupport.park(this);
          case FAILED -> LockSupport.parkNanos(this, RETRY_DELAY.toNanos());
          case RAN -> {}
        }
        if (Thread.interrupted()) {
          return;
        }
      }
      HookState last = latest;
      if (last != null) {
        reportRole(last.stopped(), commands);
      }
    } catch (InterruptedException e) {
      log.warn("the hook that ran was killed, as raled ends");
    }
  }

  /** The result of looking for a hook to run. */
  private enum Outcome {
    NOTHING,
    RAN,
    /** The hook could not be started, and is still due. */
    FAILED
  }

  /** Runs one hook whose state has changed since its last run. */
  private Outcome runNext() throws InterruptedException {
    HookState now = latest;
    HookCommands current = commands;
    if (now == null) {
      return Outcome.NOTHING;
    }
    Outcome outcome = reportRole(now, current);
    return outcome == Outcome.NOTHING ? reportMembers(now, current) : outcome;
  }

  private Outcome reportRole(HookState now, HookCommands current) throws InterruptedException {
    if (current.onRoleChange().isEmpty()) {
      reportedRole = null;
      return Outcome.NOTHING;
    }
    if (reportedRole != null && now.hasRoleOf(reportedRole)) {
      return Outcome.NOTHING;
    }
    if (!run("on_role_change", current.onRoleChange(), now, current.timeout())) {
      return Outcome.FAILED;
    }
    reportedRole = now;
    return Outcome.RAN;
  }

  private Outcome reportMembers(HookState now, HookCommands current) throws InterruptedException {
    if (current.onMembershipChange().isEmpty()) {
      reportedMembers = null;
      return Outcome.NOTHING;
    }
    if (reportedMembers != null && now.hasMembersOf(reportedMembers)) {
      return Outcome.NOTHING;
    }
    if (!run("on_membership_change", current.onMembershipChange(), now, current.timeout())) {
      return Outcome.FAILED;
    }
    reportedMembers = now;
    return Outcome.RAN;
  }

  /** Returns whether the hook was started. A hook that fails is not repeated. */
  private boolean run(String name, String command, HookState now, Duration limit)
      throws InterruptedException {
    Map<String, String> variables = new LinkedHashMap<>(now.variables());
    variables.put("RALE_HOOK", name);
    variables.put("RALE_NODE_ID", Integer.toString(now.nodeId()));
    variables.put("RALE_NODE_NAME", nodeName);
    variables.put("RALE_CLUSTER_NAME", clusterName);
    log.info(
        "{}: role {}, leader {}, term {}, members {}",
        name,
        now.roleName(),
        now.leaderId(),
        now.term(),
        now.membership().members().size());
    HookRun run;
    try {
      run = HookRun.start(name, command, variables);
    } catch (IOException | RuntimeException | Error e) {
      // No process, thread or memory was available. That must not stop the node.
      log.warn("could not run {}, will retry: {}", name, e.toString());
      return false;
    }
    try {
      run.await(limit);
    } catch (RuntimeException | Error e) {
      log.warn("{} did not run to completion: {}", name, e.toString());
    }
    return true;
  }
}
