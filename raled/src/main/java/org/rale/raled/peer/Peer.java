package org.rale.raled.peer;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.raled.peer.udp.PathQuality;
import org.rale.raled.peer.udp.ReplayWindow;
import org.rale.raled.peer.udp.UdpPath;
import org.rale.request.PathInfo;
import org.rale.wire.Datagram;
import org.rale.wire.Identity;

/**
 * The links and the UDP path to one node, and what is known about them. Confined to the peer event
 * loop, except for members that say otherwise.
 */
final class Peer {
  /** A gap of this many heartbeat intervals between datagrams is an outage rather than loss. */
  private static final int OUTAGE_HEARTBEATS = 15;

  /** The time in which a link must answer after an outage. */
  private static final int ANSWER_HEARTBEATS = 3;

  final int nodeId;

  /** Any thread may read this. */
  final UdpPath udpPath;

  /** Any thread may use this. */
  final LastContact contact;

  /** When the last datagram arrived, even a probe. Any thread may use this. */
  final LastContact datagramContact;

  /** Only {@link DatagramKeys#sealer} is for any thread. */
  final DatagramKeys datagramKeys = new DatagramKeys();

  final ReplayWindow replayWindow = new ReplayWindow();
  final PathQuality quality;
  private long lastSequence;

  private @Nullable Dialer dialer;
  private volatile @Nullable Link dialled;
  private volatile @Nullable Link accepted;

  /** The last report to {@link org.rale.PeerEvents}, or null if the node is reported as down. */
  LinkReports.@Nullable Reported reported;

  /** The process of the peer whose datagrams are accepted, or 0 before the first one. */
  private long process;

  private volatile @Nullable Link route;
  private volatile @Nullable InetSocketAddress datagramAddress;

  /**
   * @param firstSequence the sequence number after which datagrams to the node are numbered
   */
  Peer(
      int nodeId,
      UdpPath udpPath,
      PathQuality quality,
      LongSupplier nanoClock,
      long firstSequence) {
    this.nodeId = nodeId;
    this.udpPath = udpPath;
    this.quality = quality;
    this.contact = new LastContact(nanoClock);
    this.datagramContact = new LastContact(nanoClock);
    this.lastSequence = firstSequence;
  }

  /** The link that messages are sent over, or null if there is none. Any thread may call this. */
  @Nullable Link route() {
    return route;
  }

  /**
   * The address for datagrams, or null if it is not known or no datagrams shall be sent. Any thread
   * may call this.
   */
  @Nullable InetSocketAddress datagramAddress() {
    return datagramAddress;
  }

  /** Sets the address for datagrams. If it changes, the measurements are reset. */
  void datagramAddress(@Nullable InetSocketAddress address) {
    if (!Objects.equals(address, datagramAddress)) {
      quality.forget();
      datagramAddress = address;
    }
  }

  /**
   * Updates {@link #datagramContact}. After an outage, TCP may wait as long again before it
   * retransmits, so a stalled link is replaced. The peer does the same for the link that it
   * dialled.
   *
   * @param usualGapMs the gap that is normal for such datagrams, if they are rarer than heartbeats
   */
  void noteDatagram(long usualGapMs) {
    long heartbeatMs = udpPath.heartbeatIntervalMs();
    Link link = dialled;
    if (link != null
        && dialer != null
        && datagramContact.silentMs() > usualGapMs + OUTAGE_HEARTBEATS * heartbeatMs) {
      LinkHandler handler = link.handler();
      if (handler != null) {
        handler.ifStalled(ANSWER_HEARTBEATS * heartbeatMs, dialer::renew);
      }
    }
    datagramContact.heard();
  }

  /** Takes note of a datagram that is known to be the peer's and no duplicate. */
  void datagramReceived(Datagram datagram) {
    if (!udpPath.hears()) {
      // The path was silent until now, so earlier measurements may belong to a different one.
      quality.forget();
      if (dialer != null) {
        dialer.heardAgain();
      }
    }
    quality.arrived(datagram.sequence(), datagram.stamps());
    udpPath.datagramReceived(datagram.heard());
    contact.heard();
  }

  /** The path that messages take now, and its measurements. Any thread may call this. */
  PathInfo path() {
    if (udpPath.works()) {
      return quality.measured(contact.silentMs());
    }
    return PathInfo.of(route == null ? PathInfo.Use.NONE : PathInfo.Use.TCP, contact.silentMs());
  }

  /**
   * Whether datagrams of this process are accepted as the peer's.
   *
   * <p>While a link is open, or datagrams of one process arrive, those of another process are not
   * accepted. They may come from a copy of the peer's data directory, which must not get a second
   * vote (S-06).
   */
  boolean acceptsProcess(long senderProcess) {
    if (senderProcess != process) {
      if (linked() || udpPath.hears()) {
        return false;
      }
      process(senderProcess);
    }
    return true;
  }

  /**
   * Accepts datagrams of this process only from now on. If it is a new one, its sequence numbers
   * start over.
   */
  void process(long senderProcess) {
    if (senderProcess != process) {
      process = senderProcess;
      replayWindow.reset();
      quality.forget();
      if (datagramKeys.forget()) {
        // The new process accepts no datagram before it has heard and answered one.
        udpPath.forget();
      }
    }
  }

  /** The link to another process with the same identity, or null if there is none. */
  @Nullable Link twinOf(Identity identity, long senderProcess) {
    if (isTwin(dialled, identity, senderProcess)) {
      return dialled;
    }
    return isTwin(accepted, identity, senderProcess) ? accepted : null;
  }

  private static boolean isTwin(@Nullable Link link, Identity identity, long senderProcess) {
    return link != null
        && link.process != senderProcess
        && link.peer.incarnation() == identity.incarnation();
  }

  long nextSequence() {
    return ++lastSequence;
  }

  @Nullable Dialer dialer() {
    return dialer;
  }

  void dialer(@Nullable Dialer next) {
    dialer = next;
  }

  @Nullable Link dialled() {
    return dialled;
  }

  @Nullable Link accepted() {
    return accepted;
  }

  /** Adds a link, and returns the one that it replaces, or null. */
  @Nullable Link put(Link link) {
    Link replaced;
    if (link.dialled) {
      replaced = dialled;
      dialled = link;
    } else {
      replaced = accepted;
      accepted = link;
    }
    datagramKeys.accept(link, links());
    chooseRoute();
    return replaced;
  }

  /** Removes a link. Returns false if it had already been replaced. */
  boolean remove(Link link) {
    if (link == dialled) {
      dialled = null;
    } else if (link == accepted) {
      accepted = null;
    } else {
      return false;
    }
    chooseRoute();
    return true;
  }

  /** The open links. Any thread may call this. */
  List<Link> links() {
    return Stream.of(Optional.ofNullable(dialled), Optional.ofNullable(accepted))
        .flatMap(Optional::stream)
        .toList();
  }

  /**
   * Which links are open: both, out (dialled by this node), in, or none. Any thread may call this.
   */
  String linkDirections() {
    if (dialled != null) {
      return accepted != null ? "both" : "out";
    }
    return accepted != null ? "in" : "none";
  }

  /** Whether a link leads to this disk. */
  boolean isLinkedTo(Identity node) {
    return links().stream().anyMatch(link -> link.peer.incarnation() == node.incarnation());
  }

  boolean linked() {
    return dialled != null || accepted != null;
  }

  /**
   * Chooses the link for outgoing messages. There are usually two, one dialled by each side.
   * Messages on different links may overtake each other and would then be rejected and sent again,
   * so the link in use is kept as long as it is open.
   */
  private void chooseRoute() {
    if (route == null || (route != dialled && route != accepted)) {
      route = dialled != null ? dialled : accepted;
      Link chosen = route;
      if (chosen != null) {
        datagramKeys.use(chosen);
      }
    }
  }
}
