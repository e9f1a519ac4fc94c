package org.rale.client.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ValueParser;
import org.rale.clusterdb.FileStorage;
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
 *
 * <p>raled and the caller may have different variables. A setting matches if it has the node's
 * value with those of either, or as it is written.
 */
public record NodeIdentity(ConfigFile config) {
  /** The settings that are compared with the running node's file, because STATUS lacks them. */
  private static final List<String> UNREPORTED =
      List.of("cluster_name", "node_ip", "external_ip", "rale_port", "dstore_port");

  private static final String DATA = "path";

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
    NodeProcess process = NodeProcess.find(status.number("pid"));
    Path startedWith = process == null ? null : process.configuration(config.environment());
    Running node = new Running(server, status, process, startedWith);
    compare(node, "node_id", Long.toString(status.number("node_id")));
    if (startedWith != null && NodeProcess.isSameFile(startedWith, config.file())) {
      return;
    }
    compare(node, "node_name", status.text("node_name"));
    String data = stated(config, DATA);
    if (process != null
        && data != null
        && !uses(process, data)
        && !uses(process, written(config, DATA))
        && !isOverridden(node, DATA)) {
      throw otherNode(server, "It does not use the data directory %s.".formatted(data));
    }
    ConfigFile running = startedWith == null ? null : readIfPossible(startedWith);
    if (running != null) {
      ConfigFile effective =
          with(running, Objects.requireNonNullElse(node.environment(), config.environment()));
      for (String key : UNREPORTED) {
        compare(node, key, stated(effective, key));
      }
    }
  }

  /** What is known about the node that has answered. */
  private record Running(
      ServerAddress server,
      Response.StatusReport status,
      @Nullable NodeProcess process,
      @Nullable Path file) {
    @Nullable Map<String, String> environment() {
      return process == null ? null : process.environment();
    }
  }

  private static boolean uses(NodeProcess process, @Nullable String data) throws Failure {
    return data != null
        && !process.lacks(ValueParser.path("path", data).resolve(FileStorage.LOCK_FILE));
  }

  private void compare(Running node, String key, @Nullable String running) throws Failure {
    String wanted = stated(config, key);
    if (wanted != null
        && running != null
        && !isSame(key, wanted, running)
        && !isSame(key, written(config, key), running)
        && !isOverridden(node, key)) {
      throw otherNode(node.server(), "Its %s is %s, not %s.".formatted(key, running, wanted));
    }
  }

  private static boolean isSame(String key, @Nullable String value, String running) throws Failure {
    return value != null
        && running.equals(
            key.equals("node_id") ? Integer.toString(ValueParser.nodeId(key, value)) : value);
  }

  /** Returns whether the node's own file says the same, but a variable of raled's changes that. */
  private boolean isOverridden(Running node, String key) {
    String wanted = stated(config, key);
    if (!Objects.equals(wanted, written(config, key))) {
      // The caller's own variable asks for another node.
      return false;
    }
    Path file = node.file();
    ConfigFile own = file == null ? null : readIfPossible(file);
    if (own == null) {
      String reported = node.status().text("from_environment");
      return reported != null && List.of(reported.split("\\+")).contains(key);
    }
    if (!Objects.equals(wanted, written(own, key))) {
      return false;
    }
    Map<String, String> variables = node.environment();
    if (variables == null) {
      return true;
    }
    Map<String, String> both = new HashMap<>(variables);
    config
        .environment()
        .forEach((name, value) -> {
          if (!value.isEmpty()) {
            both.put(name, value);
          }
        });
    return !Objects.equals(wanted, stated(with(own, both), key));
  }

  private static ConfigFile with(ConfigFile file, Map<String, String> environment) {
    return new ConfigFile(file.file(), environment, file.lines());
  }

  private @Nullable ConfigFile readIfPossible(Path file) {
    try {
      return ConfigFile.read(file, config.environment());
    } catch (Failure _) {
      return null;
    }
  }

  private static @Nullable String stated(ConfigFile file, String key) {
    try {
      String value = file.setting(key);
      return value == null || value.isEmpty() ? null : value;
    } catch (Failure _) {
      // The value needs a variable that only raled's environment has.
      return null;
    }
  }

  private static @Nullable String written(ConfigFile file, String key) {
    try {
      String value = file.written(key);
      return value == null || value.isEmpty() ? null : value;
    } catch (Failure _) {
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
