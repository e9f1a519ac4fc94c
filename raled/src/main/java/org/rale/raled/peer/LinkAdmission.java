package org.rale.raled.peer;

import io.netty.channel.Channel;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Member;
import org.rale.replica.Admission;
import org.rale.replica.ClusterView;
import org.rale.wire.Handshake;
import org.rale.wire.Handshake.Refusal;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.Identity;

/**
 * Decides which nodes get a link. Besides the rules of {@link Admission}, it considers the links
 * that are already open. Confined to the peer event loop.
 */
record LinkAdmission(PeerTable peers) {
  private static final long PROBE_TIMEOUT_NANOS =
      TimeUnit.MILLISECONDS.toNanos(LinkTiming.PROBE_TIMEOUT_MS);

  /** Judges a node that has dialled this node. Empty if it may have a link. */
  Optional<Refused> judge(Channel channel, Handshake.Hello hello) {
    return peers
        .layers
        .missingLinkProtection(channel)
        .or(() -> misnamed(channel, hello.sender()))
        .map(this::incompatible)
        .or(() -> Admission.judge(peers.view(), hello))
        .or(() -> twinOf(hello.sender(), hello.process()))
        .or(() -> overloaded(hello.sender().nodeId()));
  }

  /** TLS checks the name of a dialled node. A dialling node is identified only by its Hello. */
  private Optional<String> misnamed(Channel channel, Identity sender) {
    return peers
        .view()
        .peer(sender.nodeId())
        .filter(known -> known.incarnation() == 0 || known.incarnation() == sender.incarnation())
        .map(known -> misnamed(channel, known))
        .orElseGet(() -> peers.callers.unknownNode(channel));
  }

  /** The certificate may also name an address to which the member is said to have moved. */
  private Optional<String> misnamed(Channel channel, Member known) {
    boolean named =
        peers.view().locationsOf(known).stream()
            .anyMatch(at -> peers.layers.misnamed(channel, known.at(at)).isEmpty());
    return named ? Optional.empty() : peers.layers.misnamed(channel, known);
  }

  /** The refusal of a node whose protocol version or security settings do not fit. */
  Refused incompatible(String reason) {
    return new Refused(peers.view().self(), Refusal.VERSION, reason);
  }

  /**
   * Judges the node that has answered at the address of node {@code expected}. Empty if it may have
   * a link.
   */
  Optional<Refused> judge(Channel channel, Handshake.Welcome welcome, int expected) {
    Optional<String> missing = peers.layers.missingLinkProtection(channel);
    if (missing.isPresent()) {
      return missing.map(this::incompatible);
    }
    ClusterView view = peers.view();
    Identity sender = welcome.sender();
    if (sender.nodeId() != expected && sender.nodeId() != view.self().nodeId()) {
      String reason =
          "node %d answers at the address given for node %d: correct it"
              .formatted(sender.nodeId(), expected);
      return Optional.of(new Refused(view.self(), Refusal.WRONG_NODE, reason));
    }
    return Admission.judge(view, sender).or(() -> twinOf(sender, welcome.process()));
  }

  /**
   * Whether this node has a link to another process with the same identity, and does not know yet
   * whether that process is still alive.
   *
   * <p>Most likely it has ended, and the link is about to close. If it answers a probe instead, two
   * processes use copies of one {@code cluster.db}, and the new one is refused (S-06).
   */
  boolean waitsForTwin(Identity sender, long process) {
    return linkOfOtherProcess(sender, process) != null;
  }

  private Optional<Refused> twinOf(Identity sender, long process) {
    Link link = linkOfOtherProcess(sender, process);
    return link != null && link.hasAnsweredProbe(peers.nanos(), PROBE_TIMEOUT_NANOS)
        ? Optional.of(Admission.twin(peers.view(), sender))
        : Optional.empty();
  }

  private @Nullable Link linkOfOtherProcess(Identity sender, long process) {
    Peer peer = peers.get(sender.nodeId());
    return peer == null ? null : peer.twinOf(sender, process);
  }

  private Optional<Refused> overloaded(int nodeId) {
    long accepted = peers.all().stream().filter(peer -> peer.accepted() != null).count();
    if (accepted < PeerTable.MAX_ACCEPTED || peers.view().peer(nodeId).isPresent()) {
      return Optional.empty();
    }
    Identity self = peers.view().self();
    String reason =
        "node " + self.nodeId() + " already has links to " + accepted + " nodes: try again later";
    return Optional.of(new Refused(self, Refusal.OVERLOADED, reason));
  }
}
