package org.rale.process.lab;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.rale.process.lab.Unchecked.unchecked;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.foreign.Arena;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.owner.CFunction;

/**
 * A set of namespaces whose first process is a shell that reads from this JVM. However the JVM
 * ends, the shell exits, and the kernel removes the other processes, the mounts and the network.
 * Signals are sent from inside, so a stale process ID can't hit anything else.
 */
final class Namespace implements AutoCloseable {
  static final String PATH = "/usr/sbin:/usr/bin:/sbin:/bin";
  private static final String STATUS = "exit status ";

  private final Process holder;
  private final PrintWriter input;
  private final BufferedReader output;

  /**
   * @param parent the namespace whose mounts this one starts with; null for those of the host
   */
  Namespace(@Nullable Namespace parent) {
    String entry = parent == null ? "" : "nsenter --mount=" + parent.proc("ns/mnt") + " ";
    // nohup and background jobs ignore signals, and the daemons would inherit that.
    String command =
        entry + "env --default-signal unshare --mount --net --pid --ipc --uts --kill-child bash -s";
    ProcessBuilder builder = new ProcessBuilder(command.split(" ")).redirectErrorStream(true);
    builder.environment().clear();
    builder.environment().put("PATH", PATH);
    holder = unchecked(builder::start);
    input = new PrintWriter(holder.outputWriter(UTF_8), true);
    output = holder.inputReader(UTF_8);
    require("cd / && umask 022");
  }

  /** Runs a short script, which must succeed. */
  String script(String script) {
    return require("sh -ec " + quote(script));
  }

  private String require(String line) {
    return evaluate(line).require();
  }

  /** Runs a line in the first process itself, which forks nothing for a builtin. */
  synchronized Result evaluate(String line) {
    input.println("{ " + line + "; } </dev/null; printf '\\n" + STATUS + "%s\\n' $?");
    StringBuilder text = new StringBuilder();
    for (String read; (read = unchecked(output::readLine)) != null; ) {
      if (read.startsWith(STATUS)) {
        return new Result(
            line, Integer.parseInt(read.substring(STATUS.length())), text.toString().strip());
      }
      text.append(read).append('\n');
    }
    throw new IllegalStateException("the namespace has ended: " + text);
  }

  static String quote(Object word) {
    return "'" + word.toString().replace("'", "'\\''") + "'";
  }

  Path proc(String name) {
    if (!isAlive()) {
      throw new IllegalStateException("the namespace has ended");
    }
    return Path.of("/proc/" + holder.pid(), name);
  }

  /** Returns the name under which this JVM reaches a file of the namespace. */
  Path path(String file) {
    return proc("root/" + file);
  }

  /** Calls the action in a thread of this network. Sockets stay in the network that made them. */
  <T> T inNetwork(Callable<T> action) {
    FutureTask<T> task =
        new FutureTask<>(() -> {
          enter(proc("ns/net"));
          return action.call();
        });
    Thread thread = new Thread(task, "lab-network");
    thread.setDaemon(true);
    thread.start();
    return unchecked(task::get);
  }

  /** Uses fopen, because open is variadic. */
  private static void enter(Path namespace) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      CFunction fopen = CFunction.named("fopen");
      CFunction.Result file =
          fopen.call(
              arena.allocateFrom(namespace.toString()).address(),
              arena.allocateFrom("re").address());
      if (file.register() == 0) {
        throw fopen.failure(file.errno());
      }
      try {
        CFunction.named("setns")
            .callChecked(CFunction.named("fileno").callChecked(file.register()), 0);
      } finally {
        CFunction.named("fclose").callChecked(file.register());
      }
    }
  }

  /** Returns what its processes have used, including those that have ended. */
  Duration processorTime() {
    long ticks = 0;
    for (File process : path("/proc").toFile().listFiles((parent, name) -> name.matches("\\d+"))) {
      String stat = Unchecked.textOf(process.toPath().resolve("stat"));
      // utime, stime, cutime and cstime; see proc(5).
      ticks +=
          Stream.of(stat.substring(stat.lastIndexOf(')') + 1).split(" "))
              .skip(12)
              .limit(4)
              .mapToLong(Long::parseLong)
              .sum();
    }
    return Duration.ofMillis(ticks * 10);
  }

  boolean isAlive() {
    return holder.isAlive();
  }

  /** Kills all processes at once, and waits until they are gone. */
  @Override
  public void close() {
    input.close();
    if (!unchecked(() -> holder.waitFor(1, TimeUnit.MINUTES))) {
      holder.destroyForcibly();
    }
  }
}
