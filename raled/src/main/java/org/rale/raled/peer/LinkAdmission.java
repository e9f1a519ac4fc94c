package org.rale.raled.peer;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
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
final class LinkAdmission {
  private static final long PROBE_TIMEOUT_NANOS =
      TimeUnit.MILLISECONDS.toNanos(LinkTiming.PROBE_TIMEOUT_MS);

  private final Map<Integer, Peer> peers;
  private final LinkTiming timing;

  /**
   * @param peers by node id; {@link PeerLinks} changes the map
   */
  LinkAdmission(Map<Integer, Peer> peers, LinkTiming timing) {
    this.peers = peers;
    this.timing = timing;
  }

  /** Judges a node that dialled this one. Empty if it may have a link. */
  Optional<Refused> judge(ClusterView view, Handshake.Hello hello) {
    return Admission.judge(view, hello)
        .or(() -> twinOf(view, hello.sender(), hello.process()))
        .or(() -> overloaded(view, hello));
  }

  /**
   * Judges the node that answered where this node dialled node {@code expected}. Empty if it may
   * have a link.
   */
  Optional<Refused> judge(ClusterView view, Handshake.Welcome welcome, int expected) {
    Identity sender = welcome.sender();
    if (sender.nodeId() != expected && sender.nodeId() != view.self().nodeId()) {
      String reason =
          "node %d answers at the address given for node %d: correct it"
              .formatted(sender.nodeId(), expected);
      return Optional.of(new Refused(view.self(), Refusal.WRONG_NODE, reason));
    }
    return Admission.judge(view, sender).or(() -> twinOf(view, sender, welcome.process()));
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

  private Optional<Refused> twinOf(ClusterView view, Identity sender, long process) {
    Link link = linkOfOtherProcess(sender, process);
    return link != null
            && link.hasAnsweredProbe(timing.nanoClock().getAsLong(), PROBE_TIMEOUT_NANOS)
        ? Optional.of(Admission.twin(view, sender))
        : Optional.empty();
  }

  private @Nullable Link linkOfOtherProcess(Identity sender, long process) {
    Peer peer = peers.get(sender.nodeId());
    return peer == null ? null : peer.twinOf(sender, process);
  }

  private Optional<Refused> overloaded(ClusterView view, Handshake.Hello hello) {
    int id = hello.sender().nodeId();
    long accepted = peers.values().stream().filter(peer -> peer.accepted() != null).count();
    if (accepted < PeerLinks.MAX_ACCEPTED || view.peer(id).isPresent()) {
      return Optional.empty();
    }
    return Optional.of(
        new Refused(
            view.self(),
            Refusal.OVERLOADED,
            "node "
                + view.self().nodeId()
                + " has links to "
                + accepted
                + " nodes already: try again when some of them are gone"));
  }
}
