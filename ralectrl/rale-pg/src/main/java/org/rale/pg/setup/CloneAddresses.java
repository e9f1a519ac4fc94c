package org.rale.pg.setup;

import java.io.IOException;
import java.math.BigInteger;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.rale.agentkeys.Address;

/**
 * Translates the primary's listen_addresses into those of a new server. The access rules are
 * copied, and may rely on the networks in which the primary can't be reached.
 *
 * @param warnings the addresses of the primary that have no counterpart
 */
record CloneAddresses(ListenAddresses list, List<String> warnings) {
  /** An address of this machine, with the length of its subnet's prefix. */
  record Own(InetAddress address, int prefix) {
    /** Returns how many leading bits the two addresses share; -1 if their families differ. */
    int bitsSharedWith(InetAddress other) {
      byte[] mine = address.getAddress();
      byte[] theirs = other.getAddress();
      return mine.length != theirs.length
          ? -1
          : 8 * mine.length - new BigInteger(1, mine).xor(new BigInteger(1, theirs)).bitLength();
    }
  }

  /**
   * The server that is cloned.
   *
   * @param hosts the addresses at which the servers reach it
   * @param floating the items that another server lists too, as they all do a virtual address
   */
  record Source(
      String name, ListenAddresses list, Collection<String> hosts, Collection<String> floating) {}

  /**
   * @param preferred the addresses that come first within their subnet
   */
  static CloneAddresses of(Source source, List<Own> machine, List<InetAddress> preferred) {
    Set<String> items = new LinkedHashSet<>();
    List<String> warnings = new ArrayList<>();
    Set<InetAddress> used = new HashSet<>();
    // A further address in the subnet of the host is the one that may be virtual.
    List<String> ordered = new ArrayList<>(source.list().items());
    ordered.sort(Comparator.comparingInt(item -> rank(item, source)));
    for (String item : ordered) {
      List<InetAddress> addresses = resolve(item);
      boolean isHost = isHost(item, source);
      if (rank(item, source) == 0 || (!isHost && source.floating().contains(item))) {
        items.add(item);
        continue;
      }
      List<InetAddress> found =
          addresses.stream()
              .flatMap(each -> counterpart(each, machine, preferred).stream())
              .toList();
      boolean isNew = used.addAll(found);
      found.stream()
          .filter(each -> !preferred.contains(each))
          .forEach(each -> items.add(each.getHostAddress().replaceFirst("%.*", "")));
      if (!isHost && found.isEmpty()) {
        warnings.add(
            "%s listens on %s, but this machine has no address in that subnet"
                .formatted(source.name(), item));
      } else if (!isHost && !isNew) {
        warnings.add(
            "%s also listens on %s, which this server will not serve if it is a virtual address"
                .formatted(source.name(), item));
      }
    }
    return new CloneAddresses(new ListenAddresses(List.copyOf(items)), warnings);
  }

  /** Returns 0 for what means the same on every machine, 1 for the host, and otherwise 2. */
  private static int rank(String item, Source source) {
    if (ListenAddresses.isWildcard(item) || item.matches("(?i)localhost|127\\.0\\.0\\.1|::1")) {
      return 0;
    }
    return isHost(item, source) ? 1 : 2;
  }

  private static boolean isHost(String item, Source source) {
    List<InetAddress> addresses = resolve(item);
    return source.hosts().stream()
        .anyMatch(host ->
            host.equalsIgnoreCase(item) || resolve(host).stream().anyMatch(addresses::contains));
  }

  /** Among several, the nearest is least likely to be a temporary address of IPv6. */
  private static Optional<InetAddress> counterpart(
      InetAddress wanted, List<Own> machine, List<InetAddress> preferred) {
    return machine.stream()
        .filter(own -> !own.address().isLoopbackAddress() && !own.address().isLinkLocalAddress())
        .filter(own -> own.prefix() > 0 && own.bitsSharedWith(wanted) >= own.prefix())
        .max(
            Comparator.comparing((Own own) -> own.address().equals(wanted))
                .thenComparing(own -> preferred.contains(own.address()))
                .thenComparingInt(own -> own.bitsSharedWith(wanted)))
        .map(Own::address);
  }

  static List<InetAddress> resolve(String host) {
    try {
      return host.isEmpty() ? List.of() : List.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException e) {
      return List.of();
    }
  }

  /** Returns the addresses of this machine; none if they can't be read. */
  static List<Own> machine() {
    try {
      return NetworkInterface.networkInterfaces()
          .flatMap(each -> each.getInterfaceAddresses().stream())
          .map(each -> new Own(each.getAddress(), each.getNetworkPrefixLength()))
          .toList();
    } catch (SocketException e) {
      return List.of();
    }
  }

  /** Returns the address from which this machine would reach a server. No packet is sent. */
  static Optional<String> facing(Address server) {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(new InetSocketAddress(server.host(), server.port()));
      return Optional.of(socket.getLocalAddress())
          .filter(address -> !address.isAnyLocalAddress())
          .map(address -> address.getHostAddress().replaceFirst("%.*", ""));
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}
