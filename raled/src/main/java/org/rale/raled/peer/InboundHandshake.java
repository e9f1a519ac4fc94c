package org.rale.raled.peer;

import io.netty.channel.Channel;
import java.util.Optional;
import org.rale.clusterdb.Founding;
import org.rale.raled.peer.udp.TransportCounters.Drop;
import org.rale.wire.Handshake;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage.History;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The handshake of a connection that another node has dialled. */
final class InboundHandshake extends LinkHandshake {
  private static final Logger log = LoggerFactory.getLogger(InboundHandshake.class);

  InboundHandshake(PeerLinks links) {
    super(links);
  }

  @Override
  public void handshakeReceived(LinkHandler handler, Handshake hello) {
    peers.loop.execute(() -> answer(handler, (Handshake.Hello) hello));
  }

  private void answer(LinkHandler handler, Handshake.Hello hello) {
    Channel channel = handler.channel();
    if (peers.isClosed() || !channel.isOpen()) {
      channel.close();
      return;
    }
    Identity sender = hello.sender();
    if (peers.strangers.include(channel, sender)) {
      logRefusal(channel, sender, peers.strangers.refuse(handler, hello));
      return;
    }
    Optional<Refused> refused = links.admission.judge(channel, hello);
    boolean hasTwin = links.admission.waitsForTwin(sender, hello.process());
    boolean isProtected = peers.layers.missingLinkProtection(channel).isEmpty();
    // At once, because two disks that were left behind need less than a second to elect a leader.
    // The caller takes this for the word of the node that it has dialled.
    boolean tells = isProtected && hello.target() == peers.view().self().nodeId();
    Optional<History> history = peers.view().historyFor(sender, History.Path.ANSWER);
    if (tells && history.isPresent()) {
      handler.tell(history.get());
    } else if (tells && (hasTwin || refused.isPresent())) {
      peers.view().moveOf(sender).ifPresent(handler::tell);
    }
    if (refused.isEmpty() && hasTwin) {
      peers.loop.schedule(() -> answer(handler, hello), LinkTiming.TWIN_TIMEOUT_MS);
    } else if (refused.isEmpty() || links.provisional.allows(sender, refused.get(), false)) {
      Link link =
          new Link(
              channel,
              sender,
              hello.process(),
              hello.priority(),
              hello.version(),
              /* dialled= */ false,
              peers.nanos(),
              peers.getOrAdd(sender.nodeId()).contact);
      refused.ifPresentOrElse(
          reason -> links.provisional.add(this, handler, link, reason), () -> links.admit(link));
      handler.open(link, new Handshake.Welcome(peers.view().self(), peers.process, peers.priority));
    } else {
      logRefusal(channel, sender, refused.get());
      if (isProtected && hasTwin) {
        links.copies.called(handler, hello, () -> refuseTwin(handler, sender, refused.get()));
      } else {
        peers.claims.refuse(handler, hello, refused.get());
      }
    }
  }

  /** The reply shows whether the caller has moved in another history of this cluster (S-24). */
  private void refuseTwin(LinkHandler handler, Identity caller, Refused refused) {
    handler.refuse(
        refused,
        (_, reply) -> {
          if (reply.orElse(null) instanceof History history
              && caller.clusterId() == refused.sender().clusterId()) {
            passOn(handler.channel(), caller, history.by(History.Path.CALL));
          }
        });
  }

  @Override
  public void noCommonVersion(LinkHandler handler, String reason) {
    peers.loop.execute(() -> {
      peers.counters.count(Drop.REFUSED_HANDSHAKE);
      // The caller has not said who it is.
      Identity self = Founding.disguise(peers.view().self());
      handler.refuse(new Refused(self, Handshake.Refusal.VERSION, reason));
    });
  }

  @Override
  void confirmed(Link link) {
    if (links.admission.waitsForTwin(link.peer, link.process)) {
      // By the next handshake it is known which of the two processes is alive.
      link.close();
    } else {
      links.admit(link);
    }
  }

  @Override
  void expired(Link link, Refused refused) {
    logRefusal(link.channel, link.peer, refused);
  }

  @Override
  void rejected(Link link, Refused refused) {
    logRefusal(link.channel, link.peer, refused);
  }

  private void logRefusal(Channel channel, Identity sender, Refused refused) {
    peers.counters.count(Drop.REFUSED_HANDSHAKE);
    log.atLevel(peers.logLimiter.levelOfRefusal(sender.nodeId(), refused.reason(), peers.nanos()))
        .log(
            "refused a link from node {} at {}: {}",
            sender.nodeId(),
            channel.remoteAddress(),
            refused.reason());
  }
}
