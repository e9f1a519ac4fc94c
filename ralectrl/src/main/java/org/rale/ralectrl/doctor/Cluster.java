package org.rale.ralectrl.doctor;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.rale.postgres.StoreNodes;
import org.rale.request.NodeInfo;

/**
 * What all members have said.
 *
 * @param nodes ordered by id
 */
record Cluster(List<ExaminedNode> nodes) {
  Cluster {
    nodes = nodes.stream().sorted(Comparator.comparingInt(ExaminedNode::id)).toList();
  }

  /** Returns the nodes whose figures count. */
  List<ExaminedNode> serving() {
    return serving(node -> true);
  }

  List<ExaminedNode> serving(Predicate<ExaminedNode> condition) {
    return nodes.stream().filter(ExaminedNode::serves).filter(condition).toList();
  }

  /** Returns the leader according to the newest term that any node knows; -1 if there is none. */
  long leaderId() {
    return serving().stream()
        .max(
            Comparator.<ExaminedNode>comparingLong(node -> node.number("term"))
                .thenComparingLong(node -> node.number("leader_id")))
        .map(node -> node.number("leader_id"))
        .orElse(-1L);
  }

  /** Returns the leader, if it has answered. */
  Optional<ExaminedNode> leader() {
    long id = leaderId();
    return serving(node -> node.id() == id).stream().findFirst();
  }

  /** Returns the node whose view of the others is best: the leader, or else any. */
  Optional<ExaminedNode> observer() {
    return leader().or(() -> serving().stream().findFirst());
  }

  StoreNodes storeNodes() {
    return new StoreNodes(
        nodes.stream().map(this::storeNode).toList(), new MembershipAdvice(this)::replaceServer);
  }

  private StoreNodes.Node storeNode(ExaminedNode node) {
    NodeInfo seen = observer().flatMap(observer -> observer.sees(node.id())).orElse(node.member());
    return StoreNodes.Node.of(seen, node.answers() || seen.online());
  }
}
