package org.rale.raled.peer;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.rale.PeerEvents;
import org.rale.raled.auth.CallerIdentifier;
import org.rale.raled.io.PeerEventLoop;
import org.rale.raled.peer.udp.TransportCounters;
import org.rale.raled.security.Layers;
import org.rale.replica.ClusterView;
import org.rale.wire.Handshake;
import org.rale.wire.Handshake.Refusal;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes each connection to a node through its handshake, whichever side dialled. {@link
 * LinkAdmission} judges the other node, and {@link LinkReports} keeps the links that stand.
 * Confined to the peer event loop, except for {@link #received}.
 */
final class LinkHandshakes implements LinkOwner {
  private static final Logger log = LoggerFactory.getLogger(LinkHandshakes.class);

  private final PeerEventLoop peerLoop;
  private final long process;
  private final int priority;
  private final LinkTiming timing;
  private final Layers layers;
  private final CallerIdentifier callers;
  private final TransportCounters counters;
  private final PeerEvents events;
  private final Function<Integer, Peer> newPeer;

  private final Map<Integer, Peer> peers;

  private final Map<LinkHandler, Dialer> diallersByHandler = new HashMap<>();

  private final LinkAdmission admission;
  private final LinkReports reports;
  private final LinkUpgrades upgrades;
  private final LinkLogLimiter logLimiter = new LinkLogLimiter();
  private final ProvisionalLinks introductions = new ProvisionalLinks();
  private ClusterView view;
  private boolean closed;

  LinkHandshakes(
      PeerEventLoop peerLoop,
      long process,
      int priority,
      LinkTiming timing,
      Layers layers,
      CallerIdentifier callers,
      TransportCounters counters,
      PeerEvents events,
      ClusterView view,
      Function<Integer, Peer> newPeer,
      Map<Integer, Peer> peers) {
    this.peerLoop = peerLoop;
    this.process = process;
    this.priority = priority;
    this.timing = timing;
    this.layers = layers;
    this.callers = callers;
    this.counters = counters;
    this.events = events;
    this.view = view;
    this.newPeer = newPeer;
    this.peers = peers;
    this.admission = new LinkAdmission(peers, timing);
    this.reports = new LinkReports(peers, peerLoop, timing, logLimiter, events);
    this.upgrades = new LinkUpgrades(peers, peerLoop, timing, layers);
  }

  /** Lets in the provisional links of nodes that this view knows. */
  void viewChanged(ClusterView next) {
    view = next;
    introductions.removeKnown(next).forEach(this::becameKnown);
  }

  private Peer getOrAdd(int nodeId) {
    return peers.computeIfAbsent(nodeId, newPeer);
  }

  /** Returns the handler for a new connection to the member. It begins with this node's Hello. */
  LinkHandler newHandler(Dialer dialer) {
    peerLoop.check();
    LinkHandler handler =
        LinkHandler.dialling(
            this,
            timing,
            new Handshake.Hello(view.self(), process, dialer.member().id(), priority));
    diallersByHandler.put(handler, dialer);
    return handler;
  }

  /** Called when the TCP connection could not be made. */
  void connectFailed(LinkHandler handler) {
    diallersByHandler.remove(handler);
  }

  @Override
  public void helloReceived(LinkHandler handler, Handshake.Hello hello) {
    peerLoop.execute(() -> admit(handler, hello));
  }

  private void admit(LinkHandler handler, Handshake.Hello hello) {
    if (closed || !handler.channel().isOpen()) {
      handler.channel().close();
      return;
    }
    Optional<Refused> refused =
        unprotected(handler)
            .or(() -> misnamed(handler, hello.sender()))
            .or(() -> admission.judge(view, hello));
    if (refused.isEmpty() && admission.waitsForTwin(hello.sender(), hello.process())) {
      peerLoop.schedule(() -> admit(handler, hello), LinkTiming.TWIN_TIMEOUT_MS);
      return;
    }
    if (refused.isEmpty()) {
      Link link = accepted(handler, hello);
      admitLink(link);
      handler.open(link, welcome());
    } else if (introductions.allows(view, hello.sender(), refused.get(), false)) {
      Link link = accepted(handler, hello);
      openProvisionally(new ProvisionalLinks.ProvisionalLink(handler, link, refused.get(), null));
      handler.open(link, welcome());
    } else {
      logRefusal(handler, hello.sender(), refused.get());
      handler.refuse(refused.get());
    }
  }

  private Optional<Refused> unprotected(LinkHandler handler) {
    return layers.missingOfNode(handler.channel()).map(this::refusal);
  }

  /** TLS checks the name of a node that is dialled. One that dials tells only now who it is. */
  private Optional<Refused> misnamed(LinkHandler handler, Identity sender) {
    return view.peer(sender.nodeId())
        .filter(known -> known.incarnation() == 0 || known.incarnation() == sender.incarnation())
        .map(known -> layers.misnamed(handler.channel(), known))
        .orElseGet(() -> callers.unknownNode(handler.channel()))
        .map(this::refusal);
  }

  private Refused refusal(String reason) {
    return new Refused(view.self(), Refusal.VERSION, reason);
  }

  private Handshake.Welcome welcome() {
    return new Handshake.Welcome(view.self(), process, priority);
  }

  private Link accepted(LinkHandler handler, Handshake.Hello hello) {
    return newLink(
        handler, hello.sender(), hello.process(), hello.priority(), hello.version(), false);
  }

  private void admitLink(Link link) {
    Peer peer = getOrAdd(link.peer().nodeId());
    reports.opened(peer, link);
    reports.watchForClose(peer, link);
    Dialer dialer = peer.dialer();
    if (dialer != null) {
      // The peer is reachable again, so dial it now instead of waiting for the timer.
      dialer.wake();
    }
    Link older = peer.dialled();
    if (older != null && older != link) {
      upgrades.accepted(peer, link);
      older.channel().pipeline().get(LinkHandler.class).probe();
    }
  }

  private void openProvisionally(ProvisionalLinks.ProvisionalLink provisional) {
    introductions.add(provisional);
    peerLoop.schedule(
        () -> {
          if (introductions.expire(provisional)) {
            closeUnknown(provisional);
          }
        },
        provisional.timeoutMs());
  }

  private void becameKnown(ProvisionalLinks.ProvisionalLink provisional) {
    Dialer dialer = provisional.dialer();
    if (dialer != null && !isCurrent(dialer)) {
      provisional.link().close();
      return;
    }
    if (admission.waitsForTwin(provisional.link().peer(), provisional.link().process())) {
      // By the next handshake it is known which of the two processes is alive.
      provisional.link().close();
      if (dialer != null) {
        dialer.attemptFailed(false);
      }
      return;
    }
    if (dialer != null) {
      dialer.linkOpened();
    }
    admitLink(provisional.link());
  }

  private void closeUnknown(ProvisionalLinks.ProvisionalLink provisional) {
    Dialer dialer = provisional.dialer();
    if (dialer == null) {
      logRefusal(provisional.handler(), provisional.link().peer(), provisional.refused());
    } else if (isCurrent(dialer)) {
      counters.linksRefused.increment();
      dialRefused(dialer, provisional.refused());
    }
    provisional.handler().part(provisional.refused());
  }

  private void logRefusal(LinkHandler handler, Identity peer, Refused refused) {
    counters.linksRefused.increment();
    log.atLevel(logLimiter.levelOfRefusal(peer.nodeId(), refused.reason(), nanos()))
        .log(
            "a link of node {} at {} is refused: {}",
            peer.nodeId(),
            handler.channel().remoteAddress(),
            refused.reason());
  }

  @Override
  public void answerReceived(LinkHandler handler, Handshake answer) {
    peerLoop.check();
    Dialer dialer = diallersByHandler.remove(handler);
    if (dialer == null || !isCurrent(dialer)) {
      handler.channel().close();
      return;
    }
    if (answer instanceof Handshake.Welcome welcome) {
      welcomed(dialer, handler, welcome);
      return;
    }
    if (answer instanceof Refused refused) {
      dialRefused(dialer, refused);
    }
    handler.channel().close();
  }

  private void welcomed(Dialer dialer, LinkHandler handler, Handshake.Welcome welcome) {
    Identity sender = welcome.sender();
    Optional<Refused> refused =
        unprotected(handler).or(() -> admission.judge(view, welcome, dialer.member().id()));
    if (refused.isEmpty() && admission.waitsForTwin(sender, welcome.process())) {
      dialer.attemptFailed(false);
      handler.channel().close();
    } else if (refused.isEmpty()) {
      Link link = dialled(handler, welcome);
      Peer peer = getOrAdd(sender.nodeId());
      dialer.linkOpened();
      reports.opened(peer, link);
      handler.open(link, null);
      reports.watchForClose(peer, link);
      upgrades.dialled(dialer, link);
    } else if (introductions.allows(view, sender, refused.get(), true)) {
      Link link = dialled(handler, welcome);
      openProvisionally(new ProvisionalLinks.ProvisionalLink(handler, link, refused.get(), dialer));
      handler.open(link, null);
    } else {
      counters.linksRefused.increment();
      dialRefused(dialer, refused.get());
      handler.part(refused.get());
    }
  }

  private Link dialled(LinkHandler handler, Handshake.Welcome welcome) {
    return newLink(
        handler, welcome.sender(), welcome.process(), welcome.priority(), welcome.version(), true);
  }

  private void dialRefused(Dialer dialer, Refused refused) {
    if (dialer.isLinked()) {
      log.warn(
          "the link to node {} stays as it is, a new one is refused: {}",
          dialer.member().id(),
          refused.reason());
      return;
    }
    dialer.tryOtherWay();
    log.debug("link to node {} is refused: {}", dialer.member().id(), refused.reason());
    dialer.attemptFailed(true);
    events.linkRefused(dialer.member().id(), refused);
  }

  @Override
  public void layerFailed(LinkHandler handler, Layers.Layer layer, String reason) {
    peerLoop.check();
    Dialer dialer = diallersByHandler.remove(handler);
    if (dialer == null || !isCurrent(dialer)) {
      return;
    }
    if (layers.allowsPlain() && dialer.leaveOut(layer)) {
      log.debug("node {} is dialled without {} next: {}", dialer.member().id(), layer, reason);
      dialer.attemptFailed(false);
    } else {
      dialRefused(dialer, new Refused(view.self(), Refusal.VERSION, reason));
    }
  }

  @Override
  public void handshakeFailed(LinkHandler handler, String reason) {
    peerLoop.check();
    Dialer dialer = diallersByHandler.remove(handler);
    if (dialer != null && dialer.isLinked()) {
      log.info(
          "the link to node {} stays as it is, a new one failed: {}", dialer.member().id(), reason);
      upgrades.failed(dialer);
    } else if (dialer != null) {
      dialer.tryOtherWay();
      failed(dialer, reason);
      dialer.attemptFailed(false);
    }
  }

  /** Reports a failed attempt, unless the link is no longer wanted. */
  void failed(Dialer dialer, String reason) {
    if (isCurrent(dialer)) {
      log.debug("node {} is not reached: {}", dialer.member().id(), reason);
      events.linkFailed(dialer.member().id(), reason);
    }
  }

  /** Whether the dialler is still in use. The last attempt of a stopped one may end later. */
  private boolean isCurrent(Dialer dialer) {
    Peer peer = peers.get(dialer.member().id());
    return !closed && peer != null && peer.dialer() == dialer;
  }

  @Override
  public void noCommonVersion(LinkHandler handler, String sentence) {
    peerLoop.execute(
        () -> {
          Dialer dialer = diallersByHandler.remove(handler);
          Refused refused = new Refused(view.self(), Refusal.VERSION, sentence);
          if (dialer == null) {
            counters.linksRefused.increment();
            handler.refuse(refused);
          } else {
            handler.channel().close();
            if (isCurrent(dialer)) {
              dialRefused(dialer, refused);
            }
          }
        });
  }

  @Override
  public void received(Link link, PeerMessage message) {
    boolean isAccepted = link.isReported() || message instanceof PeerMessage.Members;
    if (isAccepted && !events.received(link.peer(), message)) {
      counters.inboxFull.increment();
    }
  }

  @Override
  public void parted(Link link, PeerMessage.Parting parting) {
    peerLoop.execute(
        () -> {
          Peer peer = peers.get(link.peer().nodeId());
          ProvisionalLinks.ProvisionalLink provisional = introductions.remove(link);
          Dialer dialer = provisional == null ? null : provisional.dialer();
          if (dialer != null) {
            dialer.attemptFailed(true);
          } else if (provisional != null) {
            logRefusal(provisional.handler(), link.peer(), provisional.refused());
          }
          // A node that dialled and got only a provisional link may run on a replaced disk. What it
          // says then tells nothing about the member.
          if (peer != null && !closed && (link.isReported() || dialer != null)) {
            logLimiter.noteRejection(peer.nodeId(), nanos());
            events.linkRefused(
                peer.nodeId(), new Refused(link.peer(), parting.refusal(), parting.reason()));
          }
        });
  }

  private long nanos() {
    return timing.nanoClock().getAsLong();
  }

  private Link newLink(
      LinkHandler handler,
      Identity peer,
      long peerProcess,
      int peerPriority,
      int version,
      boolean dialled) {
    return new Link(
        handler.channel(),
        peer,
        peerProcess,
        peerPriority,
        version,
        dialled,
        nanos(),
        getOrAdd(peer.nodeId()).contact());
  }

  LinkUpgrades upgrades() {
    return upgrades;
  }

  /** Ends all handshakes. No more events are reported. */
  void close() {
    closed = true;
    reports.close();
    upgrades.close();
    List.copyOf(diallersByHandler.keySet()).forEach(handler -> handler.channel().close());
    introductions.close();
  }
}
