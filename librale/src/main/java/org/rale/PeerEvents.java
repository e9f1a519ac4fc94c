package org.rale;

import org.rale.raft.Location;
import org.rale.wire.Handshake;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/**
 * Receives what a {@link Transport} reports: messages from peers, and changes of the links to them.
 * Any thread may call these methods, and none of them blocks.
 */
public interface PeerEvents {

  /**
   * Passes on a message from a peer.
   *
   * @param sender the identity from the handshake of the link, or from the datagram itself
   * @return false if the node is overloaded and has dropped the message
   */
  boolean received(Identity sender, PeerMessage message);

  /**
   * Reports a new link that has passed its handshake, whichever side dialled. Must be called before
   * {@link #received} passes on anything from this link, except {@link PeerMessage.Members}, {@link
   * PeerMessage.Moves}, {@link PeerMessage.History} and {@link PeerMessage.Duplicate}.
   *
   * @param priority the peer's node_priority, 1 to 100
   * @param version the protocol version that both sides use, see {@link Handshake.Hello}
   */
  void linkUp(Identity peer, int priority, int version);

  /**
   * Reports where this node has dialled a link, after {@link #linkUp}. A member's new address is
   * recorded only when the other nodes have reported it.
   *
   * @param at one of {@link org.rale.replica.ClusterView#locationsOf}
   */
  default void reached(int nodeId, Location at) {}

  /** Reports that the last link to the node is gone. */
  void linkDown(int nodeId);

  /**
   * Reports that a link to the node broke while another one remains. The latest messages in both
   * directions may be lost.
   */
  void linkBroke(int nodeId);

  /**
   * Reports that datagrams have begun or ceased to get through between this node and the peer.
   * Round-trip times that were measured before no longer apply.
   */
  void pathChanged(int nodeId);

  /**
   * Reports that the forwarded request with this number was not sent, because the link to the node
   * was full.
   *
   * @param id the number of the {@link PeerMessage.Forward}
   */
  void forwardDropped(int nodeId, long id);

  /**
   * Reports that this node could not connect to the peer.
   *
   * @param reason for people to read
   */
  void linkFailed(int nodeId, String reason);

  /** Reports that the peer answered the handshake with a refusal. */
  void linkRefused(int nodeId, Handshake.Refused refused);

  /**
   * Reports that a node of another cluster was refused, which seems to have a member at this node's
   * address. Report each call: a claim counts only if it is repeated for two seconds.
   *
   * @param proven whether the caller is authenticated as a node, and {@linkplain
   *     org.rale.replica.ClusterView#claims claims} this node's id. Such a claim can stop this
   *     node; any other causes only a warning
   */
  default void claimed(Identity caller, boolean proven) {}

  /**
   * Reports why an authenticated node of another cluster has dialled this node's id. Report each
   * call.
   *
   * @param call the caller's {@link org.rale.replica.ClusterView#callTo}
   */
  default void called(Identity caller, PeerMessage.Call call) {}

  /**
   * Reports an address at which this node listens, and from which it has reached a peer on another
   * machine. A node whose configured host is the loopback offers the first such address to its
   * peers.
   */
  default void listensAt(String host) {}
}
