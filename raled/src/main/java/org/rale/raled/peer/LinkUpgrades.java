package org.rale.raled.peer;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.raled.security.Layers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings links up to date when TLS or the shared secret of this node or another one changes.
 * Confined to the peer event loop, except for methods that say otherwise.
 */
final class LinkUpgrades {
  private static final Logger log = LoggerFactory.getLogger(LinkUpgrades.class);

  /** How often this node tries to replace an outdated link. */
  private static final long RENEW_MS = 10_000;

  /** Between two links that are renewed after a change. */
  private static final long RENEW_NEXT_MS = 50;

  /** Between two links that are closed for lack of protection; the first is back by then. */
  private static final long CLOSE_NEXT_MS = 1_500;

  /** How long links without protection stay open, so that their replacements can connect. */
  private static final long REPLACEMENT_MS = 2_000;

  private final PeerTable peers;
  private final Layers layers;
  private boolean renewing;

  LinkUpgrades(PeerTable peers) {
    this.peers = peers;
    this.layers = peers.layers;
  }

  /**
   * Called when the security settings have changed. Each dialled link is replaced by a new one
   * without a gap, so that a certificate that others refuse is noticed at once. Links that are then
   * still without protection are closed one after the other, unless that is allowed.
   */
  void securityChanged() {
    peers.loop.check();
    // A former member gets no time. ADD would succeed over its old link, and the cluster would then
    // depend on a voter that can never connect again.
    for (Peer peer : List.copyOf(peers.all())) {
      if (!peers.view().membership().contains(peer.nodeId)) {
        peer.links().forEach(this::closeIfUnprotected);
      }
    }
    // One after the other, since the handshakes share this thread with the heartbeats.
    long delayMs = 0;
    for (Peer peer : peers.all()) {
      Dialer dialer = peer.dialer();
      if (dialer != null) {
        peers.loop.schedule(dialer::renew, delayMs);
        delayMs += RENEW_NEXT_MS;
      }
    }
    renewLater();
    peers.loop.schedule(this::closeUnprotected, REPLACEMENT_MS);
  }

  private void closeUnprotected() {
    for (Peer peer : peers.all()) {
      for (Link link : peer.links()) {
        if (closeIfUnprotected(link)) {
          peers.loop.schedule(this::closeUnprotected, CLOSE_NEXT_MS);
          return;
        }
      }
    }
  }

  private boolean closeIfUnprotected(Link link) {
    Optional<String> missing = layers.missingLinkProtection(link.channel);
    if (missing.isEmpty() || peers.isClosed()) {
      return false;
    }
    log.warn("link to node {} was closed: {}", link.peer.nodeId(), missing.get());
    link.close();
    return true;
  }

  /**
   * Called when the peer has dialled. It may just have been given the layer that the dialled link
   * lacks.
   */
  void accepted(Peer peer, Link link) {
    Link dialled = peer.dialled();
    Dialer dialer = peer.dialer();
    if (dialled != null
        && dialer != null
        && layers.isOutdated(dialled.channel)
        && !layers.isOutdated(link.channel)) {
      dialer.renew();
    }
  }

  /** Called when a link that this node has dialled is open. */
  void dialled(Dialer dialer, Link link) {
    if (layers.hasMissedAChange(link.channel)) {
      dialer.renew();
    }
    renewLater();
  }

  /** Called when a link could not be renewed, although neither node refused it. */
  void failed(Dialer dialer) {
    peers.loop.schedule(
        () -> {
          Peer peer = peers.peerOf(dialer);
          Link link = peer == null ? null : peer.dialled();
          if (link != null && layers.isOutdated(link.channel)) {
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
    if (renewing || outdatedDialers().isEmpty()) {
      return;
    }
    renewing = true;
    peers.loop.schedule(
        () -> {
          renewing = false;
          if (!peers.isClosed()) {
            outdatedDialers().forEach(Dialer::renew);
            renewLater();
          }
        },
        RENEW_MS);
  }

  private List<Dialer> outdatedDialers() {
    List<Dialer> dialers = new ArrayList<>();
    for (Peer peer : peers.all()) {
      Link link = peer.dialled();
      Dialer dialer = peer.dialer();
      if (link != null && dialer != null && canBeUpgraded(link, peer.accepted())) {
        dialers.add(dialer);
      }
    }
    return dialers;
  }

  /**
   * Whether the peer may take a better link than the one that this node has dialled. It certainly
   * knows a newer secret once it has dialled with it.
   */
  private boolean canBeUpgraded(Link dialled, @Nullable Link accepted) {
    return layers.lacking(dialled.channel).isPresent()
        || (layers.isOutdated(dialled.channel)
            && accepted != null
            && !layers.isOutdated(accepted.channel));
  }
}
