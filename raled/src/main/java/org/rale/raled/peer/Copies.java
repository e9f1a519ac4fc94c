package org.rale.raled.peer;

import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Location;
import org.rale.wire.Handshake;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides between two live processes with the same disk: the one that answers at the member's
 * recorded address is the original, and the other is told so (S-24). Confined to the peer event
 * loop, except for {@link #warning} and {@link #credible}.
 */
final class Copies {
  private static final Logger log = LoggerFactory.getLogger(Copies.class);

  /** With the wait for a twin, this stays below the shortest timeout of a handshake. */
  private static final int CONFIRM_MS = 500;

  /** A copy that has been told stops calling. */
  private static final long WARN_NANOS = TimeUnit.MINUTES.toNanos(1);

  private record Sighting(int nodeId, Location original, String text, long nanos) {}

  private final PeerLinks links;
  private final PeerTable peers;
  private volatile @Nullable Sighting last;

  Copies(PeerLinks links) {
    this.links = links;
    this.peers = links.peers;
  }

  /** Whether the message may precede the answer to a Hello. */
  static boolean isNotice(PeerMessage message) {
    return switch (message) {
      case PeerMessage.Raft _,
          PeerMessage.Leases _,
          PeerMessage.Forward _,
          PeerMessage.ForwardReply _,
          PeerMessage.ForwardLost _,
          PeerMessage.Members _,
          PeerMessage.StateDigest _,
          PeerMessage.Capacities _,
          PeerMessage.Locations _,
          PeerMessage.Call _,
          PeerMessage.Parting _,
          PeerMessage.KeepAlive _ ->
          false;
      case PeerMessage.Moves _, PeerMessage.History _, PeerMessage.Duplicate _ -> true;
    };
  }

  /** The part of a message that counts, or null. Only an authenticated node can stop a member. */
  @Nullable PeerMessage credible(Channel channel, PeerMessage message) {
    if (!isNotice(message) || peers.claims.isAuthenticated(channel)) {
      return message;
    }
    if (message instanceof PeerMessage.History history
        && history.path() == PeerMessage.History.Path.LINK) {
      return credible(channel, history.report());
    }
    return message instanceof PeerMessage.Moves report
        ? new PeerMessage.Moves(report.ownIndex(), report.wantsReply(), List.of())
        : null;
  }

  /**
   * Examines a caller that is about to be refused while another process with its disk is linked.
   *
   * @param refuse sends the refusal
   */
  void called(LinkHandler caller, Handshake.Hello hello, Runnable refuse) {
    Peer peer = peers.get(hello.sender().nodeId());
    Link dialled = peer == null ? null : peer.dialled();
    Dialer dialer = peer == null ? null : peer.dialer();
    LinkHandler other = dialled == null ? null : dialled.handler();
    if (peer == null
        || dialled == null
        || dialer == null
        || other == null
        || dialled.process == hello.process()) {
      refuse.run();
    } else if (!dialer.isAtRecordedLocation()) {
      // The caller may be the original, which only a call to the recorded address can show.
      links.dialAgain(peer);
      refuse.run();
    } else {
      // What the link has delivered so far may have been sent before the caller started.
      BooleanSupplier answered = other.ask();
      peers.loop.schedule(
          () -> {
            if (answered.getAsBoolean()) {
              tell(caller, dialled.channel, dialled.peer, dialer.location());
            }
            refuse.run();
          },
          CONFIRM_MS);
    }
  }

  /**
   * A process has answered at the recorded address, while another one with its disk is linked and
   * alive.
   */
  void answered(Channel original, Handshake.Welcome welcome, Location recorded) {
    Peer peer = peers.get(welcome.sender().nodeId());
    Link link = peer == null ? null : peer.twinOf(welcome.sender(), welcome.process());
    LinkHandler copy = link == null || link.dialled ? null : link.handler();
    if (copy != null) {
      tell(copy, original, welcome.sender(), recorded);
    }
  }

  private void tell(LinkHandler copy, Channel original, Identity member, Location recorded) {
    if (!peers.claims.isAuthenticated(original)) {
      return;
    }
    copy.tell(new PeerMessage.Duplicate(member.incarnation(), recorded));
    String host =
        copy.channel().remoteAddress() instanceof InetSocketAddress from
            ? from.getHostString()
            : "another address";
    String text =
        "a copy of node %s runs at %s while the original answers at %s; stop the copy and keep it from starting"
            .formatted(member.nodeId(), host, recorded);
    if (warning().isEmpty()) {
      log.error("{}", text);
    }
    last = new Sighting(member.nodeId(), recorded, text, peers.nanos());
  }

  /**
   * The member is recorded, or has answered, at this location. If the original was seen at another,
   * the warning is withdrawn: what it calls the copy may be the member by now.
   */
  void located(int nodeId, Location at) {
    Sighting seen = last;
    if (seen != null && seen.nodeId() == nodeId && !seen.original().equals(at)) {
      last = null;
    }
  }

  /** The STATUS field {@code copy_warning}, without commas. */
  Optional<String> warning() {
    return Optional.ofNullable(last)
        .filter(seen -> peers.nanos() - seen.nanos() <= WARN_NANOS)
        .map(Sighting::text);
  }
}
