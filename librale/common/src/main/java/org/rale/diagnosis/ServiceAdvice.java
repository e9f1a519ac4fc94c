package org.rale.diagnosis;

import java.util.List;

/**
 * The commands that control a node, which depend on how it was started. FILE stands for the node's
 * configuration.
 *
 * @param restartEach ends a sentence
 */
record ServiceAdvice(
    String start, String stop, String raled, List<String> showLog, String restartEach) {
  private static final ServiceAdvice SYSTEMD =
      new ServiceAdvice(
          "systemctl start raled",
          "systemctl stop raled",
          "raled",
          List.of("journalctl -u raled -n 50"),
          "run rale-restart on each.");

  private static final ServiceAdvice BY_HAND =
      new ServiceAdvice(
          "ralectrl START --config FILE",
          "ralectrl STOP --config FILE",
          "raled --config FILE",
          List.of(),
          "restart them one at a time.");

  /** A node that does not answer was probably started like the others. */
  static ServiceAdvice of(ExaminedNode node, Cluster cluster) {
    return node.answers() ? of(List.of(node)) : of(cluster);
  }

  static ServiceAdvice of(Cluster cluster) {
    return of(cluster.nodes().stream().filter(ExaminedNode::answers).toList());
  }

  private static ServiceAdvice of(List<ExaminedNode> nodes) {
    return !nodes.isEmpty() && nodes.stream().allMatch(node -> node.text("systemd").equals("false"))
        ? BY_HAND
        : SYSTEMD;
  }
}
