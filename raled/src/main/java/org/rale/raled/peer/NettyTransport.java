package org.rale.raled.peer;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.rale.PeerEvents;
import org.rale.Transport;
import org.rale.raled.auth.CallerIdentifier;
import org.rale.raled.io.EventLoops;
import org.rale.raled.io.GuardedLoop;
import org.rale.raled.peer.udp.DatagramPort;
import org.rale.raled.peer.udp.TransportCounters;
import org.rale.raled.peer.udp.TransportCounters.Drop;
import org.rale.raled.peer.udp.UdpPath;
import org.rale.raled.security.Layers;
import org.rale.replica.ClusterView;
import org.rale.request.PathInfo;
import org.rale.request.Response.Field;
import org.rale.wire.PeerMessage;

/**
 * The daemon's {@link Transport}. Election and heartbeat messages travel as {@link Datagrams}, and
 * over the link as well while {@link UdpPath} sees no datagrams get through. All other messages use
 * the link. The messages of a turn are collected until {@link #flush}.
 *
 * <p>The node's loop calls the methods that send and publish. Any thread may call the others.
 */
public final class NettyTransport implements Transport {
  private static final long CLOSE_TIMEOUT_MS = 2_000;

  /**
   * How long datagrams are still accepted after new security settings have ruled them out. The
   * peers need a few heartbeats to notice the change and switch to the links.
   */
  private static final long DATAGRAM_GRACE_MS = 2_000;

  final PeerTable peers;
  private final PeerLinks links;
  private final DatagramPort port;
  private final Datagrams datagrams;

  /** The links that have messages of this turn. */
  private final List<Link> usedLinks = new ArrayList<>();

  private Consumer<ClusterView> viewObserver = _ -> {};
  private Runnable turnObserver = () -> {};

  public NettyTransport(
      EventLoops loops,
      NetConfig config,
      Layers layers,
      DatagramPort port,
      TransportCounters counters,
      LongSupplier nanoClock,
      RandomGenerator random) {
    this.peers =
        new PeerTable(
            new GuardedLoop(loops.peerLoop()),
            config,
            layers,
            counters,
            nanoClock,
            random.nextLong() | 1);
    this.links = new PeerLinks(peers, loops, port.localAddress().getAddress(), random);
    this.port = port;
    this.datagrams = new Datagrams(peers, port);
  }

  /**
   * Passes on each view and the end of each turn. Called before the start; the observers must not
   * block.
   */
  public void observe(Consumer<ClusterView> views, Runnable turns) {
    viewObserver = views;
    turnObserver = turns;
  }

  private void viewChanged(ClusterView view) {
    viewObserver.accept(view);
    peers.callers.viewChanged(view);
    peers.hosts().cluster().viewChanged(view);
    datagrams.viewChanged(view);
  }

  @Override
  public void start(PeerEvents events, ClusterView first) {
    viewChanged(first);
    peers.start(events, first);
    peers.loop.execute(() -> {
      datagrams.applySecurity();
      port.open(datagrams);
      links.publish(first);
      datagrams.probe();
    });
  }

  @Override
  public void publish(ClusterView next) {
    viewChanged(next);
    peers.loop.execute(() -> links.publish(next));
  }

  @Override
  public void send(int nodeId, PeerMessage message) {
    Peer peer = peers.get(nodeId);
    if (peer == null) {
      peers.counters.count(Drop.NO_LINK);
      return;
    }
    if (peer.udpPath.hasChanged()) {
      peers.events().pathChanged(nodeId);
    }
    boolean asDatagram = datagrams.offer(peer, message);
    if (asDatagram && peer.udpPath.works()) {
      return;
    }
    Link link = peer.route();
    if (link == null) {
      if (!asDatagram) {
        peers.counters.count(Drop.NO_LINK);
      }
    } else if (!link.offer(message)) {
      peers.counters.count(Drop.LINK_QUEUE_FULL);
      if (message instanceof PeerMessage.Forward forward) {
        peers.events().forwardDropped(nodeId, forward.id());
      }
    } else if (!usedLinks.contains(link)) {
      usedLinks.add(link);
    }
  }

  @Override
  public boolean negotiatesVersions() {
    return true;
  }

  @Override
  public void flush() {
    usedLinks.forEach(Link::flush);
    usedLinks.clear();
    datagrams.flush();
    turnObserver.run();
  }

  /**
   * Takes over a connection to {@code dstore_port} that has turned out to be a link. Called on the
   * channel's event loop.
   *
   * @param opened runs if the other node is admitted
   */
  public void acceptLink(Channel channel, Runnable opened) {
    if (peers.isStarted()) {
      LinkHandler.accepting(new InboundHandshake(links), peers.timing, opened).addTo(channel);
    } else {
      channel.close();
    }
  }

  /** Takes note of a connection to {@code dstore_port} that has failed in a layer's handshake. */
  public void acceptFailed(InetAddress caller, Throwable cause) {
    if (peers.isStarted()) {
      peers.loop.execute(() -> peers.foreignAuthority.acceptFailed(peers.view(), caller, cause));
    }
  }

  /** A warning while failed TLS handshakes point to a second cluster. */
  public Optional<String> clusterWarning() {
    return peers.foreignAuthority.warning();
  }

  /** A warning for a minute after a copy of a running member has called. */
  public Optional<String> copyWarning() {
    return links.copies.warning();
  }

  /** Brings links and datagrams in line with new security settings. */
  public void securityChanged() {
    peers.loop.execute(links.upgrades::securityChanged);
    peers.loop.schedule(datagrams::applySecurity, DATAGRAM_GRACE_MS);
  }

  /** Changes the keep-alive times of links; see {@link LinkTiming}. */
  public void keepAlive(int intervalMs, int timeoutMs) {
    peers.timing.keepAlive(intervalMs, timeoutMs);
  }

  public CallerIdentifier callers() {
    return peers.callers;
  }

  /** The leader of this view; -1 if there is none, or if no link leads to it. */
  public int reachableLeader(ClusterView view) {
    Peer peer = peers.get(view.leaderId());
    boolean reachable = view.leaderId() == view.self().nodeId() || (peer != null && peer.linked());
    return reachable ? view.leaderId() : -1;
  }

  /** Whether a member's host name has resolved to this address. */
  public boolean isMembersHost(InetAddress host) {
    return peers.all().stream()
        .map(Peer::datagramAddress)
        .anyMatch(address -> address != null && host.equals(address.getAddress()));
  }

  /** The number of links that lack a configured layer. */
  public int unprotectedLinks() {
    return countLinks(channel -> peers.layers.lacking(channel).isPresent());
  }

  /** The number of links that rely on a secret other than the preferred one. */
  public int formerSecretLinks() {
    return countLinks(peers.layers::usesFormerSecret);
  }

  private int countLinks(Predicate<Channel> kind) {
    return (int)
        peers.all().stream()
            .flatMap(peer -> peer.links().stream())
            .map(link -> link.channel)
            .filter(kind)
            .count();
  }

  /** The number of datagrams that were malformed, not from a member, forged or replayed. */
  public long rejectedDatagrams() {
    return dropped(Drop.MALFORMED_DATAGRAM)
        + dropped(Drop.FOREIGN_DATAGRAM)
        + dropped(Drop.REPLAYED_DATAGRAM);
  }

  long dropped(Drop reason) {
    return peers.counters.get(reason);
  }

  @Override
  public PathInfo path(int nodeId) {
    Peer peer = peers.get(nodeId);
    return peer == null ? PathInfo.NOTHING : peer.path();
  }

  /** For STATUS: the open links to each node, and the milliseconds since its last datagram. */
  public List<Field> linkFields() {
    List<Field> fields = new ArrayList<>();
    for (Peer peer : peers.all()) {
      fields.add(Field.of("peer_" + peer.nodeId + "_links", peer.linkDirections()));
      long silentMs = peer.datagramContact.silentMs();
      if (silentMs != PathInfo.UNKNOWN) {
        fields.add(Field.of("peer_" + peer.nodeId + "_last_datagram_ms", silentMs));
      }
    }
    return fields;
  }

  List<PeerPath> paths() {
    return peers.all().stream()
        .sorted(Comparator.comparingInt(peer -> peer.nodeId))
        .map(PeerPath::of)
        .toList();
  }

  /** One line for the log: the paths to each node, and the drop counts. */
  public String health() {
    String paths = paths().stream().map(PeerPath::describe).collect(Collectors.joining("; "));
    return (paths.isEmpty() ? "no other nodes" : paths) + "; " + peers.counters.describe();
  }

  /** Must not be called on an event loop or by the node's loop. */
  @Override
  public void close() {
    EventLoop loop = peers.loop.loop();
    if (!loop.isShuttingDown()) {
      loop.submit(links::close).awaitUninterruptibly(CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }
    port.close().awaitUninterruptibly(CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }
}
