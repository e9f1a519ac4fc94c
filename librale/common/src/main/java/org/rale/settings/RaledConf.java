package org.rale.settings;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.settings.ConfigText.Line;

/**
 * The rules that say which text is in force for a key of raled.conf: aliases, environment variables
 * and defaults. raled and ralectrl must agree on them, or a command reaches another node than the
 * one that its file describes.
 *
 * <p>Every command of ralectrl may load this class, so it does without lambdas and streams.
 */
public record RaledConf(List<Line> lines, Map<String, String> environment) {
  private static final Map<String, String> ALIASES =
      Map.of(
          "path", "data_dir",
          "communication_socket", "socket_path",
          "raled_log_file", "log_file",
          "raled_log_level", "log_level",
          "log_directory", "log_dir",
          "dstore_log_level", "log_level_dstore",
          "comm_log_level", "log_level_network");

  /** The defaults that ralectrl needs. raled's table of keys has the others. */
  private static final Map<String, String> DEFAULTS =
      Map.of(
          "node_id", "1",
          "node_name", "default",
          "node_ip", "127.0.0.1",
          "rale_port", "5001",
          "dstore_port", "6001",
          "http_port", "0",
          "path", "db1");

  /**
   * In the first releases these overrode nothing, so an installation may use them for its own
   * purposes. The variable of every new key or alias belongs here.
   */
  public static final Set<String> LATER_VARIABLES =
      Set.of(
          "RALE_LOG_DIR",
          "RALE_LOG_LEVEL_DSTORE",
          "RALE_LOG_LEVEL_NETWORK",
          "RALE_NODE_ZONE",
          "RALE_EXTERNAL_IP",
          "RALE_BOOTSTRAP_CLUSTER",
          "RALE_TRUSTED_NETWORKS");

  /** Returns a key's name, and then its alias if it has one. */
  public static List<String> names(String key) {
    String alias = ALIASES.get(key);
    return alias == null ? List.of(key) : List.of(key, alias);
  }

  /** Returns the environment variable for a name or an alias. */
  public static String variable(String name) {
    return "RALE_" + name.toUpperCase(Locale.ROOT);
  }

  public static String defaultOf(String key) {
    return Objects.requireNonNull(DEFAULTS.get(key), key);
  }

  public static Path defaultSocket(int ralePort) {
    return Path.of("/tmp/rale_" + ralePort + ".sock");
  }

  /** Returns the line that sets a key; null if there is none. */
  public @Nullable Line line(String key) {
    for (Line line : lines) {
      if (names(key).contains(line.key().toLowerCase(Locale.ROOT))) {
        return line;
      }
    }
    return null;
  }

  /** Returns the variables that are set and override a key. The first one counts. */
  public List<String> overriding(String key) {
    List<String> variables = new ArrayList<>();
    for (String name : names(key)) {
      String variable = variable(name);
      boolean hasOtherPurpose =
          LATER_VARIABLES.contains(variable)
              && (!variables.isEmpty() || (line(key) != null && expands(variable)));
      if (!environment.getOrDefault(variable, "").isEmpty() && !hasOtherPurpose) {
        variables.add(variable);
      }
    }
    return variables;
  }

  /** Whether a value in the file refers to this variable. */
  public boolean expands(String variable) {
    for (Line line : lines) {
      // Compiling the first regular expression takes milliseconds.
      if (line.value().contains(variable) && Expansion.variables(line.value()).contains(variable)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the key that has the address at which peers reach the node.
   *
   * <p>A cluster has recorded node_ip if both keys are set, so that one stays in force. Without
   * bind_ip, a node listens on loopback, and must neither fail to start nor open up unasked.
   */
  public String addressKey() {
    return !isSet("node_ip") && isSet("external_ip") && isSet("bind_ip")
        ? "external_ip"
        : "node_ip";
  }

  private boolean isSet(String key) {
    return line(key) != null || !overriding(key).isEmpty();
  }
}
