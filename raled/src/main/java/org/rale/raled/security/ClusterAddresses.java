package org.rale.raled.security;

import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Member;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.io.Workers;
import org.rale.raled.security.LinkAddressFile.End;
import org.rale.replica.ClusterView;
import org.rale.wire.Identity;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The addresses of this machine and of the members' machines: those that the membership and the
 * configuration name, and those of each member's latest links. The latter find a member behind NAT,
 * or one whose name does not resolve.
 *
 * <p>Any thread may call the methods. Only {@link #start} blocks; lookups and writes have their own
 * threads.
 */
public final class ClusterAddresses implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ClusterAddresses.class);

  private static final int REFRESH_S = 10;
  private static final int LOOKUP_THREADS = 4;

  /** A running member dials again within this time. */
  static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** The time that {@code --rejoin} has between its REMOVE and its ADD. */
  static final long RETURN_NANOS = TimeUnit.MINUTES.toNanos(2);

  private record Return(long formerIncarnation, InetAddress from, long beganNanos) {}

  private final LongSupplier nanoClock;
  private final ExecutorService lookups =
      Workers.pool("rale-member-names", LOOKUP_THREADS, Workers.UNBOUNDED);
  private final ScheduledThreadPoolExecutor upkeep =
      new ScheduledThreadPoolExecutor(
          1,
          new DefaultThreadFactory("rale-addresses", /* daemon= */ true),
          new ThreadPoolExecutor.DiscardPolicy());

  /** The latest answer for each host. It stays in use while the name server gives none. */
  private final Map<String, List<InetAddress>> resolved = new HashMap<>();

  private final Set<String> lookingUp = new HashSet<>();
  private final Map<End, InetAddress> links = new HashMap<>();
  private final Map<Integer, Return> returns = new HashMap<>();
  private List<String> configured = List.of();
  private List<InetAddress> interfaces = List.of();
  private @Nullable LinkAddressFile file;
  private @Nullable ClusterView view;
  private long firstViewNanos;
  private boolean settled;
  private volatile Set<InetAddress> addresses = Set.of();

  ClusterAddresses(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /**
   * Reads the addresses of earlier links, and begins to follow names and network interfaces.
   *
   * @param hosts those of {@code node_ip} and {@code cluster_members}
   */
  public void start(Path dataDirectory, List<String> hosts) {
    LinkAddressFile stored = new LinkAddressFile(dataDirectory);
    Map<End, InetAddress> earlier = stored.read();
    synchronized (this) {
      file = stored;
      links.putAll(earlier);
      configured = List.copyOf(hosts);
    }
    refresh();
    upkeep.scheduleWithFixedDelay(
        FatalErrors.guarded(this::refresh), REFRESH_S, REFRESH_S, TimeUnit.SECONDS);
  }

  /** Returns the same object until an address changes. */
  Set<InetAddress> addresses() {
    return addresses;
  }

  /** False for a moment after the start, while a member's address may still be missing. */
  public synchronized boolean isSettled() {
    ClusterView now = view;
    if (!settled && now != null) {
      Set<Integer> linked = links.keySet().stream().map(End::nodeId).collect(Collectors.toSet());
      settled =
          nanoClock.getAsLong() - firstViewNanos >= SETTLE_NANOS
              || (lookingUp.isEmpty()
                  && now.peers().stream()
                      .allMatch(peer -> peer.incarnation() == 0 || linked.contains(peer.id())));
    }
    return settled;
  }

  /** False if this node is in no cluster or was removed, so that it can't know the members. */
  public synchronized boolean knowsMembers() {
    return view != null
        && !view.outdated()
        && view.membership().member(view.self().nodeId()).isPresent();
  }

  public synchronized void viewChanged(ClusterView next) {
    if (view == null) {
      firstViewNanos = nanoClock.getAsLong();
    }
    view = next;
    if (links.keySet().removeIf(end -> !isMember(end.nodeId(), end.incarnation()))) {
      save();
    }
    hosts().stream().filter(host -> !resolved.containsKey(host)).forEach(this::resolve);
    publish();
  }

  /** Takes note of the other end of an open link, if that is a member. */
  public synchronized void linked(Identity node, boolean dialled, InetAddress address) {
    End end = new End(node.nodeId(), node.incarnation(), dialled);
    if (isMember(node.nodeId(), node.incarnation()) && !address.equals(links.put(end, address))) {
      Return expected = returns.get(node.nodeId());
      if (expected != null && expected.formerIncarnation() != node.incarnation()) {
        returns.remove(node.nodeId());
      }
      save();
      publish();
    }
  }

  /**
   * Takes note that a client asks for the removal of a member's disk. If it is on that member's
   * machine, it may be {@code --rejoin}, which needs its address for the ADD that follows.
   */
  public synchronized void removes(int nodeId, long incarnation, InetAddress client) {
    if (isMember(nodeId, incarnation) && addressesOf(nodeId).anyMatch(client::equals)) {
      returns.put(nodeId, new Return(incarnation, client, nanoClock.getAsLong()));
    }
  }

  private Stream<InetAddress> addressesOf(int nodeId) {
    return Stream.concat(
        members()
            .filter(member -> member.id() == nodeId)
            .flatMap(member -> resolved.getOrDefault(member.host(), List.of()).stream()),
        links.entrySet().stream()
            .filter(link -> link.getKey().nodeId() == nodeId)
            .map(Map.Entry::getValue));
  }

  private boolean isMember(int nodeId, long incarnation) {
    return members().anyMatch(node -> node.id() == nodeId && node.incarnation() == incarnation);
  }

  /**
   * Includes the nodes that are being added, but not those that are being told of their removal.
   */
  private Stream<Member> members() {
    return view == null
        ? Stream.empty()
        : Stream.concat(
            view.membership().members().stream(),
            view.candidates().stream().filter(node -> node.incarnation() == 0));
  }

  private Set<String> hosts() {
    return Stream.concat(configured.stream(), members().map(Member::host))
        .collect(Collectors.toSet());
  }

  void refresh() {
    List<InetAddress> own = interfaceAddresses();
    synchronized (this) {
      interfaces = own;
      hosts().forEach(this::resolve);
      publish();
    }
  }

  private static List<InetAddress> interfaceAddresses() {
    try {
      // Another machine may have the same link-local address on another link.
      return NetworkInterface.networkInterfaces()
          .flatMap(NetworkInterface::inetAddresses)
          .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
          .toList();
    } catch (SocketException e) {
      log.debug("could not list this machine's addresses: {}", e.toString());
      return List.of();
    }
  }

  private void resolve(String host) {
    InetAddress numeric = NetUtil.createInetAddressFromIpAddressString(host);
    if (numeric != null) {
      resolved.put(host, List.of(numeric));
    } else if (!lookups.isShutdown() && lookingUp.add(host)) {
      resolved.putIfAbsent(host, List.of());
      try {
        lookups.execute(FatalErrors.guarded(() -> lookedUp(host, lookUp(host))));
      } catch (OutOfMemoryError _) {
        // Thrown as "unable to create native thread". The next refresh tries again.
        lookingUp.remove(host);
      }
    }
  }

  private static List<InetAddress> lookUp(String host) {
    try {
      return List.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException _) {
      return List.of();
    }
  }

  private synchronized void lookedUp(String host, List<InetAddress> found) {
    lookingUp.remove(host);
    if (!found.isEmpty()) {
      resolved.put(host, found);
      publish();
    }
  }

  private void publish() {
    resolved.keySet().retainAll(hosts());
    long now = nanoClock.getAsLong();
    returns.values().removeIf(expected -> now - expected.beganNanos() > RETURN_NANOS);
    Set<InetAddress> next = new HashSet<>(interfaces);
    resolved.values().forEach(next::addAll);
    returns.values().forEach(expected -> next.add(expected.from()));
    // Only a view can show that the file's nodes are still members.
    if (view != null) {
      next.addAll(links.values());
    }
    if (!next.equals(addresses)) {
      addresses = Set.copyOf(next);
    }
  }

  private void save() {
    LinkAddressFile stored = file;
    if (stored != null) {
      Map<End, InetAddress> now = Map.copyOf(links);
      upkeep.execute(FatalErrors.guarded(() -> stored.write(now)));
    }
  }

  /** A write that is due is still made, and not interrupted (S-18). */
  @Override
  public synchronized void close() {
    lookups.shutdownNow();
    upkeep.shutdown();
  }
}
