package org.rale.raled.peer;

import org.rale.raled.security.Layers;
import org.rale.wire.Handshake;
import org.rale.wire.PeerMessage;

/**
 * Receives the events of a {@link LinkHandler}, on the channel's event loop. For a link that this
 * node dialled, that is the peer event loop, so the owner has handled an event before the next
 * message is read.
 */
interface LinkOwner {

  /**
   * The other node dialled and sent its Hello. The owner answers, now or later, by calling {@link
   * LinkHandler#open} or {@link LinkHandler#refuse}.
   */
  void helloReceived(LinkHandler handler, Handshake.Hello hello);

  /** The node that this one dialled answered with Welcome or Refused. */
  void answerReceived(LinkHandler handler, Handshake answer);

  /** The node that this one dialled was reached, but the handshake failed. Called at most once. */
  void handshakeFailed(LinkHandler handler, String reason);

  /**
   * A layer around the link, such as TLS, did not come about. Called at most once, instead of
   * {@link #handshakeFailed}, for a node that this one dialled.
   *
   * @param reason about the other node, as in "its certificate has expired"
   */
  void layerFailed(LinkHandler handler, Layers.Layer layer, String reason);

  /**
   * The two nodes have no common version of the protocol.
   *
   * @param sentence the reason, as a sentence for the operator
   */
  void noCommonVersion(LinkHandler handler, String sentence);

  /** The node that dialled rejects this one after its Welcome. The link is closed. */
  void parted(Link link, PeerMessage.Parting parting);

  void received(Link link, PeerMessage message);
}
