package org.rale.raled.peer;

import java.net.InetSocketAddress;
import org.rale.PeerEvents;
import org.rale.wire.Identity;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the open links, and reports to {@link PeerEvents} which nodes are linked. Confined to the
 * peer event loop.
 *
 * <p>Each node has at most two links: the one that this node dialled, and the newest one that it
 * accepted. {@link PeerEvents} sees only a node that is up or down:
 *
 * <ul>
 *   <li>{@code linkUp} when the first link opens. Again when a later handshake shows that the node
 *       has joined a cluster in the meantime, or speaks another protocol version.
 *   <li>{@code linkBroke} when one of two links closes, or a new one replaces it.
 *   <li>{@code linkDown} when the last link closes.
 *   <li>{@code linkDown}, then {@code linkUp}, when a later handshake shows another incarnation.
 *       The older links lead to a node that is gone, and are closed.
 * </ul>
 */
record LinkReports(PeerTable peers) {
  private static final Logger log = LoggerFactory.getLogger(LinkReports.class);

  /** The identity and protocol version with which a node was reported as linked. */
  record Reported(Identity identity, int version) {}

  /** Adds a link whose handshake has succeeded. */
  void opened(Peer peer, Link link) {
    Reported before = peer.reported;
    Identity now = link.peer;
    if (before != null && before.identity.incarnation() != now.incarnation()) {
      closeOldLinks(peer, link);
      peer.reported = null;
      peers.events().linkDown(peer.nodeId);
      before = null;
    }
    noteAddress(link);
    peer.process(link.process);
    Link replaced = peer.put(link);
    if (replaced != null) {
      replaced.close();
      peers.events().linkBroke(peer.nodeId);
    }
    boolean changed =
        before == null
            || (now.inCluster() && before.identity.clusterId() != now.clusterId())
            || before.version != link.version;
    link.report(() -> {
      if (changed) {
        peer.reported = new Reported(now, link.version);
        peers.events().linkUp(now, link.priority, link.version);
      }
    });
    log.atLevel(peers.logLimiter.levelOfLinkChange(peer.nodeId, peers.nanos()))
        .log(
            "link to node {} is open ({}, {})",
            peer.nodeId,
            link.dialled ? "dialled" : "accepted",
            link.channel.remoteAddress());
  }

  /** Trusts the link's address if it is a member's, and its requests if anything vouches for it. */
  void noteAddress(Link link) {
    if (link.channel.remoteAddress() instanceof InetSocketAddress remote) {
      peers.hosts().cluster().linked(link.peer, link.dialled, remote.getAddress());
    }
    if (link.dialled || peers.strangers.isVouchedFor(link.channel, link.peer)) {
      link.mayForward = true;
    }
  }

  /**
   * Calls {@link #linkClosed} when the link closes. Must be called after the link was added,
   * because the listener runs at once if the channel is closed already.
   */
  void watchForClose(Peer peer, Link link) {
    link.channel.closeFuture().addListener(_ -> peers.loop.execute(() -> linkClosed(peer, link)));
  }

  private void linkClosed(Peer peer, Link link) {
    boolean wasInUse = peer.remove(link);
    Dialer dialer = peer.dialer();
    if (link.dialled && dialer != null && wasInUse && !peers.isClosed()) {
      dialer.linkLost(peers.nanos() - link.upSinceNanos);
    }
    peers.removeIfUnused(peer);
    if (peers.isClosed()) {
      return;
    }
    if (wasInUse && peer.linked()) {
      peers.events().linkBroke(peer.nodeId);
    } else if (!peer.linked() && peer.reported != null) {
      peer.reported = null;
      log.atLevel(peers.logLimiter.levelOfLinkChange(peer.nodeId, peers.nanos()))
          .log("the last link to node {} has closed", peer.nodeId);
      peers.events().linkDown(peer.nodeId);
    }
  }

  /**
   * Closes the links to the node's previous {@code cluster.db}, after {@code next} showed a new one
   * under the same id.
   */
  private static void closeOldLinks(Peer peer, Link next) {
    for (Link old : peer.links()) {
      peer.remove(old);
      old.close();
      Dialer dialer = peer.dialer();
      if (old.dialled && dialer != null && !next.dialled) {
        dialer.linkLost(0);
      }
    }
  }
}
