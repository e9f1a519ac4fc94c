package org.rale.ralectrl.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.FileStorage;
import org.rale.ralectrl.client.ClusterClient;
import org.rale.ralectrl.client.ConnectionSecurity;
import org.rale.ralectrl.client.ServerAddress;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.ValueParser;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Checks that the node at a configuration's address is the one that the configuration describes.
 * The files of different nodes often name the same socket and ports.
 *
 * <p>Only the settings that the file states are compared. The node ID must always match. The others
 * tell apart nodes of different clusters, and are ignored in the file that the node was started
 * with, which may have been edited for its next start.
 */
public record NodeIdentity(ConfigFile config) {
  /** The settings that are compared with the running node's file, because STATUS lacks them. */
  private static final List<String> UNREPORTED =
      List.of("cluster_name", "node_ip", "rale_port", "dstore_port");

  public static NodeIdentity of(Path file, Map<String, String> environment) throws Failure {
    return new NodeIdentity(ConfigFile.read(file, environment));
  }

  /**
   * Asks the server who it is. If there is none, the caller's own request will report that.
   *
   * @throws Failure if it is another node, or does not say who it is
   */
  public void requireAt(ServerAddress server, ConnectionSecurity access, Duration timeout)
      throws Failure {
    try {
      ClusterClient client = new ClusterClient(List.of(server), access, timeout);
      require(server, client.ask(new Request.Status()).as(Response.StatusReport.class));
    } catch (Failure e) {
      if (e.code() != ErrorCode.NODE_UNREACHABLE && e.code() != ErrorCode.SHUTTING_DOWN) {
        throw e;
      }
    }
  }

  /** Fails if this is the status of another node. */
  public void require(ServerAddress server, Response.StatusReport status) throws Failure {
    String id = stated(config, "node_id");
    long runningId = status.number("node_id");
    if (id != null && ValueParser.nodeId("node_id", id) != runningId) {
      throw otherNode(server, "Its node_id is %d, not %s.".formatted(runningId, id));
    }
    NodeProcess process = NodeProcess.find(status.number("pid"));
    Path startedWith = process == null ? null : process.configuration(config.environment());
    if (startedWith != null && NodeProcess.isSameFile(startedWith, config.file())) {
      return;
    }
    compare(server, "node_name", status.text("node_name"));
    String data = stated(config, "path", "data_dir");
    if (process != null
        && data != null
        && process.lacks(ValueParser.path("path", data).resolve(FileStorage.LOCK_FILE))) {
      throw otherNode(server, "It does not use the data directory %s.".formatted(data));
    }
    ConfigFile running = startedWith == null ? null : readIfPossible(startedWith);
    if (running != null) {
      for (String key : UNREPORTED) {
        compare(server, key, stated(running, key));
      }
    }
  }

  private void compare(ServerAddress server, String key, @Nullable String running) throws Failure {
    String wanted = stated(config, key);
    if (wanted != null && running != null && !wanted.equals(running)) {
      throw otherNode(server, "Its %s is %s, not %s.".formatted(key, running, wanted));
    }
  }

  private @Nullable ConfigFile readIfPossible(Path file) {
    try {
      return ConfigFile.read(file, config.environment());
    } catch (Failure e) {
      return null;
    }
  }

  private static @Nullable String stated(ConfigFile file, String... names) {
    try {
      String value = file.setting(List.of(names));
      return value == null || value.isEmpty() ? null : value;
    } catch (Failure e) {
      // The value needs a variable that only raled's environment has.
      return null;
    }
  }

  private Failure otherNode(ServerAddress server, String difference) {
    return Failure.of(
        ExitCode.FAILED,
        ErrorCode.BAD_REQUEST,
        "the node at %s is not the node of %s".formatted(server, config.file()),
        List.of(difference),
        "To reach the running node, use its own configuration or %s %s. Nodes on one machine need their own sockets and ports."
            .formatted(server instanceof ServerAddress.Unix ? "--socket" : "--server", server));
  }
}
