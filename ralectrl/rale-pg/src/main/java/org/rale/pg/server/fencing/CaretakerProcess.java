package org.rale.pg.server.fencing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Processes;
import org.rale.proc.CallerEnvironment;

/**
 * The agent's side of the caretaker, a process that keeps the lock and answers health checks while
 * the agent restarts. An upgrade puts different releases on the two sides, so these steps are
 * fixed:
 *
 * <ol>
 *   <li>The agent runs {@code rale-pg _caretaker}, and records the process ID in the file {@code
 *       caretaker}. It goes on working until that process prints an empty line.
 *   <li>The agent stops deciding, closes its HTTP port, and appoints the caretaker by writing its
 *       process ID to the file {@code lock}. The guard then takes it for the agent.
 *   <li>The next agent starts up, kills the caretaker, and only then writes to {@code lock}.
 * </ol>
 *
 * <p>The caretaker also ends as soon as {@code lock} names anybody else.
 */
public final class CaretakerProcess {
  /** The internal command that runs it. */
  public static final String VERB = "_caretaker";

  /** How long a caretaker may take to start, and how long it serves at most. */
  static final long LIMIT_MS = 60_000;

  private static final String FILE = "caretaker";
  private static final long EXIT_MS = 5000;

  private CaretakerProcess() {}

  /** Returns the process ID of the caretaker of this state directory; 0 if there is none. */
  public static long find(Settings settings) {
    long pid = Disk.readNumber(settings.stateDirectory().resolve(FILE));
    return Processes.isProcess(pid) && Processes.commandLine(pid).endsWith(" " + VERB) ? pid : 0;
  }

  /**
   * Starts a caretaker with the launcher that is installed now.
   *
   * @return completes with whether it has become ready
   */
  public static CompletableFuture<Boolean> start(Host host, Path launcher, Executor background) {
    return CompletableFuture.supplyAsync(() -> launch(host, launcher), background)
        .completeOnTimeout(false, LIMIT_MS, TimeUnit.MILLISECONDS);
  }

  private static boolean launch(Host host, Path launcher) {
    String file = host.settings().file().toString();
    ProcessBuilder builder =
        host.inheritingProcess(List.of(launcher.toString(), "--config", file, VERB));
    CallerEnvironment.restoreLocale(builder.environment());
    // An option that opens a port, as for JMX, would keep the next agent from starting.
    builder.environment().remove("RALE_PG_JAVA_OPTS");
    try {
      Process process = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
      Disk.overwrite(host.state(FILE), process.pid() + "\n");
      return process.inputReader().lines().anyMatch(String::isEmpty);
    } catch (IOException | UncheckedIOException | OutOfMemoryError e) {
      return false;
    }
  }

  /** Kills any caretaker, and waits until its port is free. */
  public static void stop(Settings settings) {
    long pid = find(settings);
    if (pid != 0) {
      Processes.kill(pid);
      Processes.await(EXIT_MS, 2, () -> !Processes.status(pid).alive());
    }
  }
}
