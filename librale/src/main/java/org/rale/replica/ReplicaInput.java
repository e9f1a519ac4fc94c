package org.rale.replica;

import org.rale.clusterdb.Lack;
import org.rale.raft.Location;
import org.rale.request.Request;
import org.rale.wire.Handshake;
import org.rale.wire.HandshakeCodec;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/** An event that a node has to handle. */
public sealed interface ReplicaInput {

  /** An event that the transport reports: a message from another node, or news of a link. */
  sealed interface OfPeers extends ReplicaInput {}

  /** One tick of the clock has passed. */
  record Tick() implements ReplicaInput {}

  /**
   * The process was stopped or suspended, or a garbage collection took long. The gap counts as
   * silence of this node, not of the leader (S-13). If this node leads, it goes on, unless the gap
   * was at least as long as the longest election timeout.
   */
  record Woke(int missedTicks) implements ReplicaInput {}

  /**
   * A message from another node arrived.
   *
   * @param sender as named by the handshake of the link, or by the datagram itself
   */
  record FromPeer(Identity sender, PeerMessage message) implements OfPeers {}

  /**
   * A link to or from the node passed its handshake.
   *
   * @param version the protocol version that both sides use
   */
  record LinkUp(Identity peer, int priority, int version) implements OfPeers {
    /** Reports a link with a node of this release. */
    public LinkUp(Identity peer, int priority) {
      this(peer, priority, HandshakeCodec.VERSION);
    }
  }

  /** A link that this node has dialled at this address is open. */
  record Reached(int nodeId, Location at) implements OfPeers {}

  /** The last link to the node is gone. The last messages may be lost. */
  record LinkDown(int nodeId) implements OfPeers {}

  /**
   * A link to the node broke, but another one remains open. The last messages in both directions
   * may be lost.
   */
  record LinkBroke(int nodeId) implements OfPeers {}

  /** Datagrams between this node and the other one started or stopped getting through. */
  record PathChanged(int nodeId) implements OfPeers {}

  /**
   * A forwarded request was not sent, because the link to the node was full.
   *
   * @param id that of its {@link PeerMessage.Forward}
   */
  record ForwardDropped(int nodeId, long id) implements OfPeers {}

  /** A link to the node could not be made. */
  record LinkFailed(int nodeId, String reason) implements OfPeers {}

  /** The dialled node answered, but refused the link. */
  record LinkRefused(int nodeId, Handshake.Refused refused) implements OfPeers {}

  /**
   * A node of another cluster has called this one as if it were a member there.
   *
   * @param proven whether the caller is authenticated, and its membership names this node's id
   */
  record Claimed(Identity caller, boolean proven) implements OfPeers {}

  /** See {@link org.rale.PeerEvents#called}. */
  record Called(Identity caller, PeerMessage.Call call) implements OfPeers {}

  /** See {@link org.rale.PeerEvents#listensAt}. */
  record ListensAt(String host) implements OfPeers {}

  /**
   * A client sent a request.
   *
   * @param token returned with the reply
   * @param connection the client's connection. Its requests take effect as if they ran one by one;
   *     {@link #ALONE}: the request has no others to be ordered with
   * @param timeoutMs after this time the client is told that time ran out
   */
  record Submit(long token, long connection, Request request, int timeoutMs)
      implements ReplicaInput {
    /** The connection of a request that runs alone, or that needs no order. */
    public static final long ALONE = 0;

    public Submit(long token, Request request, int timeoutMs) {
      this(token, ALONE, request, timeoutMs);
    }
  }

  /** The disk task with this number is done. */
  record DiskDone(long sequence) implements ReplicaInput {}

  /**
   * The compaction with this number was given up, because there is no room for a second file.
   *
   * @param why the reason, with figures
   */
  record NoRoom(long sequence, Lack lack, String why) implements ReplicaInput {}

  /**
   * The disk is full, or the system lacks something else that a file needs. The disk tasks wait and
   * are tried again until there is room.
   *
   * @param why the reason, with figures
   */
  record DiskFull(Lack lack, String why) implements ReplicaInput {}

  /** The node is to shut down: it hands leadership over and takes no new requests. */
  record Leave() implements ReplicaInput {}
}
