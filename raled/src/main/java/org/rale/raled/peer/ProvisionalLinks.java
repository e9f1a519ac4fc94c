package org.rale.raled.peer;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.rale.replica.Admission;
import org.rale.wire.Handshake.Refusal;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.Identity;

/**
 * Provisional links to nodes whose {@code cluster.db} is not the one that this node knows under
 * their id.
 *
 * <p>Such a node may be right: while this node was away, or before it was added, every member that
 * it knows may have been replaced. No other node could tell it so. Therefore a node of the same
 * cluster gets a provisional link for a moment, over which only one kind of message is accepted:
 * the membership that the other node knows (S-06). The consensus rules judge that membership. The
 * link is reported to {@link org.rale.PeerEvents} only once a membership that this node accepts
 * names the other node.
 *
 * <p>Confined to the peer event loop.
 */
final class ProvisionalLinks {
  /**
   * How long a provisional link may stay unconfirmed. A membership that arrived in time still
   * counts if it is judged later: then the two nodes dial again.
   */
  private static final int TIMEOUT_MS = 1_000;

  /**
   * How much longer the dialling node waits, so that it hears the other node's reason first. If
   * neither node knows the other, one of them may have been replaced, and must learn that.
   */
  private static final int EXTRA_DIALER_MS = 500;

  /**
   * @param refused is sent if the node stays unknown
   */
  private record Entry(LinkHandshake handshake, Refused refused) {}

  private final PeerTable peers;

  /** At most one accepted and one dialled link for each node id. */
  private final Map<Link, Entry> entries = new LinkedHashMap<>();

  ProvisionalLinks(PeerTable peers) {
    this.peers = peers;
  }

  /**
   * Whether a refused node gets a provisional link. A node with an empty {@code cluster.db} does
   * not: it is in no cluster, and knows no membership.
   */
  boolean allows(Identity node, Refused refused, boolean dialled) {
    Identity self = peers.view().self();
    return refused.refusal() == Refusal.OTHER_INCARNATION
        && self.inCluster()
        && node.clusterId() == self.clusterId()
        && entries.keySet().stream()
            .noneMatch(link -> link.peer.nodeId() == node.nodeId() && link.dialled == dialled);
  }

  void add(LinkHandshake handshake, LinkHandler handler, Link link, Refused refused) {
    entries.put(link, new Entry(handshake, refused));
    peers.loop.schedule(
        () -> {
          if (remove(link).isPresent()) {
            handshake.expired(link, refused);
            handler.part(refused);
          }
        },
        link.dialled ? TIMEOUT_MS + EXTRA_DIALER_MS : TIMEOUT_MS);
  }

  /** Returns the link's pending refusal, or empty if the link was not provisional. */
  Optional<Refused> remove(Link link) {
    return Optional.ofNullable(entries.remove(link)).map(Entry::refused);
  }

  /** Confirms the links to nodes that the current view accepts. */
  void confirmKnown() {
    new LinkedHashMap<>(entries)
        .forEach((link, entry) -> {
          if (Admission.judge(peers.view(), link.peer).isEmpty()) {
            entries.remove(link);
            entry.handshake.confirmed(link);
          }
        });
  }

  void close() {
    entries.keySet().forEach(Link::close);
    entries.clear();
  }
}
