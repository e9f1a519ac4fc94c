package org.rale.raled.security;

import io.netty.channel.Channel;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.AttributeKey;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.rale.raled.limits.ConnectionFailureLog;
import org.rale.raled.limits.RecentHosts;
import org.rale.settings.IpNetwork;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a connection comes from this machine, from that of a member, or from {@code
 * trusted_networks}. Any thread may call all methods, and none of them blocks.
 */
public final class TrustedHosts {
  private static final Logger log = LoggerFactory.getLogger(TrustedHosts.class);

  private static final AttributeKey<Verdict> VERDICT =
      AttributeKey.valueOf(TrustedHosts.class, "verdict");

  /** Holds for a connection until one of the two collections is replaced. */
  private record Verdict(List<IpNetwork> networks, Set<InetAddress> addresses, boolean trusted) {}

  private final Predicate<InetAddress> isLoopback;
  private final ClusterAddresses cluster = new ClusterAddresses(System::nanoTime);
  private final RecentHosts refused = new RecentHosts(System::nanoTime);
  private final ConnectionFailureLog refusals = new ConnectionFailureLog(log);
  private volatile List<IpNetwork> networks = List.of();

  public TrustedHosts() {
    this(InetAddress::isLoopbackAddress);
  }

  /**
   * @param isLoopback lets a test, which has no other addresses, treat some as another machine's
   */
  public TrustedHosts(Predicate<InetAddress> isLoopback) {
    this.isLoopback = isLoopback;
  }

  public ClusterAddresses cluster() {
    return cluster;
  }

  /** Applies {@code trusted_networks}, also to open connections. Returns whether it has changed. */
  public boolean configure(List<IpNetwork> next) {
    boolean changed = !next.equals(networks);
    networks = List.copyOf(next);
    return changed;
  }

  /** Whether the other end is trusted. Requests ask this, so the answer is kept. */
  @SuppressWarnings("ReferenceEquality") // Comparing the elements is the work to be saved.
  public boolean trusts(Channel connection) {
    List<IpNetwork> networksNow = networks;
    Set<InetAddress> addresses = cluster.addresses();
    Verdict verdict = connection.attr(VERDICT).get();
    if (verdict == null || verdict.networks != networksNow || verdict.addresses != addresses) {
      verdict = new Verdict(networksNow, addresses, judge(connection));
      connection.attr(VERDICT).set(verdict);
    }
    return verdict.trusted;
  }

  private boolean judge(Channel connection) {
    if (!(connection.remoteAddress() instanceof InetSocketAddress remote)) {
      // The control socket has no address, but neither has a TCP connection that was reset.
      return !(connection instanceof SocketChannel);
    }
    return trusts(remote.getAddress())
        || (connection.localAddress() instanceof InetSocketAddress local
            && local.getAddress().equals(remote.getAddress()));
  }

  private boolean trusts(InetAddress host) {
    return isLoopback.test(host)
        || cluster.addresses().contains(host)
        || networks.stream().anyMatch(network -> network.contains(host));
  }

  /** Says that the other end is not trusted, in words that follow "because". */
  public static String reason(Channel connection) {
    return host(connection) + " is neither a member's address nor in trusted_networks";
  }

  /** Says how to trust the other end. */
  public static String remedy(Channel connection) {
    return "set \"trusted_networks = %s\" in raled.conf on every node, or extend that list, and reload raled"
        .formatted(host(connection));
  }

  private static String host(Channel connection) {
    return connection.remoteAddress() instanceof InetSocketAddress remote
        ? NetUtil.toAddressString(remote.getAddress())
        : "its address";
  }

  /** Logs the refusal of a client, and remembers its host for STATUS. */
  public void noteRefusal(Channel connection) {
    SocketAddress from = connection.remoteAddress();
    if (from != null) {
      refused.add(from);
      refusals.warn(
          from,
          "refused a client without a login, because %s; if it is yours, %s"
              .formatted(reason(connection), remedy(connection)));
    }
  }

  /** The hosts that were refused lately and still would be; see {@link RecentHosts#describe}. */
  public String describeRefused() {
    refused.forget(host -> IpNetwork.parseAddress(host).filter(this::trusts).isPresent());
    return refused.describe();
  }
}
