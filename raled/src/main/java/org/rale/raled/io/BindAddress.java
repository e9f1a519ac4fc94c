package org.rale.raled.io;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Finds the address that a node listens on, and tells when no other host can reach it there. */
public final class BindAddress {
  private BindAddress() {}

  /**
   * Resolves {@code bind_ip}. A name may have several addresses, of which some may be those of
   * other machines. So the first one is taken that this machine has, preferably not a loopback
   * address, which only this machine can reach.
   */
  public static InetAddress of(String host) throws UnknownHostException {
    List<InetAddress> addresses = List.of(InetAddress.getAllByName(host));
    return addresses.stream()
        .filter(address -> !address.isLoopbackAddress() && isOfThisMachine(address))
        .findFirst()
        .or(() -> addresses.stream().filter(InetAddress::isLoopbackAddress).findFirst())
        .orElse(addresses.getFirst());
  }

  /**
   * Returns a warning if the node's own name leads to a loopback address. Debian's installer writes
   * such a line, with 127.0.1.1, into /etc/hosts.
   *
   * @param host {@code bind_ip}
   * @param address the address that it resolves to
   */
  public static Optional<String> warning(String host, InetAddress address) {
    boolean isMeant = isNumeric(host) || host.toLowerCase(Locale.ROOT).startsWith("localhost");
    return isMeant || !address.isLoopbackAddress()
        ? Optional.empty()
        : Optional.of(
            "the name "
                + host
                + " is "
                + address.getHostAddress()
                + " on this machine, so no other host can reach this node. "
                + remedy(host));
  }

  /**
   * Returns a warning if the node listens on a loopback address, and a member is on another host.
   *
   * @param listening the address that this node listens on
   * @param member the address of the member
   */
  public static Optional<String> warning(InetAddress listening, int memberId, InetAddress member) {
    return !listening.isLoopbackAddress() || member.isLoopbackAddress() || isOfThisMachine(member)
        ? Optional.empty()
        : Optional.of(
            "this node listens on "
                + listening.getHostAddress()
                + ", and node "
                + memberId
                + " is on another host, at "
                + member.getHostAddress()
                + ", and can't reach it. Set node_ip, or bind_ip, to the address of this machine");
  }

  private static String remedy(String host) {
    return "Correct its line in /etc/hosts, or set bind_ip to the address at which other hosts"
        + " reach "
        + host;
  }

  private static boolean isNumeric(String host) {
    return NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host);
  }

  private static boolean isOfThisMachine(InetAddress address) {
    try {
      return NetworkInterface.getByInetAddress(address) != null;
    } catch (SocketException _) {
      return false;
    }
  }
}
