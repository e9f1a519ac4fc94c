package org.rale.pg.server.fencing;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.IntConsumer;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Processes;
import org.rale.proc.CallerEnvironment;

/** Runs on_promote and on_demote in the background, for at most ten seconds. It is thread-safe. */
public final class RoleHooks {
  private static final long WAIT_MS = 11_500;

  /** The status of a shell that cannot run its command. */
  private static final int NOT_STARTED = 126;

  private final Host host;
  private final HookResults results;
  private final List<Process> running = new ArrayList<>();
  private long token;

  public RoleHooks(Host host) {
    this.host = host;
    this.results = new HookResults(host);
  }

  public synchronized void promoted(long newToken) {
    token = newToken;
    Set<String> before = host.settings().onPromote().isEmpty() ? Set.of() : HookResults.addresses();
    run(
        HookResults.PROMOTE,
        host.settings().onPromote(),
        status -> {
          results.record(HookResults.PROMOTE, status);
          results.recordAddresses(before);
        });
  }

  synchronized void demoted() {
    run(
        HookResults.DEMOTE,
        host.settings().onDemote(),
        status -> results.record(HookResults.DEMOTE, status));
  }

  /** Runs on_demote as a precaution. It may fail just because there is nothing to undo. */
  synchronized void started() {
    run(
        HookResults.DEMOTE,
        host.settings().onDemote(),
        status -> {
          if (status == 0) {
            results.record(HookResults.DEMOTE, status);
          }
        });
  }

  /** Tells the guard which on_demote to run. */
  public void publish() throws IOException {
    Disk.replace(host.state("on_demote"), host.settings().onDemote());
  }

  /** Waits for all hooks, including the guard's: a supervisor kills what outlives the agent. */
  public synchronized void await() {
    long guards = Disk.readNumber(host.state("hook"));
    Processes.await(
        WAIT_MS,
        20,
        () ->
            running.stream().noneMatch(Process::isAlive)
                && !Guard.isGuard(host.settings(), guards));
  }

  /** Returns the words that start a hook's shell with what the agent was given. */
  static List<String> shell() {
    String locale = CallerEnvironment.locale();
    List<String> words = new ArrayList<>(CallerEnvironment.hookPrefix());
    words.addAll(List.of("env", locale == null ? "-uLC_ALL" : "LC_ALL=" + locale, "sh"));
    return words;
  }

  private void run(String name, String command, IntConsumer ended) {
    if (command.isEmpty()) {
      return;
    }
    running.removeIf(process -> !process.isAlive());
    List<String> words = new ArrayList<>(List.of("setsid", "timeout", "-k", "1", "10"));
    words.addAll(shell());
    words.addAll(List.of("-c", command));
    ProcessBuilder builder = host.userProcess(words);
    builder.environment().put("RALE_PG_TOKEN", Long.toString(token));
    try {
      Process process = builder.start();
      running.add(process);
      var _ =
          process
              .onExit()
              .thenRun(() -> {
                ended.accept(process.exitValue());
                if (process.exitValue() != 0) {
                  host.log().warn(name + " exited with status " + process.exitValue());
                }
              });
    } catch (IOException e) {
      host.log().warn(name + " could not be started: " + e.getMessage());
      ended.accept(NOT_STARTED);
    }
  }
}
