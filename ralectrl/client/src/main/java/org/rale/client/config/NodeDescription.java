package org.rale.client.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;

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
    String external = config.honorsExternalIp() ? config.written(List.of("external_ip")) : null;
    NodeDescription node =
        new NodeDescription(
            or(config.written(List.of("node_id")), "1"),
            or(config.written(List.of("node_name")), "default"),
            or(config.written(List.of("node_ip")), or(external, "127.0.0.1"))
                .replaceFirst("^\\[(.*)]$", "$1"),
            or(config.written(List.of("rale_port")), NodeAddresses.DEFAULT_PORT),
            or(config.written(List.of("dstore_port")), NodeAddresses.DEFAULT_DSTORE_PORT));
    if (!statesAny(config)) {
      throw Failure.usage(
          file + " describes no node",
          "Specify the new node's raled.conf, which sets node_id and node_ip.");
    }
    return node;
  }

  private static boolean statesAny(ConfigFile config) throws Failure {
    for (String key : List.of("node_id", "node_name", "node_ip", "external_ip", "dstore_port")) {
      if (!or(config.written(List.of(key)), "").isEmpty()) {
        return true;
      }
    }
    return false;
  }

  private static String or(@Nullable String value, String otherwise) {
    return value == null || value.isEmpty() ? otherwise : value;
  }
}
