package org.rale.raled.hooks;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiPredicate;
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
  private final Thread thread =
      Thread.ofPlatform().name("rale-hooks").daemon().unstarted(this::run);
  private volatile HookCommands commands;
  private volatile @Nullable HookState latest;
  private volatile boolean ending;

  private final Hook roleHook = new Hook("on_role_change", HookState::hasRoleOf);
  private final Hook membershipHook = new Hook("on_membership_change", HookState::hasMembersOf);

  /**
   * @param commands the commands to run, until {@link #configure} changes them
   */
  public Hooks(String nodeName, String clusterName, HookCommands commands) {
    this.nodeName = nodeName;
    this.clusterName = clusterName;
    this.commands = commands;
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
    beginStop();
    if (thread.isAlive() && !timeout.isZero()) {
      thread.join(timeout.toMillis());
    }
    thread.interrupt();
    thread.join(KILL_WAIT.toMillis());
  }

  /** Begins a {@link #stop} without waiting for it. */
  public void beginStop() {
    ending = true;
    LockSupport.unpark(thread);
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
        roleHook.runIfChanged(commands.onRoleChange(), last.stopped());
      }
    } catch (InterruptedException _) {
      log.warn("killed the running hook because raled is shutting down");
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
    if (now == null) {
      return Outcome.NOTHING;
    }
    Outcome outcome = roleHook.runIfChanged(commands.onRoleChange(), now);
    return outcome == Outcome.NOTHING
        ? membershipHook.runIfChanged(commands.onMembershipChange(), now)
        : outcome;
  }

  /** One of the two hooks. Used only by the hook thread. */
  private final class Hook {
    private final String name;
    private final BiPredicate<HookState, HookState> unchanged;

    /** The state of the last run; null if there was none. */
    private @Nullable HookState reported;

    Hook(String name, BiPredicate<HookState, HookState> unchanged) {
      this.name = name;
      this.unchanged = unchanged;
    }

    Outcome runIfChanged(String command, HookState now) throws InterruptedException {
      if (command.isEmpty()) {
        reported = null;
        return Outcome.NOTHING;
      }
      if (reported != null && unchanged.test(now, reported)) {
        return Outcome.NOTHING;
      }
      if (!run(name, command, now, commands.timeout())) {
        return Outcome.FAILED;
      }
      reported = now;
      return Outcome.RAN;
    }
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
