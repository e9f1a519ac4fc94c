package org.rale.pg.supervisor;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.rale.pg.host.Sockets;
import org.rale.pg.rules.model.Listening.Cause;

/**
 * Decides whether a server's sockets serve an item of listen_addresses. It ignores their port,
 * which a drill changes.
 *
 * @param sockets at least one
 * @param canBind see {@link Sockets#canBind}
 */
record ListenGaps(List<InetSocketAddress> sockets, BiPredicate<InetAddress, Integer> canBind) {
  private static final InetAddress IPV6_LOOPBACK = InetAddress.ofLiteral("::1");

  /**
   * Returns why the item is not served; empty if it is.
   *
   * @param addresses those that the item stands for; none if it is an unknown name
   */
  Optional<Cause> of(List<InetAddress> addresses) {
    // A name may also have loopback addresses, as on Debian, and those of other machines.
    List<InetAddress> outer = addresses.stream().filter(each -> !isInner(each)).toList();
    List<InetAddress> wanted = outer.isEmpty() ? addresses : outer;
    List<InetAddress> served = wanted.stream().filter(this::isServed).toList();
    if (outer.isEmpty() && !served.isEmpty()) {
      return Optional.empty();
    }
    // One address of each family will do, because a machine's name can stand for all that it has.
    List<InetAddress> present =
        wanted.stream()
            .filter(each -> served.stream().noneMatch(other -> haveOneFamily(each, other)))
            .filter(this::isPresent)
            .toList();
    if (!present.isEmpty()) {
      int port = sockets.getFirst().getPort();
      return Optional.of(
          present.stream().anyMatch(each -> canBind.test(each, port)) ? Cause.LATE : Cause.TAKEN);
    }
    boolean needsDisabledIpv6 =
        !wanted.isEmpty()
            && wanted.stream().noneMatch(Inet4Address.class::isInstance)
            && (wanted.contains(IPV6_LOOPBACK) || !isPresent(IPV6_LOOPBACK));
    return served.isEmpty() && !needsDisabledIpv6 ? Optional.of(Cause.ABSENT) : Optional.empty();
  }

  boolean isLoopbackOnly() {
    return sockets.stream().allMatch(socket -> socket.getAddress().isLoopbackAddress());
  }

  private boolean isPresent(InetAddress address) {
    return canBind.test(address, 0);
  }

  /** A wildcard can't be bound after another address of its family, or the other way round. */
  private boolean isServed(InetAddress address) {
    return sockets.stream()
        .map(InetSocketAddress::getAddress)
        .anyMatch(bound ->
            bound.equals(address)
                || (haveOneFamily(bound, address)
                    && (bound.isAnyLocalAddress() || address.isAnyLocalAddress())));
  }

  private static boolean isInner(InetAddress address) {
    return address.isLoopbackAddress() || address.isLinkLocalAddress();
  }

  private static boolean haveOneFamily(InetAddress one, InetAddress other) {
    return one instanceof Inet4Address == other instanceof Inet4Address;
  }
}
