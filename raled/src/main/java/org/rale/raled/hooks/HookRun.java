package org.rale.raled.hooks;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.rale.proc.CallerEnvironment;
import org.rale.proc.JavaOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One run of a hook: starts the process, logs its output, and terminates it on timeout. */
final class HookRun {
  private static final Logger log = LoggerFactory.getLogger(HookRun.class);

  /** How long the processes have between SIGTERM and SIGKILL. */
  private static final Duration KILL_AFTER = Duration.ofSeconds(5);

  private static final long POLL_MS = 20;

  /** The capacity of a pipe. At most this much is read before the time limit is checked again. */
  private static final int CHUNK_BYTES = 65_536;

  private final String name;
  private final Process process;
  private final InputStream stream;
  private final OutputLog output;
  private final byte[] buffer = new byte[CHUNK_BYTES];
  private final long startNanos;

  private HookRun(String name, Process process, long startNanos) {
    this.name = name;
    this.process = process;
    this.stream = process.getInputStream();
    this.output = new OutputLog(line -> log.info("{} says: {}", name, line));
    this.startNanos = startNanos;
  }

  /**
   * Starts a command with {@code /bin/sh -c}.
   *
   * @param name the name of the setting, for the log
   * @throws IOException if no process can be started
   */
  static HookRun start(String name, String command, Map<String, String> variables)
      throws IOException {
    List<String> words = new ArrayList<>(CallerEnvironment.hookPrefix());
    words.addAll(List.of("/bin/sh", "-c", command));
    ProcessBuilder builder = new ProcessBuilder(words);
    CallerEnvironment.restoreLocale(builder.environment());
    JavaOptions.removeDaemonsOwn(builder.environment());
    builder.environment().putAll(variables);
    // A hook's output is logged, so it must not see the secret.
    builder.environment().remove("RALE_SHARED_SECRET");
    builder.redirectInput(new File("/dev/null")).redirectErrorStream(true);
    long startNanos = System.nanoTime();
    return new HookRun(name, builder.start(), startNanos);
  }

  /**
   * Waits until the command exits, or terminates it on timeout. A failed command is only logged.
   *
   * @throws InterruptedException if the caller was interrupted; the command is then killed
   */
  void await(Duration limit) throws InterruptedException {
    try {
      readWhile(startNanos, limit, process::isAlive);
      if (process.isAlive()) {
        log.warn("terminating {}: it exceeded hook_timeout ({} s)", name, limit.toSeconds());
        terminate();
      }
      long ms = (System.nanoTime() - startNanos) / 1_000_000;
      // One read gets all that the hook wrote before it ended, since a pipe holds no more. Only
      // processes that it left behind can write further output.
      readAvailable();
      output.end();
      logResult(ms);
    } finally {
      kill(processes());
      close();
    }
  }

  private void logResult(long ms) {
    if (process.isAlive()) {
      log.warn("could not kill {}", name);
    } else if (process.exitValue() == 0) {
      log.info("{} exited with 0 after {} ms", name, ms);
    } else {
      log.warn("{} failed with exit code {} after {} ms", name, process.exitValue(), ms);
    }
  }

  /** Logs the output while the condition holds, until the timeout. */
  private void readWhile(long since, Duration time, BooleanSupplier condition)
      throws InterruptedException {
    while (condition.getAsBoolean() && System.nanoTime() - since < time.toNanos()) {
      if (!readAvailable()) {
        Thread.sleep(POLL_MS);
      } else if (Thread.interrupted()) {
        throw new InterruptedException();
      }
    }
  }

  /**
   * Logs the output that is available, without waiting for more, since processes that the hook
   * leaves behind may keep the stream open forever. Returns whether more may be available at once.
   */
  private boolean readAvailable() {
    try {
      int count = Math.min(stream.available(), buffer.length);
      if (count > 0) {
        output.add(buffer, stream.read(buffer, 0, count));
      }
      return count == buffer.length;
    } catch (IOException e) {
      log.debug("could not read the output of {}: {}", name, e.toString());
      return false;
    }
  }

  private void close() {
    try {
      stream.close();
    } catch (IOException e) {
      log.debug("could not close the output of {}: {}", name, e.toString());
    }
  }

  /** Sends SIGTERM to all processes of the hook, and later SIGKILL to those that remain. */
  private void terminate() throws InterruptedException {
    List<ProcessHandle> processes = processes();
    processes.forEach(ProcessHandle::destroy);
    readWhile(
        System.nanoTime(), KILL_AFTER, () -> processes.stream().anyMatch(ProcessHandle::isAlive));
    List<ProcessHandle> remaining = new ArrayList<>(processes);
    remaining.addAll(processes());
    kill(remaining);
    process.waitFor(KILL_AFTER.toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * The shell and its descendants, without processes that have detached themselves, as daemons do.
   */
  private List<ProcessHandle> processes() {
    List<ProcessHandle> processes = new ArrayList<>();
    if (process.isAlive()) {
      processes.add(process.toHandle());
      process.descendants().forEach(processes::add);
    }
    return processes;
  }

  private static void kill(List<ProcessHandle> processes) {
    processes.stream().filter(ProcessHandle::isAlive).forEach(ProcessHandle::destroyForcibly);
  }
}
