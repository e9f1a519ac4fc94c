package org.rale.diagnosis;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.rale.agentkeys.StoreNodes;
import org.rale.request.NodeInfo;

/**
 * What all members have said.
 *
 * @param nodes ordered by id
 * @param viewpoint the id of the node whose view counts if the leader has not answered; -1 for any
 */
public record Cluster(List<ExaminedNode> nodes, int viewpoint) {
  public Cluster {
    nodes = nodes.stream().sorted(Comparator.comparingInt(ExaminedNode::id)).toList();
  }

  public Cluster(List<ExaminedNode> nodes) {
    this(nodes, -1);
  }

  /** Returns the nodes whose figures count. */
  public List<ExaminedNode> serving() {
    return serving(_ -> true);
  }

  public List<ExaminedNode> serving(Predicate<ExaminedNode> condition) {
    return nodes.stream().filter(ExaminedNode::serves).filter(condition).toList();
  }

  /** Returns the leader according to the newest term that any node knows; -1 if there is none. */
  public long leaderId() {
    return serving().stream()
        .max(
            Comparator.<ExaminedNode>comparingLong(node -> node.number("term"))
                .thenComparingLong(node -> node.number("leader_id")))
        .map(node -> node.number("leader_id"))
        .orElse(-1L);
  }

  /** Returns the leader's name, whether or not it has answered. */
  public Optional<String> leaderName() {
    return nodes.stream().filter(node -> node.id() == leaderId()).map(ExaminedNode::name).findAny();
  }

  /** Returns the leader, if it has answered. */
  public Optional<ExaminedNode> leader() {
    long id = leaderId();
    return serving(node -> node.id() == id).stream().findFirst();
  }

  /** Returns the node whose view of the others is best, which is the leader if it has answered. */
  public Optional<ExaminedNode> observer() {
    return leader()
        .or(() -> serving(node -> node.id() == viewpoint).stream().findFirst())
        .or(() -> serving().stream().findFirst());
  }

  public StoreNodes storeNodes() {
    return new StoreNodes(
        nodes.stream().map(this::storeNode).toList(), new MembershipAdvice(this)::replaceServer);
  }

  private StoreNodes.Node storeNode(ExaminedNode node) {
    return StoreNodes.Node.of(seen(node), isOnline(node));
  }

  /** Returns what the {@link #observer} knows of a member. */
  public NodeInfo seen(ExaminedNode node) {
    return observer().flatMap(observer -> observer.sees(node.id())).orElse(node.member());
  }

  public boolean isOnline(ExaminedNode node) {
    return node.answers() || seen(node).online();
  }

  /** Whether the member is missing here because it runs in another cluster, as after a restore. */
  boolean hasLeft(ExaminedNode node) {
    return !node.otherCluster().isEmpty() && !isOnline(node);
  }

  public long voters() {
    return observer().map(node -> node.number("voters")).orElse(0L);
  }

  long votersOnline() {
    return storeNodes().voters().stream().filter(StoreNodes.Node::online).count();
  }

  /** Returns how many more voters may fail; negative if there is no majority. */
  long spareVoters() {
    // LIST does not say whether an offline member votes, so the total comes from STATUS.
    return votersOnline() - (voters() / 2 + 1);
  }

  /**
   * Returns for how long there has been this leader, or none; -1 if that is not known. The node
   * that has known the leader longest gives the best estimate of its age. Without a leader the
   * shortest time applies, since a node that is cut off has had no leader for long.
   */
  public long leaderKnownMs() {
    long id = leaderId();
    long term = leader().map(node -> node.number("term")).orElse(-1L);
    LongStream known =
        serving(node -> node.number("leader_id") == id).stream()
            .filter(node -> term < 0 || node.number("term") == term)
            .mapToLong(node -> node.number("leader_known_ms"))
            .filter(ms -> ms >= 0);
    return (id < 0 ? known.min() : known.max()).orElse(-1);
  }
}
