package org.rale.replica;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.wire.CompletedMove;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;
import org.rale.wire.PeerMessage.Call.Purpose;
import org.rale.wire.PeerMessage.History;

/**
 * What the network code has to know about the cluster: who this node is, which nodes it should be
 * linked to, and which ones to trust. Immutable; a new one is published at each change.
 *
 * @param candidates nodes that are asked to join and are in no membership yet, with incarnation 0;
 *     and removed nodes that still have to be told, with their own incarnation
 * @param leaderId -1 if no leader is known
 * @param outdated whether a newer membership is known, which does not name this node
 * @param locations see {@link #locationsOf}; by node id, and only for members that have several
 * @param moves the latest move of each member that has made one
 * @param superseded whether another disk has taken this node's place (S-24). It then has no peers
 */
public record ClusterView(
    Identity self,
    Membership membership,
    List<Member> candidates,
    int leaderId,
    long term,
    boolean outdated,
    Map<Integer, List<Location>> locations,
    List<CompletedMove> moves,
    boolean superseded,
    Standing standing) {
  /**
   * How this node stands to other histories of its cluster (S-24).
   *
   * @param report null if it knows of no move
   * @param avoided the members that deny its move
   * @param mayHaveWrites whether it is superseded, but may have writes that the member lacks
   */
  public record Standing(@Nullable History report, List<Identity> avoided, boolean mayHaveWrites) {
    public Standing {
      avoided = List.copyOf(avoided);
    }
  }

  public ClusterView {
    candidates = List.copyOf(candidates);
    locations = Collections.unmodifiableMap(new TreeMap<>(locations));
    moves = List.copyOf(moves);
  }

  /** Creates a view that says nothing about this node's history. */
  public ClusterView(
      Identity self,
      Membership membership,
      List<Member> candidates,
      int leaderId,
      long term,
      boolean outdated,
      Map<Integer, List<Location>> locations,
      List<CompletedMove> moves,
      boolean superseded) {
    this(
        self,
        membership,
        candidates,
        leaderId,
        term,
        outdated,
        locations,
        moves,
        superseded,
        new Standing(null, List.of(), false));
  }

  /** Creates a view in which no move has been completed. */
  public ClusterView(
      Identity self,
      Membership membership,
      List<Member> candidates,
      int leaderId,
      long term,
      boolean outdated,
      Map<Integer, List<Location>> locations) {
    this(self, membership, candidates, leaderId, term, outdated, locations, List.of(), false);
  }

  /** Creates a view in which each node has only its recorded address. */
  public ClusterView(
      Identity self,
      Membership membership,
      List<Member> candidates,
      int leaderId,
      long term,
      boolean outdated) {
    this(self, membership, candidates, leaderId, term, outdated, Map.of());
  }

  /** Creates a view that is not outdated. */
  public ClusterView(
      Identity self, Membership membership, List<Member> candidates, int leaderId, long term) {
    this(self, membership, candidates, leaderId, term, false);
  }

  /**
   * Whether this node can say that the other one belongs to its cluster (S-22). A candidate does
   * not, and a removed node does not speak for the cluster.
   */
  public boolean claims(int nodeId) {
    return !outdated && membership.contains(self.nodeId()) && membership.contains(nodeId);
  }

  /** What to tell a node of another cluster that answers at the address of this peer (S-22). */
  public Optional<PeerMessage.Call> callTo(int nodeId) {
    if (claims(nodeId)) {
      return leaderId < 0
          ? Optional.empty()
          : Optional.of(new PeerMessage.Call(Purpose.MEMBER_OF_WORKING_CLUSTER));
    }
    return candidates.stream()
        .filter(node -> node.id() == nodeId && node.incarnation() == 0)
        .findFirst()
        .map(_ -> new PeerMessage.Call(Purpose.ADD));
  }

  /** What to tell a caller that gets no link, in case a move has left its disk behind (S-24). */
  public Optional<PeerMessage.Moves> moveOf(Identity caller) {
    return moves.stream()
        .filter(move -> move.concerns(caller) && caller.clusterId() == self.clusterId())
        .findFirst()
        .map(move -> new PeerMessage.Moves(0, false, List.of(move)));
  }

  /** What to tell a node of this cluster in a handshake, if this node knows of any move. */
  public Optional<History> historyFor(Identity other, History.Path path) {
    return Optional.ofNullable(standing.report())
        .filter(_ ->
            !superseded && other.clusterId() == self.clusterId() && other.nodeId() != self.nodeId())
        .map(report -> report.by(path));
  }

  /** The nodes to hold links to: all members and candidates except this node itself. */
  public List<Member> peers() {
    return java.util.stream.Stream.concat(
            membership.members().stream(),
            candidates.stream().filter(node -> !membership.contains(node.id())))
        .filter(node -> !superseded && node.id() != self.nodeId())
        .toList();
  }

  /** The one of {@link #peers} with this id. */
  public Optional<Member> peer(int nodeId) {
    return peers().stream().filter(node -> node.id() == nodeId).findFirst();
  }

  /**
   * Where to dial one of the {@link #peers}, in the order in which to try. The recorded address is
   * among them; the others are those to which the member may have moved.
   */
  public List<Location> locationsOf(Member peer) {
    return locations.getOrDefault(peer.id(), List.of(peer.location()));
  }
}
