package org.rale.raled.peer;

import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rale.raled.io.PeerEventLoop;
import org.rale.raled.security.Layers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings links up to date when TLS or the shared secret of this node or another one changes.
 * Confined to the peer event loop, except for methods that say otherwise.
 */
final class LinkUpgrades {
  private static final Logger log = LoggerFactory.getLogger(LinkUpgrades.class);

  /** How often an outdated link is tried anew. */
  private static final long RENEW_MS = 10_000;

  /** Between two links that are renewed after a change. */
  private static final long RENEW_NEXT_MS = 50;

  /** Between two links that are closed for lack of protection; the first is back by then. */
  private static final long CLOSE_NEXT_MS = 1_500;

  private final Map<Integer, Peer> peers;
  private final PeerEventLoop peerLoop;
  private final LinkTiming timing;
  private final Layers layers;
  private boolean renewing;
  private boolean closed;

  /**
   * @param peers by node id; {@link PeerLinks} changes the map
   */
  LinkUpgrades(Map<Integer, Peer> peers, PeerEventLoop peerLoop, LinkTiming timing, Layers layers) {
    this.peers = peers;
    this.peerLoop = peerLoop;
    this.timing = timing;
    this.layers = layers;
  }

  /**
   * Called when another protection is in force. Each dialled link is replaced by a new one without
   * a gap, so that a certificate that others refuse is noticed at once. Links that are then still
   * without protection are closed one after the other, unless that is allowed.
   */
  void securityChanged() {
    peerLoop.check();
    // One after the other, since the handshakes share this thread with the heartbeats.
    long delayMs = 0;
    for (Peer peer : peers.values()) {
      Dialer dialer = peer.dialer();
      if (dialer != null) {
        peerLoop.schedule(dialer::renew, delayMs);
        delayMs += RENEW_NEXT_MS;
      }
    }
    renewLater();
    peerLoop.schedule(this::closeUnprotected, timing.handshakeTimeoutMs());
  }

  private void closeUnprotected() {
    for (Peer peer : peers.values()) {
      for (Link link : peer.links()) {
        Optional<String> missing = layers.missingOfNode(link.channel());
        if (missing.isPresent() && !closed) {
          log.warn("link to node {} is closed: {}", peer.nodeId(), missing.get());
          link.close();
          peerLoop.schedule(this::closeUnprotected, CLOSE_NEXT_MS);
          return;
        }
      }
    }
  }

  /** How many links lack a protection that is in force. Any thread may call this. */
  int unprotectedLinks() {
    return count(channel -> layers.lacking(channel).isPresent());
  }

  /** How many links rely on another secret than the preferred one. Any thread may call this. */
  int formerSecretLinks() {
    return count(layers::usesFormerSecret);
  }

  private int count(Predicate<Channel> kind) {
    return (int)
        peers.values().stream()
            .flatMap(peer -> peer.links().stream())
            .filter(link -> kind.test(link.channel()))
            .count();
  }

  /** Called when the peer has dialled. It may just have learned what this node's own link lacks. */
  void accepted(Peer peer, Link link) {
    Link dialled = peer.dialled();
    Dialer dialer = peer.dialer();
    if (dialled != null
        && dialer != null
        && layers.isOutdated(dialled.channel())
        && !layers.isOutdated(link.channel())) {
      dialer.renew();
    }
  }

  /** Called when a link stands that this node has dialled. */
  void dialled(Dialer dialer, Link link) {
    if (layers.hasMissedAChange(link.channel())) {
      dialer.renew();
    }
    renewLater();
  }

  /** Called when a link could not be renewed, although nobody has refused that. */
  void failed(Dialer dialer) {
    peerLoop.schedule(
        () -> {
          Peer peer = peers.get(dialer.member().id());
          Link link = peer == null || peer.dialer() != dialer ? null : peer.dialled();
          if (!closed && link != null && layers.isOutdated(link.channel())) {
            dialer.renew();
          }
        },
        RENEW_MS);
  }

  /**
   * Replaces dialled links that are outdated, and tries that again as long as there are any: the
   * other node may learn TLS or a secret at any time.
   */
  private void renewLater() {
    if (renewing || outdatedDiallers().isEmpty()) {
      return;
    }
    renewing = true;
    peerLoop.schedule(
        () -> {
          renewing = false;
          if (!closed) {
            outdatedDiallers().forEach(Dialer::renew);
            renewLater();
          }
        },
        RENEW_MS);
  }

  private List<Dialer> outdatedDiallers() {
    List<Dialer> diallers = new ArrayList<>();
    for (Peer peer : peers.values()) {
      Link link = peer.dialled();
      Dialer dialer = peer.dialer();
      if (link != null && dialer != null && canBeBetter(link, peer.accepted())) {
        diallers.add(dialer);
      }
    }
    return diallers;
  }

  /**
   * Whether the peer may take a better link than the one that this node has dialled. That it knows
   * a newer secret is certain once it has dialled with that.
   */
  private boolean canBeBetter(Link dialled, @Nullable Link accepted) {
    return layers.lacking(dialled.channel()).isPresent()
        || (layers.isOutdated(dialled.channel())
            && accepted != null
            && !layers.isOutdated(accepted.channel()));
  }

  /** From now on nothing is renewed or closed. */
  void close() {
    closed = true;
  }
}
