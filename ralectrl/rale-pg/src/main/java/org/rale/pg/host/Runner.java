package org.rale.pg.host;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs programs one after the other, each in its own process group and with a limit on its time or
 * on its stalls. They end with the calling thread. Any thread may cancel.
 */
public final class Runner {
  private static final int MAX_LINES = 20_000;

  /** What timeout takes for no limit. It still passes signals on. */
  private static final long UNLIMITED = 0;

  /** The program is not among the arguments of timeout, so that pgrep finds it only once. */
  private static final String EXEC = "exec setpriv --pdeathsig KILL \"$RALE_PG_PROGRAM\" \"$@\"";

  private final Host host;
  private @Nullable Runnable abort;
  private boolean cancelled;

  /**
   * How a program ended.
   *
   * @param lines the end of its standard output and standard error
   */
  public record Output(int code, List<String> lines) {
    public boolean succeeded() {
      return code == 0;
    }

    /** Returns the last line; empty if there is none. */
    public String last() {
      return lines.isEmpty() ? "" : lines.getLast();
    }

    /** Returns the line that best explains a failure. */
    public String error() {
      for (String line : lines) {
        for (String label : List.of("FATAL: ", "ERROR: ", "error: ", "fatal: ")) {
          if (line.contains(label)) {
            return line.substring(line.indexOf(label) + label.length()).strip();
          }
        }
      }
      return code == 124 ? "it timed out" : lines.isEmpty() ? "exit code " + code : last();
    }
  }

  public Runner(Host host) {
    this.host = host;
  }

  /** Runs a program and collects its output. */
  public Output run(long limitSeconds, String... command) throws IOException {
    return run(limitSeconds, host.process(List.of(command)), line -> true);
  }

  /**
   * Runs a program. Its output is collected unless the builder redirects it.
   *
   * @param reader sees each line at once, and returns false to end the program
   */
  public Output run(long limitSeconds, ProcessBuilder builder, Predicate<String> reader)
      throws IOException {
    return collect(start(limitSeconds, builder), reader);
  }

  /**
   * Like {@link #run(long, ProcessBuilder, Predicate)}, for work that grows with the database.
   *
   * @param patience for how long the program may stand still
   * @param gauge gets the program's process ID; see {@link StallWatch#start}
   */
  public Output runWhileAdvancing(
      Duration patience, LongUnaryOperator gauge, ProcessBuilder builder, Predicate<String> reader)
      throws IOException {
    Process process = start(UNLIMITED, builder);
    StallWatch watch = new StallWatch(patience);
    watch.start(
        () -> Processes.children(process.pid()).stream().mapToLong(gauge::applyAsLong).sum(),
        () -> Signal.KILL.sendToGroup(process.pid()));
    try {
      Output output = collect(process, reader);
      return watch.verdict().map(why -> new Output(output.code(), List.of(why))).orElse(output);
    } finally {
      watch.stop();
    }
  }

  private static Process start(long limitSeconds, ProcessBuilder builder) throws IOException {
    List<String> program = builder.command();
    List<String> command = new ArrayList<>(List.of("setsid", "setpriv", "--pdeathsig", "TERM"));
    command.addAll(List.of("timeout", "-k", "2", Long.toString(limitSeconds), "sh", "-c", EXEC));
    command.add("sh");
    command.addAll(program.subList(1, program.size()));
    builder.environment().put("RALE_PG_PROGRAM", program.getFirst());
    return builder.command(command).redirectErrorStream(true).start();
  }

  private Output collect(Process process, Predicate<String> reader) throws IOException {
    onCancel(() -> terminate(process));
    Deque<String> lines = new ArrayDeque<>();
    try (BufferedReader in = process.inputReader(StandardCharsets.UTF_8)) {
      for (String raw; (raw = in.readLine()) != null; ) {
        // pgBackRest also runs below other programs, as their restore_command.
        String line = Redaction.ofLine(raw);
        if (lines.size() == MAX_LINES) {
          lines.removeFirst();
        }
        lines.add(line);
        if (!reader.test(line)) {
          terminate(process);
          break;
        }
      }
      return new Output(process.waitFor(), List.copyOf(lines));
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    } finally {
      onCancel(null);
      if (cancelled()) {
        Signal.KILL.sendToGroup(process.pid());
      }
    }
  }

  /**
   * Sets the action that ends the current step, and runs it at once if the runner is cancelled
   * already.
   */
  public synchronized void onCancel(@Nullable Runnable action) {
    abort = action;
    if (cancelled && action != null) {
      action.run();
    }
  }

  /** Ends the current step and all later ones. */
  public synchronized void cancel() {
    cancelled = true;
    onCancel(abort);
  }

  public synchronized boolean cancelled() {
    return cancelled;
  }

  /** timeout passes the signal on to its group, followed by SIGCONT, and later by SIGKILL. */
  private static void terminate(Process process) {
    process.toHandle().destroy();
    Signal.CONT.send(process.pid());
  }
}
