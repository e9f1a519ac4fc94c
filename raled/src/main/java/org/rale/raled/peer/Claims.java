package org.rale.raled.peer;

import io.netty.channel.Channel;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.rale.raled.security.SecuritySettings;
import org.rale.replica.ClusterView;
import org.rale.wire.Datagram;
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
 * <p>The caller says so in its reply to the refusal. Releases before 0.5 don't reply, but give two
 * other signs: only members are sent datagrams, and only they are dialled by more than one node.
 */
final class Claims {
  private static final long RECENT_NANOS = TimeUnit.MILLISECONDS.toNanos(Backoff.LAST_MS * 3 / 2);

  private record Sign(Identity sender, long nanos) {}

  private final PeerTable peers;
  private @Nullable Sign lastDatagram;
  private @Nullable Sign lastSilentCall;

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
            peers.loop.execute(
                () -> {
                  report(hello.sender(), credible, reply);
                  call.filter(PeerMessage.Call.class::isInstance)
                      .map(PeerMessage.Call.class::cast)
                      .filter(
                          it -> it.purpose() == PeerMessage.Call.Purpose.ADD ? mayAdd : credible)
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
    if (peers.isClosed()) {
      return;
    }
    if (reply.isEmpty()) {
      peers.events().claimed(caller, credible && showsMembership(caller));
      if (credible) {
        lastSilentCall = new Sign(caller, peers.nanos());
      }
    } else if (reply.get().refusal() == Refusal.OTHER_INCARNATION) {
      peers.events().claimed(caller, credible);
    }
  }

  private boolean showsMembership(Identity caller) {
    return recent(lastDatagram).filter(caller::equals).isPresent()
        || recent(lastSilentCall)
            .filter(other -> !other.isForeign(caller) && other.nodeId() != caller.nodeId())
            .isPresent();
  }

  private Optional<Identity> recent(@Nullable Sign sign) {
    return Optional.ofNullable(sign)
        .filter(it -> peers.nanos() - it.nanos() <= RECENT_NANOS)
        .map(Sign::sender);
  }

  /** Takes note of a dropped datagram. On a secured node it proves nothing. */
  void dropped(Datagram datagram) {
    if (peers.isStarted()
        && peers.layers.security().settings().isOpen()
        && datagram.target() == peers.view().self().nodeId()) {
      lastDatagram = new Sign(datagram.sender(), peers.nanos());
    }
  }
}
