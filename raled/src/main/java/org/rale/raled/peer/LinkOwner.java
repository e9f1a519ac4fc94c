package org.rale.raled.peer;

import org.rale.wire.Handshake;
import org.rale.wire.PeerMessage;

/**
 * Receives the events of a {@link LinkHandler}, on the channel's event loop. For a dialled link,
 * that is the peer event loop, so the owner has handled an event before the next message is read.
 */
interface LinkOwner {
  /**
   * An accepted connection has sent its Hello, or a dialled one its Welcome or Refused. The owner
   * decides, now or later, with {@link LinkHandler#open}, {@link LinkHandler#refuse} or {@link
   * LinkHandler#part}.
   */
  void handshakeReceived(LinkHandler handler, Handshake handshake);

  /** A message has arrived on a dialled connection, ahead of the answer. */
  default void notified(LinkHandler handler, PeerMessage message) {}

  /** A dialled connection has ended without an answer. Called at most once. */
  default void handshakeFailed(LinkHandler handler, String reason) {}

  /**
   * A layer of a dialled connection has failed. Called at most once, instead of {@link
   * #handshakeFailed}.
   *
   * @param reason describes the other node, as in "its certificate has expired"
   */
  default void layerFailed(LinkHandler handler, Throwable cause, String reason) {}

  /** The two nodes have no protocol version in common. */
  void noCommonVersion(LinkHandler handler, String reason);

  /** The other node has rejected this node after the Welcome. The link is closed. */
  void parted(Link link, PeerMessage.Parting parting);

  void received(Link link, PeerMessage message);
}
