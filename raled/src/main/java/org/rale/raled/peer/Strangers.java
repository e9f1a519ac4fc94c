package org.rale.raled.peer;

import io.netty.channel.Channel;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import org.rale.clusterdb.Founding;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raled.security.TrustedHosts;
import org.rale.replica.Admission;
import org.rale.replica.ClusterView;
import org.rale.wire.Handshake.Hello;
import org.rale.wire.Handshake.Refusal;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/**
 * Keeps a host from getting a link merely by calling itself a node (S-26). Confined to the peer
 * event loop.
 *
 * <p>A member may call from any address. Without a secret or a certificate, it is known by its
 * incarnation, which a stranger is never told. A node that the membership here does not name may be
 * a newer member, or a removed one that has to learn so. It answers its refusal with the membership
 * that it knows. If that has this node's incarnation, its next call is accepted.
 */
final class Strangers {
  private final PeerTable peers;

  /** The oldest come first. */
  private final SequencedSet<Identity> introduced = new LinkedHashSet<>();

  Strangers(PeerTable peers) {
    this.peers = peers;
  }

  /** Whether nothing but its own word says that this caller is a node of the cluster. */
  boolean include(Channel channel, Identity caller) {
    ClusterView view = peers.view();
    boolean awaitsCluster = !view.self().inCluster() || view.membership().members().isEmpty();
    return !awaitsCluster && !isVouchedFor(channel, caller) && !introduced.contains(caller);
  }

  /** Whether the caller is a member, has a node's credentials, or is at a trusted address. */
  boolean isVouchedFor(Channel channel, Identity caller) {
    return isKnown(peers.view(), caller)
        || peers.hosts().trusts(channel)
        || peers.layers.isSealed(channel)
        || peers.callers.isNode(channel);
  }

  /** Whether the view has this disk, as a member or as one that is being removed. */
  static boolean isKnown(ClusterView view, Identity node) {
    return names(view.membership().members(), node) || names(view.candidates(), node);
  }

  private static boolean names(List<Member> members, Identity node) {
    for (Member member : members) {
      if (member.id() == node.nodeId() && member.incarnation() == node.incarnation()) {
        return true;
      }
    }
    return false;
  }

  /** Refuses a caller that {@link #include} names, and returns the refusal. */
  Refused refuse(LinkHandler handler, Hello hello) {
    Identity self = peers.view().self();
    Identity caller = hello.sender();
    Channel channel = handler.channel();
    boolean ofThisCluster = caller.clusterId() == self.clusterId();
    // A node of another cluster, or one that has lost its disk, needs the usual reason (S-22).
    Refused usual =
        peers
            .layers
            .missingLinkProtection(channel)
            .map(reason -> new Refused(self, Refusal.VERSION, reason))
            .or(() -> ofThisCluster ? Optional.empty() : Admission.judge(peers.view(), hello))
            .orElseGet(() -> new Refused(self, Refusal.VERSION, reason(channel, caller)));
    Refused refused = new Refused(Founding.disguise(self), usual.refusal(), usual.reason());
    if (ofThisCluster) {
      handler.refuse(
          refused,
          (_, reply) -> {
            if (reply.orElse(null) instanceof PeerMessage.Members known) {
              peers.loop.execute(() -> introduce(caller, known.membership()));
            }
          });
    } else {
      peers.claims.refuse(handler, hello, refused);
    }
    return refused;
  }

  private String reason(Channel channel, Identity caller) {
    return "node %s knows no member %s with this cluster.db, and %s: if the node is no member, ADD it; otherwise wait, or %s"
        .formatted(
            peers.view().self().nodeId(),
            caller.nodeId(),
            TrustedHosts.reason(channel),
            TrustedHosts.remedy(channel));
  }

  private void introduce(Identity caller, Membership known) {
    if (names(known.members(), peers.view().self())
        && introduced.add(caller)
        && introduced.size() > Membership.MAX_MEMBERS) {
      introduced.removeFirst();
    }
  }

  /** The reply to a refusal from a member's address, if this node may be a stranger there. */
  Optional<PeerMessage> introduction(Refused refused) {
    ClusterView view = peers.view();
    return refused.refusal() == Refusal.VERSION
            && view.self().inCluster()
            && refused.sender().clusterId() == view.self().clusterId()
        ? Optional.of(new PeerMessage.Members(0, 0, view.membership()))
        : Optional.empty();
  }
}
