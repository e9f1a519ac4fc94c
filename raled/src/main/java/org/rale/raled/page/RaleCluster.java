package org.rale.raled.page;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.rale.diagnosis.Cluster;
import org.rale.diagnosis.ExaminedNode;
import org.rale.raft.Member;
import org.rale.raled.members.NodeReport;
import org.rale.replica.ClusterView;
import org.rale.request.NodeInfo;

/**
 * The nodes of RALE.
 *
 * @param members empty if the node that was asked is in no cluster
 * @param self the node that was asked
 * @param pages by node id, the address of a member's own page if others can reach it
 * @param writesPerSecond -1 if that is not known
 */
record RaleCluster(
    Cluster members, ExaminedNode self, Map<Integer, String> pages, long writesPerSecond) {
  static final long UNKNOWN = -1;

  /**
   * @param others the reports of those that answered, by node id
   * @param latest the last report of a member, however old. It gives the address of its page, which
   *     the reader may reach even if this node can't
   * @param rate gets the highest committed index
   */
  static RaleCluster of(
      ClusterView view,
      NodeReport own,
      Map<Integer, NodeReport> others,
      IntFunction<Optional<NodeReport>> latest,
      LongUnaryOperator rate) {
    int ownId = view.self().nodeId();
    List<ExaminedNode> nodes = new ArrayList<>();
    Map<Integer, String> pages = new HashMap<>();
    for (Member each : view.membership().members()) {
      int id = each.id();
      String role = each.voter() ? "follower" : "learner";
      NodeInfo member =
          new NodeInfo(
              id, each.name(), each.host(), each.ralePort(), each.dstorePort(), role, false);
      nodes.add(examine(member, id == ownId ? own : others.get(id)));
      latest.apply(id).flatMap(last -> page(each, last)).ifPresent(page -> pages.put(id, page));
    }
    long committed = nodes.stream().mapToLong(node -> node.number("commit_index")).max().orElse(0);
    NodeInfo self = new NodeInfo(ownId, own.text("node_name"), "", 0, 0, "unknown", true);
    return new RaleCluster(
        new Cluster(nodes, ownId), examine(self, own), pages, rate.applyAsLong(committed));
  }

  /** A node that is out of service, or has just been added, does not know the current members. */
  Cluster examined() {
    return self.serves() && !members.serving().isEmpty() ? members : new Cluster(List.of(self));
  }

  private static ExaminedNode examine(NodeInfo member, @Nullable NodeReport report) {
    return report == null
        ? new ExaminedNode(member, Map.of(), List.of(), "", 0)
        : new ExaminedNode(member, report.fields(), report.members(), "", 0);
  }

  private static Optional<String> page(Member member, NodeReport report) {
    String ip = report.text("http_ip");
    // A port on the loopback interface is unreachable for the reader.
    if (ip.startsWith("127.") || ip.equals("::1")) {
      return Optional.empty();
    }
    // The link inherits the scheme of the page that shows it.
    return report.httpAddress(member.host()).map(address -> "//" + address + "/");
  }
}
