package org.rale.raled.peer;

import io.netty.channel.Channel;
import java.util.Optional;
import org.rale.raled.security.SecuritySettings;
import org.rale.replica.ClusterView;
import org.rale.wire.Handshake.Hello;
import org.rale.wire.Handshake.Refusal;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;
import org.rale.wire.PeerMessage.Parting;

/**
 * Finds out whether a caller from another cluster has this node as a member, or only tries to ADD
 * it (S-22). Confined to the peer event loop.
 *
 * <p>The caller says so in its reply to the refusal.
 */
final class Claims {
  private final PeerTable peers;

  Claims(PeerTable peers) {
    this.peers = peers;
  }

  /** The reply to a refusal by another cluster, which came from the address of this node id. */
  Refused reply(int nodeId) {
    ClusterView view = peers.view();
    return view.claims(nodeId)
        ? new Refused(view.self(), Refusal.OTHER_INCARNATION, "it is a member of this cluster")
        : denial();
  }

  /** The reply that claims no member. */
  Refused denial() {
    return new Refused(
        peers.view().self(), Refusal.OTHER_CLUSTER, "it is not a member of this cluster");
  }

  /** Refuses a link, and reports the caller's claim if it makes one. */
  void refuse(LinkHandler handler, Hello hello, Refused refused) {
    Identity self = peers.view().self();
    Channel channel = handler.channel();
    if (!self.isForeign(hello.sender())
        || peers.layers.missingLinkProtection(channel).isPresent()) {
      handler.refuse(refused);
      return;
    }
    boolean meant = hello.target() == self.nodeId();
    boolean credible = meant && isAuthenticated(channel);
    // Without TLS or a secret, any node can add an empty one, whatever require_auth says.
    boolean mayAdd = credible || (meant && peers.layers.security().settings().isOpen());
    handler.refuse(
        refused,
        (reply, call) ->
            peers.loop.execute(() -> {
              report(hello.sender(), credible, reply);
              call.filter(PeerMessage.Call.class::isInstance)
                  .map(PeerMessage.Call.class::cast)
                  .filter(it -> it.purpose() == PeerMessage.Call.Purpose.ADD ? mayAdd : credible)
                  .ifPresent(it -> peers.events().called(hello.sender(), it));
            }));
  }

  /**
   * Whether the other node has proved all that this node can check, despite {@code allow_plain}.
   * Any thread may call this.
   */
  boolean isAuthenticated(Channel channel) {
    SecuritySettings settings = peers.layers.security().settings();
    return settings.isOpen()
        ? !settings.requireAuth()
        : peers.layers.lacking(channel).isEmpty() && peers.callers.unknownNode(channel).isEmpty();
  }

  private void report(Identity caller, boolean credible, Optional<Parting> reply) {
    if (!peers.isClosed()
        && reply.isPresent()
        && reply.get().refusal() == Refusal.OTHER_INCARNATION) {
      peers.events().claimed(caller, credible);
    }
  }
}
