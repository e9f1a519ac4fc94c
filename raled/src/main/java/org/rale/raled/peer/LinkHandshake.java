package org.rale.raled.peer;

import io.netty.channel.Channel;
import java.util.Optional;
import org.rale.raled.peer.udp.TransportCounters.Drop;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/**
 * Takes one connection through its handshake, and then passes its messages on. Confined to the peer
 * event loop, except for the methods of {@link LinkOwner}.
 */
abstract sealed class LinkHandshake implements LinkOwner
    permits InboundHandshake, OutboundHandshake {
  final PeerLinks links;
  final PeerTable peers;

  LinkHandshake(PeerLinks links) {
    this.links = links;
    this.peers = links.peers;
  }

  /** A new view has confirmed the provisional link. */
  abstract void confirmed(Link link);

  /** The node behind the provisional link has stayed unknown, and is about to be told so. */
  abstract void expired(Link link, Refused refused);

  /** The node behind the provisional link has rejected this node. */
  abstract void rejected(Link link, Refused refused);

  @Override
  public void received(Link link, PeerMessage message) {
    boolean accepted = link.isReported() || message instanceof PeerMessage.Members;
    if (accepted && (link.mayForward || !(message instanceof PeerMessage.Forward))) {
      passOn(link.channel, link.peer, message);
    }
  }

  void passOn(Channel channel, Identity sender, PeerMessage message) {
    PeerMessage credible = links.copies.credible(channel, message);
    if (credible != null && !peers.events().received(sender, credible)) {
      peers.counters.count(Drop.INBOX_FULL);
    }
  }

  @Override
  public void parted(Link link, PeerMessage.Parting parting) {
    peers.loop.execute(() -> {
      int nodeId = link.peer.nodeId();
      Optional<Refused> unconfirmed = links.provisional.remove(link);
      unconfirmed.ifPresent(refused -> rejected(link, refused));
      // A node that dialled and got only a provisional link may run on a replaced disk. Its
      // reason then says nothing about the member.
      boolean isMember = link.isReported() || (unconfirmed.isPresent() && link.dialled);
      if (isMember && peers.get(nodeId) != null && !peers.isClosed()) {
        peers.logLimiter.noteRejection(nodeId, peers.nanos());
        peers
            .events()
            .linkRefused(nodeId, new Refused(link.peer, parting.refusal(), parting.reason()));
      }
    });
  }
}
