package org.rale.raled.peer;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rale.PeerEvents;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raled.auth.CallerIdentifier;
import org.rale.raled.io.PeerEventLoop;
import org.rale.raled.peer.udp.TransportCounters;
import org.rale.raled.security.Layers;
import org.rale.replica.Admission;
import org.rale.replica.ClusterView;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.PeerMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the links to all nodes: dials the members, and decides which links may stay. {@link
 * LinkHandshakes} makes them. Confined to the peer event loop, except for methods that say
 * otherwise.
 *
 * <p>Each {@link #publish} judges all links again (S-06). In addition, when this node joins a
 * cluster, it closes its links to nodes that are in no cluster, so that a new handshake follows.
 * Such a node may join another cluster at any time, and only the side whose cluster id changes
 * would notice.
 */
final class PeerLinks {
  private static final Logger log = LoggerFactory.getLogger(PeerLinks.class);

  /**
   * The most nodes with an accepted link. Nodes that this one wants links to are accepted beyond
   * it.
   */
  static final int MAX_ACCEPTED = 2 * Membership.MAX_MEMBERS;

  /**
   * The most nodes that are known, with or without a link. Datagrams from further nodes are
   * dropped.
   */
  static final int MAX_KNOWN = 2 * MAX_ACCEPTED;

  private final PeerEventLoop peerLoop;
  private final TransportCounters counters;
  private final PeerEvents events;
  private final Function<Integer, Peer> newPeer;
  private final Function<Member, Dialer> newDialer;

  /** By node id. Written on the peer event loop, and also read by the node's loop. */
  private final Map<Integer, Peer> peers = new ConcurrentHashMap<>();

  private final LinkHandshakes handshakes;
  private ClusterView view;
  private boolean closed;

  PeerLinks(
      PeerEventLoop peerLoop,
      long process,
      int priority,
      LinkTiming timing,
      Layers layers,
      CallerIdentifier callers,
      TransportCounters counters,
      PeerEvents events,
      ClusterView view,
      Function<Integer, Peer> newPeer,
      Function<Member, Dialer> newDialer) {
    this.peerLoop = peerLoop;
    this.counters = counters;
    this.events = events;
    this.view = view;
    this.newPeer = newPeer;
    this.newDialer = newDialer;
    this.handshakes =
        new LinkHandshakes(
            peerLoop, process, priority, timing, layers, callers, counters, events, view, newPeer,
            peers);
  }

  /** The node with this id, or null if it is unknown. Any thread may call this. */
  @Nullable Peer peer(int nodeId) {
    return peers.get(nodeId);
  }

  LinkHandshakes handshakes() {
    return handshakes;
  }

  LinkUpgrades upgrades() {
    return handshakes.upgrades();
  }

  /** Any thread may call this. */
  Collection<Peer> peers() {
    return peers.values();
  }

  Peer getOrAdd(int nodeId) {
    return peers.computeIfAbsent(nodeId, newPeer);
  }

  /** The sender of a datagram. Null if it is a new node and too many are known already. */
  @Nullable Peer sender(int nodeId) {
    peerLoop.check();
    Peer peer = peers.get(nodeId);
    return peer == null && peers.size() < MAX_KNOWN ? getOrAdd(nodeId) : peer;
  }

  void publish(ClusterView next) {
    peerLoop.check();
    if (closed) {
      return;
    }
    boolean joined = !view.self().inCluster() && next.self().inCluster();
    view = next;
    for (Peer peer : peers.values()) {
      Optional<Member> wanted = next.peer(peer.nodeId());
      Dialer dialer = peer.dialer();
      if (dialer != null && !wanted.map(dialer.member()::sameAddress).orElse(false)) {
        stopDialling(peer, dialer);
      }
      recheck(peer.dialled(), joined);
      recheck(peer.accepted(), joined);
    }
    handshakes.viewChanged(next);
    for (Member member : next.peers()) {
      Peer peer = getOrAdd(member.id());
      if (peer.dialer() == null) {
        Dialer dialer = newDialer.apply(member);
        peer.dialer(dialer);
        dialer.wake();
      }
    }
    peers.values().removeIf(peer -> peer.dialer() == null && !peer.linked());
  }

  private void stopDialling(Peer peer, Dialer dialer) {
    dialer.stop();
    peer.dialer(null);
    peer.datagramAddress(null);
    closeIfAny(peer.dialled());
  }

  private void recheck(@Nullable Link link, boolean joined) {
    if (link == null) {
      return;
    }
    Optional<Refused> refused = Admission.judge(view, link.peer());
    if (refused.isPresent()) {
      counters.linksRefused.increment();
      log.warn("link to node {} is closed: {}", link.peer().nodeId(), refused.get().reason());
      link.close();
    } else if (joined && !link.peer().inCluster()) {
      link.close();
    }
  }

  /** Called by the node's loop when election messages begin to take another path. */
  void pathChanged(int nodeId) {
    events.pathChanged(nodeId);
  }

  /** Called by the node's loop when a message was dropped because the link's queue was full. */
  void dropped(int nodeId, PeerMessage message) {
    counters.linkQueueFull.increment();
    if (message instanceof PeerMessage.Forward forward) {
      events.forwardDropped(nodeId, forward.id());
    }
  }

  private static void closeIfAny(@Nullable Link link) {
    if (link != null) {
      link.close();
    }
  }

  /** Closes all links. No more events are reported. */
  void close() {
    peerLoop.check();
    closed = true;
    handshakes.close();
    for (Peer peer : List.copyOf(peers.values())) {
      Dialer dialer = peer.dialer();
      if (dialer != null) {
        dialer.stop();
      }
      closeIfAny(peer.dialled());
      closeIfAny(peer.accepted());
    }
  }

  /** The current path to each node, for the log. Any thread may call this. */
  List<PeerPath> paths() {
    return peers.values().stream().map(PeerPath::of).toList();
  }
}
