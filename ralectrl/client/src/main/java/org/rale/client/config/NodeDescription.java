package org.rale.client.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.settings.RaledConf;

/**
 * The five values by which a cluster knows a node, as the node's configuration states them, or with
 * raled's defaults. They are not validated.
 */
public record NodeDescription(
    String id, String name, String ip, String ralePort, String dstorePort) {

  /**
   * Reads the file of any node.
   *
   * @param environment only for ${...}: its RALE_KEY variables may describe the caller's own node
   * @throws Failure if the file can't be read, or has none of these settings
   */
  public static NodeDescription read(Path file, Map<String, String> environment) throws Failure {
    ConfigFile config = ConfigFile.read(file, environment);
    String addressKey = new RaledConf(config.lines(), Map.of()).addressKey();
    NodeDescription node =
        new NodeDescription(
            value(config, "node_id"),
            value(config, "node_name"),
            or(config.written(addressKey), RaledConf.defaultOf("node_ip"))
                .replaceFirst("^\\[(.*)]$", "$1"),
            value(config, "rale_port"),
            value(config, "dstore_port"));
    if (!statesAny(config)) {
      throw Failure.usage(
          file + " describes no node",
          "Specify the new node's raled.conf, which sets node_id and node_ip.");
    }
    return node;
  }

  private static boolean statesAny(ConfigFile config) throws Failure {
    for (String key : List.of("node_id", "node_name", "node_ip", "external_ip", "dstore_port")) {
      if (!or(config.written(key), "").isEmpty()) {
        return true;
      }
    }
    return false;
  }

  private static String value(ConfigFile config, String key) throws Failure {
    return or(config.written(key), RaledConf.defaultOf(key));
  }

  private static String or(@Nullable String value, String otherwise) {
    return value == null || value.isEmpty() ? otherwise : value;
  }
}
