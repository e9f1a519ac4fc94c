package org.rale.raled.peer;

import java.util.Optional;
import org.rale.raft.Location;
import org.rale.raled.peer.udp.TransportCounters.Drop;
import org.rale.raled.security.Layers;
import org.rale.wire.Handshake;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The handshake of a connection that this node has dialled. It tells the dialer the outcome. */
final class OutboundHandshake extends LinkHandshake {
  private static final Logger log = LoggerFactory.getLogger(OutboundHandshake.class);

  private final Dialer dialer;
  private final int nodeId;
  private final Location location;

  OutboundHandshake(PeerLinks links, Dialer dialer) {
    super(links);
    this.dialer = dialer;
    this.nodeId = dialer.member().id();
    this.location = dialer.location();
  }

  /** Ends the wait for an answer. Returns whether the link is still wanted. */
  private boolean finish(LinkHandler handler) {
    peers.loop.check();
    return links.unanswered.remove(handler) && isWanted();
  }

  /** Any other location is a guess, and whoever answers there need not concern this cluster. */
  private boolean isRecorded() {
    return location.equals(dialer.member().location());
  }

  private boolean isWanted() {
    return peers.peerOf(dialer) != null;
  }

  @Override
  public void handshakeReceived(LinkHandler handler, Handshake answer) {
    boolean wanted = finish(handler);
    switch (answer) {
      case Handshake.Welcome welcome when wanted -> welcomed(handler, welcome);
      case Refused refused -> endAfterRefusal(handler, refused, wanted);
      case Handshake.Welcome _, Handshake.Hello _ -> handler.channel().close();
    }
  }

  private void endAfterRefusal(LinkHandler handler, Refused refused, boolean wanted) {
    if (wanted) {
      refused(refused);
    }
    if (peers.view().self().isForeign(refused.sender())) {
      if (wanted && isRecorded()) {
        peers.view().callTo(nodeId).ifPresent(handler::tell);
      }
      handler.part(isRecorded() ? peers.claims.reply(nodeId) : peers.claims.denial());
      return;
    }
    if (refused.refusal() == Handshake.Refusal.SAME_ID) {
      peers
          .view()
          .historyFor(refused.sender(), PeerMessage.History.Path.CALL)
          .ifPresent(handler::tell);
    } else if (wanted && isRecorded()) {
      peers.strangers.introduction(refused).ifPresent(handler::tell);
    }
    handler.channel().close();
  }

  @Override
  public void notified(LinkHandler handler, PeerMessage message) {
    if (isWanted()) {
      passOn(
          handler.channel(),
          new Identity(peers.view().self().clusterId(), nodeId, dialer.member().incarnation()),
          message);
    }
  }

  private void welcomed(LinkHandler handler, Handshake.Welcome welcome) {
    Identity sender = welcome.sender();
    Optional<Refused> refused = links.admission.judge(handler.channel(), welcome, nodeId);
    if (refused.isEmpty() && links.admission.waitsForTwin(sender, welcome.process())) {
      if (isRecorded()) {
        dialer.stay();
      }
      dialer.attemptFailed(false);
      handler.channel().close();
      return;
    }
    if (refused.isPresent() && !links.provisional.allows(sender, refused.get(), true)) {
      peers.counters.count(Drop.REFUSED_HANDSHAKE);
      if (isRecorded()
          && refused.get().refusal() == Handshake.Refusal.SAME_ID
          && sender.nodeId() == nodeId) {
        links.copies.answered(handler.channel(), welcome, location);
        dialer.stay();
      }
      refused(refused.get());
      handler.part(refused.get());
      return;
    }
    Peer peer = peers.getOrAdd(sender.nodeId());
    Link link =
        new Link(
            handler.channel(),
            sender,
            welcome.process(),
            welcome.priority(),
            welcome.version(),
            /* dialled= */ true,
            peers.nanos(),
            peer.contact);
    if (refused.isPresent()) {
      links.provisional.add(this, handler, link, refused.get());
      handler.open(link, null);
    } else {
      dialer.linkOpened();
      links.reports.opened(peer, link);
      links.reportOwnAddress(link.channel);
      links.copies.located(nodeId, location);
      peers.events().reached(nodeId, location);
      handler.open(link, null);
      links.reports.watchForClose(peer, link);
      links.upgrades.dialled(dialer, link);
    }
  }

  private void refused(Refused refused) {
    if (dialer.isLinked()) {
      log.warn(
          "keeping the link to node {}, since a new one was refused: {}", nodeId, refused.reason());
      return;
    }
    dialer.toggleLayers();
    log.debug("link to node {} was refused: {}", nodeId, refused.reason());
    if (!isRecorded()) {
      links.failed(dialer, "at " + location.host() + ": " + refused.reason());
      dialer.attemptFailed(true);
      return;
    }
    Identity sender = refused.sender();
    if (sender.nodeId() == nodeId
        && sender.clusterId() == peers.view().self().clusterId()
        && refused.refusal() != Handshake.Refusal.WRONG_NODE) {
      // The member has not moved. Copies of a running cluster's disks must not find each other.
      dialer.stay();
    }
    dialer.attemptFailed(true);
    peers.events().linkRefused(nodeId, refused);
  }

  @Override
  public void layerFailed(LinkHandler handler, Throwable cause, String reason) {
    if (!finish(handler)) {
      return;
    }
    if (!dialer.isLinked() && isRecorded()) {
      peers.foreignAuthority.dialFailed(peers.view(), nodeId, cause);
    }
    Layers.Layer layer = Layers.failed(cause);
    if (peers.layers.allowsPlain() && dialer.leaveOut(layer)) {
      log.debug("will retry node {} without {}: {}", nodeId, layer, reason);
      dialer.stay();
      dialer.attemptFailed(false);
    } else {
      refused(links.admission.incompatible(reason));
    }
  }

  @Override
  public void handshakeFailed(LinkHandler handler, String reason) {
    if (!finish(handler)) {
      return;
    }
    if (dialer.isLinked()) {
      log.info("keeping the link to node {}, since a new one failed: {}", nodeId, reason);
      links.upgrades.failed(dialer);
    } else {
      dialer.toggleLayers();
      links.failed(dialer, reason);
      dialer.attemptFailed(false);
    }
  }

  @Override
  public void noCommonVersion(LinkHandler handler, String reason) {
    handler.channel().close();
    if (finish(handler)) {
      refused(links.admission.incompatible(reason));
    }
  }

  @Override
  void confirmed(Link link) {
    if (!isWanted()) {
      link.close();
    } else if (links.admission.waitsForTwin(link.peer, link.process)) {
      link.close();
      dialer.attemptFailed(false);
    } else {
      dialer.linkOpened();
      links.admit(link);
      links.copies.located(nodeId, location);
      peers.events().reached(nodeId, location);
    }
  }

  @Override
  void expired(Link link, Refused refused) {
    if (isWanted()) {
      peers.counters.count(Drop.REFUSED_HANDSHAKE);
      refused(refused);
    }
  }

  @Override
  void rejected(Link link, Refused refused) {
    dialer.attemptFailed(true);
  }
}
