package org.rale.ralectrl.doctor;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.rale.request.NodeInfo;

/** Checks that the nodes run, that their number is right, and that they run the same programs. */
final class NodeChecks {
  private NodeChecks() {}

  static List<Finding> nodes(Cluster cluster) {
    Check check = new Check("nodes");
    if (cluster.leaderId() < 0 && !cluster.serving().isEmpty()) {
      check.problem(
          "there is no leader, so nothing can be written",
          "Bring the missing nodes back. Do not stop or restart one that runs.");
    }
    cluster.serving().stream()
        .map(node -> node.text("cluster_warning"))
        .filter(warning -> !warning.isEmpty())
        .distinct()
        .forEach(warning -> check.problem("two clusters claim the same node", warning));
    cluster.serving().stream()
        .map(node -> node.text("address_warning"))
        .filter(warning -> !warning.isEmpty())
        .findFirst()
        .ifPresent(warning -> check.warning("a node's new address is not recorded", warning));
    cluster.serving().stream()
        .map(node -> node.text("copy_warning"))
        .filter(warning -> !warning.isEmpty())
        .findFirst()
        .ifPresent(
            warning -> check.warning("a member's data directory was copied and started", warning));
    for (ExaminedNode node : cluster.nodes()) {
      Optional<NodeInfo> seen = cluster.observer().flatMap(observer -> observer.sees(node.id()));
      if (seen.filter(NodeInfo::lost).isPresent()) {
        check.problem(
            node.name() + " has lost acknowledged data, and the leader ignores it",
            "Stop raled there, and start it once with --rejoin.");
      } else if (!node.answers()) {
        silent(check, cluster, node, seen.filter(NodeInfo::online).isPresent());
      } else if (!node.text("state").equals("ok")) {
        reportUnhealthy(check, node);
      } else if (seen.filter(each -> each.lag() > NodeInfo.FAR_BEHIND).isPresent()) {
        check.warning(
            "%s lacks %d log entries".formatted(node.name(), seen.get().lag()),
            "If the number does not fall, check its disk and its network.");
      } else if (node.text("role").equals("learner")) {
        check.warning(
            node.name() + " does not vote yet",
            "It becomes a voter when it has caught up. If that takes long, see its log.");
      }
    }
    String leader = cluster.leader().map(ExaminedNode::name).orElse("");
    return check.orOk(
        "%s: running, and %s is the leader".formatted(ExaminedNode.names(cluster.nodes()), leader));
  }

  private static void silent(
      Check check, Cluster cluster, ExaminedNode node, boolean heardByOthers) {
    if (heardByOthers) {
      check.warning(
          "%s is in contact with the cluster, but was not checked: %s"
              .formatted(node.name(), node.failure()),
          "Check the route to it and the TLS settings here, raise --timeout, or run DOCTOR as root"
              + " on a node.");
    } else {
      check.silent(
          node,
          "%s does not answer: %s".formatted(node.name(), node.failure()),
          "Start that machine or, if it is up, see \"systemctl status raled\" and the firewall. "
              + new MembershipAdvice(cluster).replace(node));
    }
  }

  /** The node itself says what is wrong and what to do. */
  private static void reportUnhealthy(Check check, ExaminedNode node) {
    String message = "%s is in state %s".formatted(node.name(), node.text("state"));
    switch (node.text("state")) {
      case "starting" -> check.problem(message, "Wait until it has read its data.");
      case "stopping" -> check.problem(message, "Start it again when it has stopped.");
      default ->
          check.problem(
              message, node.text("problem").isEmpty() ? "See its log." : node.text("problem"));
    }
  }

  static List<Finding> voters(Cluster cluster) {
    Check check = new Check("voters");
    long voters = cluster.observer().map(node -> node.number("voters")).orElse(0L);
    String add = new MembershipAdvice(cluster).add();
    if (voters < 3) {
      check.warning(
          "a cluster of %d survives no failure".formatted(voters), "It needs three voters. " + add);
    } else if (voters % 2 == 0) {
      check.warning(
          "%d voters survive no more failures than %d".formatted(voters, voters - 1),
          add + " Or REMOVE one.");
    }
    return check.orOk("%d voters, of which a majority is %d".formatted(voters, voters / 2 + 1));
  }

  static List<Finding> versions(Cluster cluster) {
    Check check = new Check("versions");
    String upgrade = "Install the same package on all machines; it restarts the nodes one by one.";
    check.warning(
        cluster.serving(node -> !node.isRecent()),
        "an earlier release runs on %s, which reports no version, disk, sync times or security"
            + " settings",
        upgrade);
    Map<String, List<ExaminedNode>> byVersion =
        cluster.serving(ExaminedNode::isRecent).stream()
            .collect(Collectors.groupingBy(ExaminedNode::build, TreeMap::new, Collectors.toList()));
    if (byVersion.size() > 1) {
      check.warning(
          byVersion.entrySet().stream()
              .map(each -> each.getKey() + " (" + ExaminedNode.names(each.getValue()) + ")")
              .collect(Collectors.joining("; ", "the versions differ: ", "")),
          upgrade);
    }
    return check.orOk(String.join("", byVersion.keySet()));
  }
}
