package org.rale.raled.peer;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.replica.Admission;
import org.rale.replica.ClusterView;
import org.rale.wire.Handshake.Refusal;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.Identity;

/**
 * Provisional links to nodes whose {@code cluster.db} is not the one that this node knows under
 * their id.
 *
 * <p>Such a node may be right: while this node was away, or before it was added, every member that
 * it knows may have been replaced. Nobody else could tell it so. Therefore a node of the same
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
  private static final int EXTRA_DIALLER_MS = 500;

  /**
   * @param refused the refusal to send if the node is still unknown at the end
   * @param dialer the dialler of the link, or null if the other node dialled
   */
  record ProvisionalLink(LinkHandler handler, Link link, Refused refused, @Nullable Dialer dialer) {
    int timeoutMs() {
      return dialer == null ? TIMEOUT_MS : TIMEOUT_MS + EXTRA_DIALLER_MS;
    }

    boolean is(int nodeId, boolean dialled) {
      return link.peer().nodeId() == nodeId && link.dialled() == dialled;
    }
  }

  /** At most one accepted and one dialled link for each node id. */
  private final List<ProvisionalLink> provisionalLinks = new ArrayList<>();

  /**
   * Whether a refused node gets a provisional link. A node with an empty {@code cluster.db} does
   * not: it is in no cluster, and knows no membership.
   */
  boolean allows(ClusterView view, Identity node, Refused refused, boolean dialled) {
    return refused.refusal() == Refusal.OTHER_INCARNATION
        && view.self().inCluster()
        && node.clusterId() == view.self().clusterId()
        && provisionalLinks.stream()
            .noneMatch(provisional -> provisional.is(node.nodeId(), dialled));
  }

  void add(ProvisionalLink provisional) {
    provisionalLinks.add(provisional);
  }

  /** Ends the wait for this link. Returns whether the node was still unknown. */
  boolean expire(ProvisionalLink provisional) {
    return provisionalLinks.remove(provisional);
  }

  /** Removes and returns the provisional link, or returns null if {@code link} is none. */
  @Nullable ProvisionalLink remove(Link link) {
    for (ProvisionalLink provisional : provisionalLinks) {
      if (provisional.link() == link) {
        provisionalLinks.remove(provisional);
        return provisional;
      }
    }
    return null;
  }

  /** Removes and returns the links to nodes that the view now accepts. */
  List<ProvisionalLink> removeKnown(ClusterView view) {
    List<ProvisionalLink> known =
        provisionalLinks.stream()
            .filter(provisional -> Admission.judge(view, provisional.link().peer()).isEmpty())
            .toList();
    provisionalLinks.removeAll(known);
    return known;
  }

  void close() {
    provisionalLinks.forEach(provisional -> provisional.link().close());
    provisionalLinks.clear();
  }
}
