package org.rale.pg.server.configuration;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Runner;
import org.rale.pg.host.Signal;

/** A postmaster in {@link Isolation}. It ends with the thread that has started it. */
public final class IsolatedPostmaster implements AutoCloseable {
  private static final long UNLIMITED_MS = Long.MAX_VALUE;

  private final Runner runner;
  private final Path directory;
  private final Process process;

  /**
   * Starts the postmaster.
   *
   * @param command made from {@link #command}
   * @param runner ends every wait when it is canceled
   */
  public IsolatedPostmaster(ProcessBuilder command, Runner runner, Path directory, Path log)
      throws IOException {
    this.runner = runner;
    this.directory = directory;
    process = command.redirectErrorStream(true).redirectOutput(log.toFile()).start();
  }

  /** Returns the beginning of the command line, to which the caller adds the settings. */
  public static List<String> command(Host host, Path directory) {
    return new ArrayList<>(
        List.of(
            "setpriv",
            "--pdeathsig",
            "QUIT",
            host.program("postgres"),
            "-D",
            directory.toString()));
  }

  /**
   * Waits until the postmaster accepts writes or {@link #hasEnded}.
   *
   * @param recovering gets the name of the WAL segment that is being replayed
   * @return false if neither has happened within the limit
   */
  public boolean awaitStart(long limitMs, Consumer<String> recovering) {
    return Processes.await(
        limitMs,
        20,
        () -> {
          for (long child : Processes.children(process.pid())) {
            String[] title = Processes.commandLine(child).split(" recovering ", 2);
            if (title.length == 2) {
              recovering.accept(title[1].strip());
            }
          }
          return hasEnded() || isReady();
        });
  }

  long pid() {
    return process.pid();
  }

  private boolean isReady() {
    List<String> lines =
        Disk.read(directory.resolve("postmaster.pid")).lines().map(String::strip).toList();
    return lines.contains("ready") && lines.getFirst().equals(Long.toString(process.pid()));
  }

  /** Returns whether the postmaster has exited, or the runner was canceled. */
  public boolean hasEnded() {
    return !process.isAlive() || runner.cancelled();
  }

  /** Shuts the postmaster down, however long that takes, and returns whether it ended cleanly. */
  public boolean stop() {
    if (!hasEnded() && Signal.INT.send(process.pid()).failed()) {
      return false;
    }
    Processes.await(UNLIMITED_MS, 10, this::hasEnded);
    return !process.isAlive() && process.exitValue() == 0;
  }

  @Override
  public void close() {
    // Unlike SIGKILL, an immediate shutdown releases the shared memory.
    if (process.isAlive() && !Signal.QUIT.send(process.pid()).failed()) {
      Processes.await(10_000, 10, () -> !process.isAlive());
    }
    Processes.killPostgres(directory);
    process.destroyForcibly();
  }
}
