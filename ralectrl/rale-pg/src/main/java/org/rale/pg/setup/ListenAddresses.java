package org.rale.pg.setup;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.rale.agentkeys.Inventory;
import org.rale.settings.ValueSyntax;

/** A value of listen_addresses, which the set-up widens no more than replication requires. */
record ListenAddresses(List<String> items) {
  static final String NAME = Inventory.LISTEN_ADDRESSES;

  private static final ListenAddresses ALL = new ListenAddresses(List.of("*"));
  private static final String WILDCARD = "\\*|0\\.0\\.0\\.0|[0:]*:[0:]*";

  /** Takes the syntax of PostgreSQL or of rale-pg.conf, and omits what can't be a host. */
  static ListenAddresses of(String text) {
    return new ListenAddresses(
        ValueSyntax.list(text.replaceAll("[\"\\[\\]]", "")).stream()
            .filter(item -> item.matches("[\\w.:%*-]+"))
            .toList());
  }

  /**
   * Returns a list with which the other servers reach this one.
   *
   * @param host the address that they dial
   * @param bindIp where this machine's raled listens; empty if that is the host
   */
  ListenAddresses reachableAt(String host, String bindIp) {
    List<InetAddress> direct =
        (bindIp.isEmpty() || isLiteral(host)) ? own(host) : external(own(host));
    if (!direct.isEmpty()) {
      return including(host);
    } else if (!bindIp.isEmpty() && !bindIp.matches(WILDCARD)) {
      return including(bindIp);
    }
    // The address is translated, and nothing says into which.
    boolean open =
        items.stream().anyMatch(item -> isWildcard(item) || !external(own(item)).isEmpty());
    return open ? this : ALL;
  }

  /**
   * Like {@link #reachableAt}, but never resorts to all addresses.
   *
   * @param likely the address into which the host is probably translated; may be empty
   */
  ListenAddresses narrowlyReachableAt(String host, String bindIp, String likely) {
    boolean unknown = bindIp.isEmpty() || isWildcard(bindIp);
    ListenAddresses list = reachableAt(host, unknown && own(host).isEmpty() ? likely : bindIp);
    if (!list.equals(ALL) || equals(ALL)) {
      return list;
    }
    return likely.isEmpty() ? this : including(likely);
  }

  /** Like {@link #reachableAt}, without the address that served the former host. */
  ListenAddresses moved(String former, String host, String bindIp) {
    if (former.equals(host) && reachableAt(host, bindIp).equals(this)) {
      return this;
    }
    // For a translated host, the adoption has appended the machine's own address.
    Predicate<String> gone =
        items.stream().anyMatch(former::equalsIgnoreCase)
            ? former::equalsIgnoreCase
            : item ->
                item.equals(items.getLast())
                    && isLiteral(item)
                    && !isWildcard(item)
                    && own(item).isEmpty();
    return new ListenAddresses(items.stream().filter(gone.negate()).toList())
        .reachableAt(host, bindIp);
  }

  private ListenAddresses including(String host) {
    List<InetAddress> own = own(host);
    List<InetAddress> wanted = external(own).isEmpty() ? own : external(own);
    boolean listens =
        items.stream()
            .anyMatch(item ->
                item.equals("*")
                    || item.equalsIgnoreCase(host)
                    || wanted.stream().anyMatch(address -> covers(item, address)));
    return listens
        ? this
        : new ListenAddresses(Stream.concat(items.stream(), Stream.of(host)).toList());
  }

  /** PostgreSQL's sockets for IPv6 accept no IPv4, so each wildcard covers only its family. */
  private static boolean covers(String item, InetAddress address) {
    return isWildcard(item)
        ? item.contains(".") == address instanceof Inet4Address
        : own(item).contains(address);
  }

  static boolean isWildcard(String item) {
    return item.matches(WILDCARD);
  }

  private static boolean isLiteral(String item) {
    return item.matches("[0-9.]+|.*:.*");
  }

  /** Debian resolves a machine's own name to 127.0.1.1, which no other server reaches. */
  private static List<InetAddress> external(List<InetAddress> addresses) {
    return addresses.stream().filter(address -> !address.isLoopbackAddress()).toList();
  }

  /** Returns those addresses of a host that this machine has. */
  private static List<InetAddress> own(String host) {
    try {
      return Stream.of(InetAddress.getAllByName(host)).filter(ListenAddresses::isOwn).toList();
    } catch (UnknownHostException e) {
      return List.of();
    }
  }

  private static boolean isOwn(InetAddress address) {
    try {
      return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
    } catch (SocketException e) {
      return false;
    }
  }

  /** Returns the text for rale-pg.conf. */
  @Override
  public String toString() {
    return String.join(",", items);
  }
}
