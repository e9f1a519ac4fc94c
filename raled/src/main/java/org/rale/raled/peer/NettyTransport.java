package org.rale.raled.peer;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.PeerEvents;
import org.rale.Transport;
import org.rale.raft.Message;
import org.rale.raled.auth.CallerIdentifier;
import org.rale.raled.io.BindAddress;
import org.rale.raled.io.EventLoops;
import org.rale.raled.io.HostResolver;
import org.rale.raled.io.PeerEventLoop;
import org.rale.raled.peer.udp.DatagramPort;
import org.rale.raled.peer.udp.PathQuality;
import org.rale.raled.peer.udp.ReplayWindow;
import org.rale.raled.peer.udp.TransportCounters;
import org.rale.raled.peer.udp.UdpPath;
import org.rale.raled.security.Layers;
import org.rale.raled.security.seal.DatagramOpener;
import org.rale.raled.security.seal.DatagramSealer;
import org.rale.raled.security.seal.Secrets;
import org.rale.replica.Admission;
import org.rale.replica.ClusterView;
import org.rale.request.PathInfo;
import org.rale.wire.Datagram;
import org.rale.wire.DatagramCodec;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link Transport} of the daemon: sends messages to other nodes by UDP and TCP.
 *
 * <p>Election and heartbeat messages travel as datagrams. While {@link UdpPath} sees no datagrams
 * get through, they are sent over the link as well. All other messages use the link. The messages
 * of one turn are collected, and {@link #flush} sends them.
 *
 * <p>The datagrams to a node are numbered. The first number is the wall clock in milliseconds times
 * 2^20, so that a restarted process continues above its predecessor, and replayed datagrams of the
 * predecessor are recognised. If the clock was set back in between, the peer drops the new
 * process's datagrams, but only until it knows the new process and clears its {@link ReplayWindow}.
 */
public final class NettyTransport implements Transport {
  private static final Logger log = LoggerFactory.getLogger(NettyTransport.class);

  private static final int CONNECT_TIMEOUT_MS = 2_000;
  private static final long CLOSE_TIMEOUT_MS = 2_000;

  /**
   * How long datagrams still count once this node sends none. The others take some heartbeats to
   * notice that, and then use the links.
   */
  private static final long DATAGRAMS_END_MS = 2_000;

  private static final int SEQUENCE_SHIFT = 20;

  /** A datagram to be sent at the end of the turn. */
  private record Outgoing(Identity sender, Peer peer, Message message) {}

  private final EventLoops loops;
  private final PeerEventLoop peerLoop;
  private final NetConfig config;
  private final Layers layers;
  private final CallerIdentifier callers;
  private final DatagramPort datagrams;
  private final TransportCounters counters;
  private final HostResolver resolver;
  private final LinkTiming timing;
  private final RandomGenerator random;

  /** The clock that datagrams carry: microseconds since this process started, from 1. */
  private final LongSupplier microClock;

  /** A random number that tells this process from any other with the same {@code cluster.db}. */
  private final long process;

  private final long firstSequence = System.currentTimeMillis() << SEQUENCE_SHIFT;

  /** Used by the peer event loop alone. */
  private boolean ignoresPlainDatagrams;

  private volatile @Nullable PeerLinks links;
  private volatile @Nullable ClusterView view;

  /**
   * The links that were used in this turn. Like {@link #outgoing}, accessed only by the node's
   * loop.
   */
  private final List<Link> usedLinks = new ArrayList<>();

  private List<Outgoing> outgoing = new ArrayList<>();

  public NettyTransport(
      EventLoops loops,
      NetConfig config,
      Layers layers,
      DatagramPort datagrams,
      TransportCounters counters,
      LongSupplier nanoClock,
      RandomGenerator random) {
    this.loops = loops;
    this.peerLoop = new PeerEventLoop(loops.peerLoop());
    this.config = config;
    this.layers = layers;
    this.callers = new CallerIdentifier(layers.security());
    this.datagrams = datagrams;
    this.counters = counters;
    this.resolver = new HostResolver(peerLoop);
    this.random = random;
    this.process = random.nextLong() | 1;
    long began = nanoClock.getAsLong();
    this.microClock = () -> (nanoClock.getAsLong() - began) / 1_000 + 1;
    this.timing =
        new LinkTiming(
            LinkTiming.HANDSHAKE_TIMEOUT_MS,
            config.keepAliveIntervalMs(),
            config.keepAliveTimeoutMs(),
            nanoClock);
  }

  public CallerIdentifier callers() {
    return callers;
  }

  @Override
  public void start(PeerEvents events, ClusterView first) {
    DialerEnvironment environment = new DialerEnvironment();
    PeerLinks peerLinks =
        new PeerLinks(
            peerLoop,
            process,
            config.priority(),
            timing,
            layers,
            callers,
            counters,
            events,
            first,
            this::newPeer,
            member -> new Dialer(member, environment, random));
    callers.viewChanged(first);
    view = first;
    links = peerLinks;
    peerLoop.execute(
        () -> {
          chooseDatagrams();
          datagrams.open(new DatagramListener(peerLinks, events));
          peerLinks.publish(first);
        });
  }

  private Peer newPeer(int nodeId) {
    UdpPath path = new UdpPath(timing.nanoClock(), config.heartbeatIntervalMs());
    LastContact contact = new LastContact(timing.nanoClock());
    return new Peer(nodeId, path, new PathQuality(microClock), contact, firstSequence);
  }

  /** Called when another protection of the links is in force. Any thread may call this. */
  public void securityChanged() {
    PeerLinks peerLinks = links;
    if (peerLinks != null) {
      peerLoop.execute(peerLinks.upgrades()::securityChanged);
      peerLoop.schedule(this::chooseDatagrams, DATAGRAMS_END_MS);
    }
  }

  private void chooseDatagrams() {
    ignoresPlainDatagrams = !layers.allowsPlainDatagrams();
    PeerLinks peerLinks = links;
    if (peerLinks != null) {
      Secrets secrets = layers.security().secrets();
      peerLinks.peers().forEach(peer -> peer.datagramKeys().keepOnly(secrets));
    }
  }

  /** How many links lack a protection that is in force. Any thread may call this. */
  public int unprotectedLinks() {
    PeerLinks peerLinks = links;
    return peerLinks == null ? 0 : peerLinks.upgrades().unprotectedLinks();
  }

  /** How many links rely on another secret than the preferred one. Any thread may call this. */
  public int formerSecretLinks() {
    PeerLinks peerLinks = links;
    return peerLinks == null ? 0 : peerLinks.upgrades().formerSecretLinks();
  }

  /** How many datagrams were malformed, not from a member, forged or replayed. */
  public long rejectedDatagrams() {
    TransportCounters.Snapshot now = counters();
    return now.datagramMalformed() + now.datagramForeign() + now.datagramReplayed();
  }

  long process() {
    return process;
  }

  /** Changes the keep-alive times of links, in milliseconds; see {@link LinkTiming}. */
  public void keepAlive(int intervalMs, int timeoutMs) {
    timing.keepAlive(intervalMs, timeoutMs);
  }

  @Override
  public void publish(ClusterView next) {
    PeerLinks peerLinks = started();
    callers.viewChanged(next);
    view = next;
    peerLoop.execute(() -> peerLinks.publish(next));
  }

  @Override
  public void send(int nodeId, PeerMessage message) {
    Peer peer = started().peer(nodeId);
    if (peer == null) {
      counters.noRoute.increment();
      return;
    }
    if (peer.udpPath().hasChanged()) {
      started().pathChanged(nodeId);
    }
    boolean asDatagram = sendAsDatagram(peer, message);
    if (asDatagram && peer.udpPath().works()) {
      return;
    }
    Link link = peer.route();
    if (link == null) {
      if (!asDatagram) {
        counters.noRoute.increment();
      }
    } else if (!link.offer(message)) {
      started().dropped(nodeId, message);
    } else if (!usedLinks.contains(link)) {
      usedLinks.add(link);
    }
  }

  private boolean sendAsDatagram(Peer peer, PeerMessage message) {
    ClusterView now = view;
    if (message instanceof PeerMessage.Raft raft
        && DatagramCodec.carries(raft.message())
        && now != null
        && now.self().inCluster()
        && peer.datagramAddress() != null
        && (peer.datagramKeys().sealer() != null || layers.allowsPlainDatagrams())) {
      outgoing.add(new Outgoing(now.self(), peer, raft.message()));
      return true;
    }
    return false;
  }

  @Override
  public void flush() {
    usedLinks.forEach(Link::flush);
    usedLinks.clear();
    if (!outgoing.isEmpty()) {
      List<Outgoing> batch = outgoing;
      outgoing = new ArrayList<>();
      if (peerLoop.loop().inEventLoop()) {
        sendDatagrams(batch);
      } else {
        peerLoop.execute(() -> sendDatagrams(batch));
      }
    }
  }

  private void sendDatagrams(List<Outgoing> batch) {
    for (Outgoing each : batch) {
      Peer peer = each.peer();
      InetSocketAddress address = peer.datagramAddress();
      DatagramSealer sealer = peer.datagramKeys().sealer();
      if (address != null && (sealer != null || layers.allowsPlainDatagrams())) {
        datagrams.send(
            new Datagram(
                each.sender(),
                process,
                peer.nodeId(),
                peer.nextSequence(),
                peer.udpPath().hears(),
                peer.stamps(),
                each.message()),
            sealer,
            address);
      }
    }
    datagrams.flush();
  }

  /** Passes on the datagrams that are the peers' and new. */
  private final class DatagramListener implements DatagramPort.Listener {
    private final PeerLinks peerLinks;
    private final PeerEvents events;

    DatagramListener(PeerLinks peerLinks, PeerEvents events) {
      this.peerLinks = peerLinks;
      this.events = events;
    }

    @Override
    public @Nullable DatagramOpener opener(long id) {
      for (Peer peer : peerLinks.peers()) {
        DatagramOpener opener = peer.datagramKeys().opener(id);
        if (opener != null) {
          return opener;
        }
      }
      return null;
    }

    @Override
    public void received(Datagram datagram, @Nullable DatagramOpener opener) {
      ClusterView now = view;
      Identity sender = datagram.sender();
      if (now == null || !isForThisNode(now, datagram)) {
        counters.datagramForeign.increment();
        return;
      }
      Peer peer = peerLinks.sender(sender.nodeId());
      if (peer == null || !comesFrom(peer, datagram, opener)) {
        counters.datagramForeign.increment();
        return;
      }
      if (!peer.replayWindow().accept(datagram.sequence())) {
        counters.datagramReplayed.increment();
        return;
      }
      if (opener != null && !peer.isFresh(datagram)) {
        counters.datagramStale.increment();
        peer.staleDatagramReceived(datagram);
        return;
      }
      peer.datagramReceived(datagram);
      if (!events.received(sender, new PeerMessage.Raft(datagram.message()))) {
        counters.inboxFull.increment();
      }
    }

    private boolean comesFrom(Peer peer, Datagram datagram, @Nullable DatagramOpener opener) {
      return opener == null
          ? !ignoresPlainDatagrams && peer.acceptsProcess(datagram.process())
          : peer.datagramKeys().opener(opener.id()) == opener;
    }
  }

  /**
   * Whether the datagram is for this node, and its sender is accepted. A datagram comes without a
   * handshake, so nodes that are in no cluster neither send nor accept any (S-06).
   */
  private static boolean isForThisNode(ClusterView view, Datagram datagram) {
    return datagram.target() == view.self().nodeId()
        && view.self().inCluster()
        && datagram.sender().clusterId() == view.self().clusterId()
        && Admission.judge(view, datagram.sender()).isEmpty();
  }

  /** Whether a member has this host, as far as its name is resolved. Any thread may call this. */
  public boolean isMembersHost(InetAddress host) {
    PeerLinks peerLinks = links;
    return peerLinks != null
        && peerLinks.peers().stream()
            .map(Peer::datagramAddress)
            .anyMatch(address -> address != null && host.equals(address.getAddress()));
  }

  /**
   * Takes over a connection to {@code dstore_port} that has turned out to be a link. Called on the
   * channel's event loop.
   *
   * @param opened runs if the other node is admitted
   */
  public void acceptLink(Channel channel, Runnable opened) {
    PeerLinks peerLinks = links;
    if (peerLinks == null) {
      channel.close();
      return;
    }
    LinkChannels.configure(channel);
    channel
        .pipeline()
        .addLast(new LinkDecoder(), LinkHandler.accepting(peerLinks.handshakes(), timing, opened));
  }

  @Override
  public PathInfo path(int nodeId) {
    PeerLinks peerLinks = links;
    Peer peer = peerLinks == null ? null : peerLinks.peer(nodeId);
    return peer == null ? PathInfo.NOTHING : peer.path();
  }

  /** The current paths to each node. Any thread may call this. */
  public List<PeerPath> paths() {
    PeerLinks peerLinks = links;
    return peerLinks == null ? List.of() : peerLinks.paths();
  }

  /** How much was dropped since the process started. Any thread may call this. */
  public TransportCounters.Snapshot counters() {
    return counters.snapshot();
  }

  /**
   * One line for people: the paths to each node, and how much was dropped. Any thread may call
   * this.
   */
  public String health() {
    String ways =
        paths().stream()
            .sorted(Comparator.comparingInt(PeerPath::nodeId))
            .map(PeerPath::words)
            .collect(Collectors.joining("; "));
    return (ways.isEmpty() ? "no other nodes" : ways) + "; " + counters().words();
  }

  private PeerLinks started() {
    return Optional.ofNullable(links)
        .orElseThrow(() -> new IllegalStateException("the transport was not started"));
  }

  /** Must not be called on an event loop or by the node's loop. */
  @Override
  public void close() {
    PeerLinks peerLinks = links;
    if (peerLinks != null) {
      loops
          .peerLoop()
          .submit(peerLinks::close)
          .awaitUninterruptibly(CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }
    datagrams.close().awaitUninterruptibly(CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    resolver.close();
  }

  /** Gives the diallers access to the network. */
  private final class DialerEnvironment implements Dialer.Environment {
    private boolean warned;

    @Override
    public void resolve(String host, Consumer<HostResolver.Answer> answer) {
      resolver.resolve(host, answer);
    }

    @Override
    public void found(Dialer dialer, InetAddress address) {
      Peer peer = started().peer(dialer.member().id());
      if (peer != null && peer.dialer() == dialer) {
        peer.datagramAddress(new InetSocketAddress(address, dialer.member().ralePort()));
        warnIfUnreachable(dialer.member().id(), address);
      }
    }

    /** Warns once, since every attempt would say the same. */
    private void warnIfUnreachable(int memberId, InetAddress address) {
      if (!warned) {
        Optional<String> warning =
            BindAddress.warning(datagrams.localAddress().getAddress(), memberId, address);
        warned = warning.isPresent();
        warning.ifPresent(log::warn);
      }
    }

    @Override
    public ChannelFuture connect(Dialer dialer, InetSocketAddress address) {
      LinkHandler handler = started().handshakes().newHandler(dialer);
      ChannelFuture connecting =
          new Bootstrap()
              .group(loops.peerLoop())
              .channel(loops.tcpClient())
              .disableResolver()
              .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
              .handler(
                  new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                      LinkChannels.configure(channel);
                      layers.dial(
                          channel.pipeline(),
                          dialer.member().host(),
                          dialer.member().dstorePort(),
                          dialer.leftOut());
                      channel.pipeline().addLast(new LinkDecoder(), handler);
                    }
                  })
              .connect(address);
      connecting.addListener(
          done -> {
            if (!done.isSuccess()) {
              started().handshakes().connectFailed(handler);
            }
          });
      return connecting;
    }

    @Override
    public void failed(Dialer dialer, String reason) {
      started().handshakes().failed(dialer, reason);
    }

    @Override
    public @Nullable ScheduledFuture<?> schedule(Runnable work, long delayMs) {
      return peerLoop.schedule(work, delayMs);
    }
  }
}
