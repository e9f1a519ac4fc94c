package org.rale.ralectrl.doctor;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.rale.diagnosis.Cluster;
import org.rale.diagnosis.ExaminedNode;
import org.rale.diagnosis.StoreDiagnosis;

/** Checks that the nodes run, that their number is right, and that they run the same programs. */
final class NodeChecks {
  private NodeChecks() {}

  static List<CheckResult> nodes(Cluster cluster) {
    Check check = new Check("nodes").with(new StoreDiagnosis(cluster).nodes());
    String leader = cluster.leader().map(ExaminedNode::name).orElse("");
    return check.orOk(
        "%s: running, and %s is the leader".formatted(ExaminedNode.names(cluster.nodes()), leader));
  }

  static List<CheckResult> voters(Cluster cluster) {
    Check check = new Check("voters").with(new StoreDiagnosis(cluster).voters());
    long voters = cluster.voters();
    return check.orOk("%d voters, of which a majority is %d".formatted(voters, voters / 2 + 1));
  }

  static List<CheckResult> versions(Cluster cluster) {
    Check check = new Check("versions");
    Map<String, List<ExaminedNode>> byVersion =
        cluster.serving().stream()
            .collect(Collectors.groupingBy(ExaminedNode::build, TreeMap::new, Collectors.toList()));
    if (byVersion.size() > 1) {
      check.warning(
          byVersion.entrySet().stream()
              .map(each -> each.getKey() + " (" + ExaminedNode.names(each.getValue()) + ")")
              .collect(Collectors.joining("; ", "the versions differ: ", "")),
          "Install the same package on all machines; it restarts the nodes one by one.");
    }
    return check.orOk(String.join("", byVersion.keySet()));
  }
}
