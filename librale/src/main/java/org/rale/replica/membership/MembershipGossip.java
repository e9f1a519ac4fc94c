package org.rale.replica.membership;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.rale.raft.Membership;
import org.rale.replica.node.NodeContext;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage.Members;

/**
 * Learns from other nodes which membership is committed, if this node's log does not have it yet,
 * and tells them what this node knows.
 *
 * <p>A member may have been away while a node was removed, emptied and added again. It knows only
 * that node's former disk, so it refuses the present one, which may even lead now (S-06). A node
 * that has just been added is in the same position, because its log begins when the members had
 * disks that are gone now.
 *
 * <p>So nodes tell each other over their links. If all nodes that this one knows were replaced, it
 * has no link. Then each of them introduces itself by a committed membership that names its disk.
 * What this node learns decides which nodes it links to and lets in, at which address and with
 * which disk. Raft goes by the log alone.
 *
 * <p>Votes stay safe, although a stored vote names a node and not its disk. A node is added only
 * after its removal is committed. So a term for which its new disk asks for votes is later than any
 * that the old one can win.
 */
public final class MembershipGossip {
  /**
   * How long to remember a node that introduced itself and is not linked, in milliseconds. It is
   * linked by then, or will introduce itself again.
   */
  private static final long LINKING_MS = 5_000;

  private record Heard(Identity from, Members news, long tick) {}

  private final NodeContext context;
  private final long linkingTicks;

  /**
   * What other nodes told, by node id. It is forgotten with the last link to the node, which tells
   * it again when it is linked.
   */
  private final Map<Integer, Heard> heard = new HashMap<>();

  /**
   * The membership that all linked nodes were last told. Nodes that are linked later are told then.
   */
  private Membership told;

  public MembershipGossip(NodeContext context) {
    this.context = context;
    this.linkingTicks = context.config.ticks(LINKING_MS);
    this.told = settled().membership();
  }

  public void hear(Identity from, Members news) {
    if (!isLinked(from) && !introduces(from, news)) {
      // The link is gone by now, so nothing would remove this again.
      return;
    }
    Heard before = heard.get(from.nodeId());
    if (before == null || news.index() > before.news().index()) {
      heard.put(from.nodeId(), new Heard(from, news, context.now()));
      context.viewChanged();
    }
  }

  private boolean isLinked(Identity node) {
    return context
        .links
        .peer(node.nodeId())
        .filter(peer -> peer.incarnation() == node.incarnation())
        .isPresent();
  }

  /**
   * Whether the sender introduces itself: it is refused because its id is known with another disk,
   * and its disk is the newer one. A disk that was emptied is in no cluster, and one that was
   * replaced knows no newer membership.
   */
  private boolean introduces(Identity sender, Members news) {
    boolean isRefused =
        newest()
            .member(sender.nodeId())
            .filter(known -> known.incarnation() != sender.incarnation())
            .isPresent();
    return isRefused
        && sender.clusterId() == context.identity().clusterId()
        && names(news.membership(), sender)
        && isAhead(news);
  }

  /** No link to the node is left. */
  public void forget(Identity from) {
    Heard last = heard.get(from.nodeId());
    if (last != null && last.from().incarnation() == from.incarnation()) {
      heard.remove(from.nodeId());
      context.viewChanged();
    }
  }

  public void tick() {
    if (heard.values().removeIf(this::isExpired)) {
      context.viewChanged();
    }
  }

  /** Whether any gossip came from a node without a link, and so is due to expire. */
  public boolean hasStrangers() {
    for (var each : heard.values()) {
      if (!isLinked(each.from())) {
        return true;
      }
    }
    return false;
  }

  private boolean isExpired(Heard each) {
    return context.now() - each.tick() > linkingTicks && !isLinked(each.from());
  }

  /**
   * The newest known membership, if it names this node's disk.
   *
   * <p>If it does not, this node was removed. Then the result has the members that this node's log
   * knows, each with the address and disk that the newest membership has for it. So this node still
   * calls them and is told of its removal, and lets in those that may add it again.
   */
  public Membership newest() {
    Membership own = context.membership();
    Optional<Members> news = news();
    if (news.isEmpty()) {
      return own;
    }
    Membership newer = news.get().membership();
    return names(newer, context.identity()) ? newer : updated(own, newer);
  }

  /** Whether another node has told of a newer membership that does not name this node's disk. */
  public boolean isLeftOut() {
    return news().filter(news -> !names(news.membership(), context.identity())).isPresent();
  }

  private Optional<Members> news() {
    return heard.values().stream()
        .filter(each -> isOfThisCluster(each.from()))
        .map(Heard::news)
        .filter(this::isAhead)
        .max(Comparator.comparingLong(Members::index));
  }

  /**
   * Whether the node is in this node's cluster. If it was in none when it was linked, it has joined
   * this one since, or the link would be gone.
   */
  private boolean isOfThisCluster(Identity node) {
    Identity self = context.identity();
    return self.inCluster() && (!node.inCluster() || node.clusterId() == self.clusterId());
  }

  private Membership updated(Membership known, Membership newer) {
    return new Membership(
        known.members().stream()
            .map(member ->
                member.id() == context.nodeId() ? member : newer.member(member.id()).orElse(member))
            .toList());
  }

  /**
   * Whether this node's log lacks the entry that brought this membership. That entry is committed.
   * So if the log has another one at its index, that one will be cut.
   */
  private boolean isAhead(Members news) {
    return news.index() > context.raft().appliedIndex()
        && context.raft().termAt(news.index()) != news.term();
  }

  private static boolean names(Membership membership, Identity self) {
    return membership
        .member(self.nodeId())
        .filter(member -> member.incarnation() == self.incarnation())
        .isPresent();
  }

  /**
   * Tells a node that was just linked. Even one in no cluster is told, because it may be about to
   * join this one and to read its log.
   */
  public void tell(int peer) {
    if (context.identity().inCluster()) {
      context.out.send(peer, settled());
    }
  }

  /** Tells all linked nodes, if another membership is known to be committed by now. */
  public void tellAll() {
    Members news = settled();
    if (!news.membership().equals(told)) {
      told = news.membership();
      context.links.all().forEach(peer -> context.out.send(peer.nodeId(), news));
    }
  }

  private Members settled() {
    long index = context.raft().settledIndex();
    return new Members(index, context.raft().termAt(index), context.raft().membershipAt(index));
  }
}
