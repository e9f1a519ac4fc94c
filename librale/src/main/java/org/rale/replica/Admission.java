package org.rale.replica;

import java.util.Locale;
import java.util.Optional;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Message;
import org.rale.wire.Handshake;
import org.rale.wire.Handshake.Refusal;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.Identity;
import org.rale.wire.LeaseMessage;
import org.rale.wire.PeerMessage;

/**
 * Decides which nodes may talk to this one (S-06). The same rules hold for links in both directions
 * and for datagrams.
 *
 * <p>A node of the same cluster is let in even if the membership known here does not name it. That
 * membership may be out of date, and this node's vote may be needed (dissertation 4.1). Raft
 * decides what such a node may do.
 *
 * <p>A node with a known id but another disk is refused, because links and answers are matched by
 * node id. Each id has one disk: the one that the newest known membership names.
 */
public final class Admission {
  private Admission() {}

  /**
   * Judges a node that dialled this one and takes it for {@code hello.target()}. Returns the
   * refusal, or empty if the node is let in.
   */
  public static Optional<Refused> judge(ClusterView view, Handshake.Hello hello) {
    if (hello.target() != view.self().nodeId()) {
      return refuse(
          view,
          Refusal.WRONG_NODE,
          "this is node %d, not node %d: correct the address given for node %d",
          view.self().nodeId(),
          hello.target(),
          hello.target());
    }
    return judge(view, hello.sender());
  }

  /**
   * Judges the sender that a handshake or a datagram names. Returns the refusal, or empty if the
   * node is let in.
   */
  public static Optional<Refused> judge(ClusterView view, Identity peer) {
    Identity self = view.self();
    if (view.standing().mayHaveWrites() || view.standing().avoided().contains(peer)) {
      return refuse(
          view,
          Refusal.WRONG_NODE,
          "this copy of node %d may have another history of the cluster: erase nothing and see its"
              + " STATUS",
          self.nodeId());
    }
    if (view.superseded()) {
      return refuse(
          view,
          Refusal.WRONG_NODE,
          "this is a superseded copy of node %d: stop it, or start it with raled --rejoin"
              + " unless clients have written to it",
          self.nodeId());
    }
    if (peer.nodeId() == self.nodeId()) {
      return refuse(
          view,
          Refusal.SAME_ID,
          "both nodes have node_id %d: give one of them another id",
          self.nodeId());
    }
    if (self.isForeign(peer)) {
      return refuse(
          view,
          Refusal.OTHER_CLUSTER,
          "node %d is in cluster %016x and node %d in cluster %016x: erase nothing until you know"
              + " which of the two clusters has the right data",
          peer.nodeId(),
          peer.clusterId(),
          self.nodeId(),
          self.clusterId());
    }
    Optional<Member> known =
        view.membership().member(peer.nodeId()).or(() -> departing(view, peer.nodeId()));
    if (known.isPresent() && known.get().incarnation() != peer.incarnation()) {
      return refuse(
          view,
          Refusal.OTHER_INCARNATION,
          "node %d is known with another cluster.db, and may have forgotten a vote: start it with"
              + " raled --rejoin, or put its own data directory back; a new node needs an unused"
              + " node_id",
          peer.nodeId());
    }
    return Optional.empty();
  }

  /**
   * The refusal for a second process with the same node id and the same cluster.db, while the first
   * one is alive and linked.
   */
  public static Refused twin(ClusterView view, Identity peer) {
    return new Refused(
        view.self(),
        Refusal.SAME_ID,
        String.format(
            Locale.ROOT,
            "another process runs as node %d with the same cluster.db: its data directory was"
                + " copied, or is used twice. Stop one of the two, and REMOVE %d and ADD it again"
                + " if both have run"
                + "; first save any writes that only one of them has",
            peer.nodeId(),
            peer.nodeId()));
  }

  /**
   * Whether a message from a node that was let in counts.
   *
   * <p>An answer doesn't count if the membership names another disk for the sender's id: only that
   * disk remembers what was promised under this id (S-06). Requests always count, even those of a
   * leader or a candidate, because Raft judges them itself.
   */
  public static boolean takes(Membership membership, Identity sender, PeerMessage message) {
    return !isAnswer(message)
        || membership
            .member(sender.nodeId())
            .map(known -> known.incarnation() == sender.incarnation())
            .orElse(true);
  }

  /** Returns whether a candidate or a leader counts the message towards a majority. */
  private static boolean isAnswer(PeerMessage message) {
    return switch (message) {
      case PeerMessage.Raft(Message raft) -> isAnswer(raft);
      case PeerMessage.Leases(LeaseMessage leases) ->
          switch (leases) {
            case LeaseMessage.Noted _, LeaseMessage.Report _ -> true;
            case LeaseMessage.Renewed _, LeaseMessage.Summary _, LeaseMessage.Query _ -> false;
          };
      case PeerMessage.Forward _,
          PeerMessage.ForwardReply _,
          PeerMessage.ForwardLost _,
          PeerMessage.Members _,
          PeerMessage.StateDigest _,
          PeerMessage.Capacities _,
          PeerMessage.Locations _,
          PeerMessage.Moves _,
          PeerMessage.History _,
          PeerMessage.Duplicate _,
          PeerMessage.Call _,
          PeerMessage.Parting _,
          PeerMessage.KeepAlive _ ->
          false;
    };
  }

  private static boolean isAnswer(Message message) {
    return switch (message) {
      case Message.PreVoteResponse _,
          Message.VoteResponse _,
          Message.AppendResponse _,
          Message.HeartbeatResponse _,
          Message.SnapshotResponse _,
          Message.Syncing _ ->
          true;
      case Message.PreVoteRequest _,
          Message.VoteRequest _,
          Message.AppendRequest _,
          Message.Heartbeat _,
          Message.SnapshotPiece _,
          Message.ReadIndexRequest _,
          Message.ReadIndexResponse _,
          Message.TimeoutNow _,
          Message.Paused _ ->
          false;
    };
  }

  /**
   * The removed node with this id that still has to be told of its removal. If a node with an empty
   * disk comes under this id, it is not the one to be told, and is refused.
   */
  private static Optional<Member> departing(ClusterView view, int nodeId) {
    return view.candidates().stream()
        .filter(node -> node.id() == nodeId && node.incarnation() != 0)
        .findFirst();
  }

  private static Optional<Refused> refuse(
      ClusterView view, Refusal refusal, String reason, Object... arguments) {
    return Optional.of(
        new Refused(view.self(), refusal, String.format(Locale.ROOT, reason, arguments)));
  }
}
