package org.rale.raled.config;

import static org.rale.raled.config.ConfigKeys.BOOTSTRAP_CLUSTER;
import static org.rale.raled.config.ConfigKeys.CLUSTER_MEMBERS;
import static org.rale.raled.config.ConfigKeys.NODE_ID;
import static org.rale.raled.config.ConfigKeys.NODE_IP;
import static org.rale.raled.config.ConfigKeys.NODE_NAME;
import static org.rale.raled.config.ConfigKeys.RALE_PORT;

import java.util.Optional;
import org.rale.settings.ValueSyntax;

/**
 * Decides whether {@code bootstrap_cluster} makes a node found a cluster. The key is easily copied
 * to every node's file, and each would then found its own. So it yields to any other setting that
 * gives the cluster another origin.
 */
final class BootstrapRule {
  private BootstrapRule() {}

  static boolean foundsAlone(Settings settings) {
    return settings.get(BOOTSTRAP_CLUSTER) && objection(settings).isEmpty();
  }

  /** Returns a sentence that says why the key, if it is on, has no effect. */
  static Optional<String> objection(Settings settings) {
    if (!settings.get(CLUSTER_MEMBERS).isEmpty()) {
      return Optional.of("The nodes of cluster_members found the cluster together.");
    }
    if (ValueSyntax.bool(text(settings, "join_cluster")).orElse(false)) {
      return Optional.of("join_cluster is on too, so this node waits for ralectrl ADD.");
    }
    String members = settings.text(CLUSTER_MEMBERS);
    int comma = members.indexOf(',');
    if (comma >= 0 && !isSelf(members.substring(0, comma).strip(), settings)) {
      return Optional.of(
          "Only the first node of cluster_members founds the cluster, so this one waits for"
              + " ralectrl ADD.");
    }
    if (comma < 0 && settings.get(NODE_ID) != 1 && !text(settings, "cluster_size").matches("1?")) {
      return Optional.of(
          "With a cluster_size above 1, only node 1 founds the cluster, so this one waits for"
              + " ralectrl ADD.");
    }
    return Optional.empty();
  }

  /** Returns true for {@code cluster_size = 1}, which only the C project's files have. */
  static boolean declaresSingleNode(Settings settings) {
    return text(settings, "cluster_size").equals("1");
  }

  private static String text(Settings settings, String key) {
    return ConfigKeys.find(key).map(settings::text).orElseThrow();
  }

  /**
   * @param member in the C project's form, name:ip:rale_port
   */
  private static boolean isSelf(String member, Settings settings) {
    return member.startsWith(settings.get(NODE_NAME) + ":")
        || member
            .replace("[", "")
            .replace("]", "")
            .endsWith(":" + settings.get(NODE_IP) + ":" + settings.get(RALE_PORT));
  }
}
