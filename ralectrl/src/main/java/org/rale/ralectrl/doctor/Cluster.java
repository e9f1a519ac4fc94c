package org.rale.ralectrl.doctor;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * What all members have said.
 *
 * @param nodes ordered by id
 */
record Cluster(List<Node> nodes) {
  Cluster {
    nodes = nodes.stream().sorted(Comparator.comparingInt(Node::id)).toList();
  }

  /** Returns the nodes whose figures count. */
  List<Node> serving() {
    return serving(node -> true);
  }

  List<Node> serving(Predicate<Node> condition) {
    return nodes.stream().filter(Node::serves).filter(condition).toList();
  }

  /** Returns the leader according to the newest term that any node knows; -1 if there is none. */
  long leaderId() {
    return serving().stream()
        .max(
            Comparator.<Node>comparingLong(node -> node.number("term"))
                .thenComparingLong(node -> node.number("leader_id")))
        .map(node -> node.number("leader_id"))
        .orElse(-1L);
  }

  /** Returns the leader, if it has answered. */
  Optional<Node> leader() {
    long id = leaderId();
    return serving(node -> node.id() == id).stream().findFirst();
  }

  /** Returns the node whose view of the others is best: the leader, or else any. */
  Optional<Node> observer() {
    return leader().or(() -> serving().stream().findFirst());
  }
}
