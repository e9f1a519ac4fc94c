package org.rale.raled.peer;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ScheduledFuture;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raled.io.BindAddress;
import org.rale.raled.io.EventLoops;
import org.rale.raled.io.HostResolver;
import org.rale.raled.peer.udp.TransportCounters.Drop;
import org.rale.replica.Admission;
import org.rale.replica.ClusterView;
import org.rale.wire.Handshake;
import org.rale.wire.Handshake.Refused;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a link to each member, and decides which links may stay. Confined to the peer event loop.
 *
 * <p>Each {@link #publish} judges all links again (S-06). When this node joins a cluster, it also
 * closes its links to nodes that are in no cluster, to force a new handshake: such a node may join
 * another cluster at any time, and only the side whose cluster id changes would notice.
 */
final class PeerLinks implements Dialer.Environment {
  private static final Logger log = LoggerFactory.getLogger(PeerLinks.class);
  private static final int CONNECT_TIMEOUT_MS = 2_000;

  final PeerTable peers;
  final LinkAdmission admission;
  final LinkReports reports;
  final LinkUpgrades upgrades;
  final ProvisionalLinks provisional;
  final Copies copies;

  /** The dialled connections that have not been answered yet. */
  final Set<LinkHandler> unanswered = new HashSet<>();

  private final Bootstrap bootstrap;
  private final HostResolver resolver;
  private final InetAddress bindAddress;
  private final RandomGenerator random;
  private boolean warnedOfBindAddress;

  PeerLinks(PeerTable peers, EventLoops loops, InetAddress bindAddress, RandomGenerator random) {
    this.peers = peers;
    this.admission = new LinkAdmission(peers);
    this.reports = new LinkReports(peers);
    this.upgrades = new LinkUpgrades(peers);
    this.provisional = new ProvisionalLinks(peers);
    this.copies = new Copies(this);
    this.bootstrap =
        new Bootstrap()
            .group(loops.peerLoop())
            .channel(loops.tcpClient())
            .disableResolver()
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS);
    this.resolver = new HostResolver(peers.loop);
    this.bindAddress = bindAddress;
    this.random = random;
  }

  void publish(ClusterView next) {
    peers.loop.check();
    if (peers.isClosed()) {
      return;
    }
    boolean joined = !peers.view().self().inCluster() && next.self().inCluster();
    peers.view(next);
    next.membership().members().forEach(member -> copies.located(member.id(), member.location()));
    for (Peer peer : peers.all()) {
      Dialer dialer = peer.dialer();
      if (dialer != null && !staysInUse(dialer, peer, next)) {
        hangUp(peer);
      }
      peer.links().forEach(link -> recheck(link, joined));
    }
    provisional.confirmKnown();
    for (Member member : next.peers()) {
      Peer peer = peers.getOrAdd(member.id());
      if (peer.dialer() == null) {
        Dialer dialer = new Dialer(member, next.locationsOf(member), this, random);
        peer.dialer(dialer);
        dialer.wake();
      }
    }
    peers.all().forEach(peers::removeIfUnused);
  }

  private static void hangUp(Peer peer) {
    Optional.ofNullable(peer.dialer()).ifPresent(Dialer::stop);
    peer.dialer(null);
    peer.datagramAddress(null);
    peer.links().stream().filter(link -> link.dialled).forEach(Link::close);
  }

  /** Replaces the link that this node has dialled, beginning with the peer's first location. */
  void dialAgain(Peer peer) {
    hangUp(peer);
    publish(peers.view());
  }

  /** Reports this end of a link to another machine, if this node also listens at that address. */
  void reportOwnAddress(Channel dialled) {
    if (dialled.localAddress() instanceof InetSocketAddress local
        && dialled.remoteAddress() instanceof InetSocketAddress remote) {
      InetAddress own = local.getAddress();
      if (!own.isLoopbackAddress()
          && !own.isLinkLocalAddress()
          && !own.equals(remote.getAddress())
          && (bindAddress.isAnyLocalAddress() || bindAddress.equals(own))) {
        peers.events().listensAt(NetUtil.toAddressString(own));
      }
    }
  }

  private static boolean staysInUse(Dialer dialer, Peer peer, ClusterView view) {
    Member member = view.peer(peer.nodeId).orElse(null);
    return member != null
        && dialer.adopt(member, view.locationsOf(member), peer.accepted() != null);
  }

  private void recheck(Link link, boolean joined) {
    Optional<Refused> refused = Admission.judge(peers.view(), link.peer);
    if (refused.isPresent()) {
      peers.counters.count(Drop.REFUSED_HANDSHAKE);
      log.warn("link to node {} was closed: {}", link.peer.nodeId(), refused.get().reason());
      link.close();
    } else if (joined && !link.peer.inCluster()) {
      link.close();
    } else {
      // A link may be older than the membership that names its node.
      reports.noteAddress(link);
    }
  }

  /** Adds a link that the peer has dialled, or a provisional link that has been confirmed. */
  void admit(Link link) {
    Peer peer = peers.getOrAdd(link.peer.nodeId());
    reports.opened(peer, link);
    reports.watchForClose(peer, link);
    Dialer dialer = peer.dialer();
    if (dialer != null) {
      // The peer is reachable again, so dial it now instead of waiting for the timer.
      dialer.wake();
    }
    Link older = peer.dialled();
    if (older != null && older != link) {
      upgrades.accepted(peer, link);
      older.probe();
    }
  }

  @Override
  public void resolve(String host, Consumer<HostResolver.Answer> answer) {
    resolver.resolve(host, answer);
  }

  @Override
  public void found(Dialer dialer, InetAddress address) {
    Peer peer = peers.peerOf(dialer);
    if (peer == null) {
      return;
    }
    peer.datagramAddress(new InetSocketAddress(address, dialer.location().ralePort()));
    if (!warnedOfBindAddress) {
      Optional<String> warning = BindAddress.warning(bindAddress, peer.nodeId, address);
      warnedOfBindAddress = warning.isPresent();
      warning.ifPresent(log::warn);
    }
  }

  @Override
  public ChannelFuture connect(Dialer dialer, InetSocketAddress address) {
    peers.loop.check();
    Member member = dialer.member();
    Location location = dialer.location();
    LinkHandler handler =
        LinkHandler.dialling(
            new OutboundHandshake(this, dialer),
            peers.timing,
            new Handshake.Hello(peers.view().self(), peers.process, member.id(), peers.priority));
    unanswered.add(handler);
    return bootstrap
        .clone()
        .handler(
            new ChannelInitializer<>() {
              @Override
              protected void initChannel(Channel channel) {
                peers.layers.dial(
                    channel.pipeline(), location.host(), location.dstorePort(), dialer.leftOut());
                handler.addTo(channel);
              }
            })
        .connect(address)
        .addListener(done -> {
          if (!done.isSuccess()) {
            unanswered.remove(handler);
          }
        });
  }

  @Override
  public void failed(Dialer dialer, String reason) {
    if (peers.peerOf(dialer) != null) {
      log.debug("could not reach node {}: {}", dialer.member().id(), reason);
      peers.events().linkFailed(dialer.member().id(), reason);
    }
  }

  @Override
  public @Nullable ScheduledFuture<?> schedule(Runnable work, long delayMs) {
    return peers.loop.schedule(work, delayMs);
  }

  /** Closes all links. No more events are reported. */
  void close() {
    peers.loop.check();
    peers.close();
    List.copyOf(unanswered).forEach(handler -> handler.channel().close());
    provisional.close();
    for (Peer peer : List.copyOf(peers.all())) {
      Optional.ofNullable(peer.dialer()).ifPresent(Dialer::stop);
      peer.links().forEach(Link::close);
    }
    resolver.close();
  }
}
