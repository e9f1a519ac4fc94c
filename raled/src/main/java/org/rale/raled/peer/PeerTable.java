package org.rale.raled.peer;

import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rale.PeerEvents;
import org.rale.raft.Membership;
import org.rale.raled.auth.CallerIdentifier;
import org.rale.raled.io.GuardedLoop;
import org.rale.raled.peer.udp.PathQuality;
import org.rale.raled.peer.udp.TransportCounters;
import org.rale.raled.peer.udp.UdpPath;
import org.rale.raled.security.Layers;
import org.rale.raled.security.TrustedHosts;
import org.rale.replica.ClusterView;

/**
 * The known peers, and the state that the classes of this package share. Confined to the peer event
 * loop, except for methods that say otherwise.
 */
final class PeerTable {
  /** The most nodes with an accepted link. Members are accepted beyond it. */
  static final int MAX_ACCEPTED = 2 * Membership.MAX_MEMBERS;

  /** The most known nodes, linked or not. Datagrams from further nodes are dropped. */
  static final int MAX_KNOWN = 2 * MAX_ACCEPTED;

  final GuardedLoop loop;
  final Layers layers;
  final CallerIdentifier callers;
  final TransportCounters counters;
  final LinkTiming timing;
  final LinkLogLimiter logLimiter = new LinkLogLimiter();
  final Claims claims = new Claims(this);
  final Strangers strangers = new Strangers(this);
  final ForeignAuthority foreignAuthority = new ForeignAuthority(this::nanos);
  final int priority;

  /** A random number that tells this process from any other with the same {@code cluster.db}. */
  final long process;

  private final int heartbeatIntervalMs;
  private final long startNanos;
  private final long firstSequence = Datagrams.firstSequence();
  private final Map<Integer, Peer> peers = new ConcurrentHashMap<>();
  private volatile @Nullable PeerEvents events;
  private @Nullable ClusterView view;
  private boolean closed;

  PeerTable(
      GuardedLoop loop,
      NetConfig config,
      Layers layers,
      TransportCounters counters,
      LongSupplier nanoClock,
      long process) {
    this.loop = loop;
    this.layers = layers;
    this.callers = new CallerIdentifier(layers.security());
    this.counters = counters;
    this.timing =
        new LinkTiming(config.keepAliveIntervalMs(), config.keepAliveTimeoutMs(), nanoClock);
    this.priority = config.priority();
    this.process = process;
    this.heartbeatIntervalMs = config.heartbeatIntervalMs();
    this.startNanos = nanoClock.getAsLong();
  }

  /** Called once, on any thread, before the event loop uses the table. */
  void start(PeerEvents listener, ClusterView first) {
    view = first;
    events = listener;
  }

  /** Any thread may call this. */
  boolean isStarted() {
    return events != null;
  }

  /** Any thread may call this. */
  PeerEvents events() {
    return Objects.requireNonNull(events, "the transport has not been started");
  }

  ClusterView view() {
    return Objects.requireNonNull(view, "the transport has not been started");
  }

  void view(ClusterView next) {
    view = next;
  }

  /** Any thread may call this. */
  @Nullable Peer get(int nodeId) {
    return peers.get(nodeId);
  }

  /** Any thread may call this. */
  Collection<Peer> all() {
    return peers.values();
  }

  Peer getOrAdd(int nodeId) {
    LongSupplier clock = timing.nanoClock();
    // Datagrams carry the microseconds since the start, counted from 1.
    return peers.computeIfAbsent(
        nodeId,
        id ->
            new Peer(
                id,
                new UdpPath(clock, heartbeatIntervalMs),
                new PathQuality(() -> (clock.getAsLong() - startNanos) / 1_000 + 1),
                clock,
                firstSequence));
  }

  void removeIfUnused(Peer peer) {
    if (peer.dialer() == null && !peer.linked()) {
      peers.remove(peer.nodeId, peer);
    }
  }

  /** The dialer's peer, or null if the dialer has been stopped. Its last attempt may end later. */
  @Nullable Peer peerOf(Dialer dialer) {
    Peer peer = peers.get(dialer.member().id());
    return !closed && peer != null && peer.dialer() == dialer ? peer : null;
  }

  /** Any thread may call this. */
  TrustedHosts hosts() {
    return layers.security().hosts();
  }

  long nanos() {
    return timing.nanoClock().getAsLong();
  }

  /** Once the table is closed, nothing is reported, dialled or renewed. */
  boolean isClosed() {
    return closed;
  }

  void close() {
    closed = true;
  }
}
