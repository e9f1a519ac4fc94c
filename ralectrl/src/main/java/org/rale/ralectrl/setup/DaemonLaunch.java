package org.rale.ralectrl.setup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.client.config.NodeProcess;

/**
 * How to run {@code raled --daemon} for a configuration that its user has written, and that may
 * depend on variables and on the working directory.
 *
 * @param pidFile null for raled's default
 */
public record DaemonLaunch(
    Path directory, Map<String, String> environment, @Nullable Path pidFile) {
  public DaemonLaunch {
    environment = Map.copyOf(environment);
  }

  /**
   * Returns how a running raled was started. Empty unless that was with {@code --daemon} and as the
   * caller's user: any other process has a supervisor or a user that only its administrator knows.
   */
  public static Optional<DaemonLaunch> of(long pid) throws IOException {
    NodeProcess process = NodeProcess.find(pid);
    Map<String, String> environment = process == null ? null : process.environment();
    if (process == null || environment == null || !process.isDetached()) {
      return Optional.empty();
    }
    // Each service of systemd has its own, and systemd would not know the next process.
    String service = environment.get("INVOCATION_ID");
    if ((service != null && !service.equals(System.getenv("INVOCATION_ID")))
        || !Files.getOwner(process.directory()).equals(Files.getOwner(Path.of("/proc/self")))) {
      return Optional.empty();
    }
    String pidFile = process.option("--pid-file", 'p');
    return Optional.of(
        new DaemonLaunch(
            process.directory().resolve("cwd").toRealPath(),
            environment,
            pidFile == null ? null : Path.of(pidFile)));
  }
}
