package org.rale.ralectrl.setup;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;

/** This machine's name, addresses and free ports. Nothing here sends a packet to another node. */
public final class LocalNetwork {
  private LocalNetwork() {}

  /** Returns the host name, as a valid node name. */
  public static String nodeName() throws IOException {
    Path kernel = Path.of("/proc/sys/kernel/hostname");
    return nodeName(
        Files.exists(kernel) ? Files.readString(kernel) : InetAddress.getLocalHost().getHostName());
  }

  static String nodeName(String hostName) {
    String name =
        hostName
            .strip()
            .replaceFirst("\\..*", "")
            .replaceAll("[^A-Za-z0-9_-]", "-")
            .replaceFirst("^[_-]+", "");
    return name.isEmpty()
        ? "node"
        : name.substring(0, Math.min(name.length(), Limits.MAX_NAME_CHARS));
  }

  /** Returns the addresses that other machines may reach: those of IPv4 if there are any. */
  public static List<String> addresses() throws SocketException {
    List<InetAddress> all = new ArrayList<>();
    for (NetworkInterface each : Collections.list(NetworkInterface.getNetworkInterfaces())) {
      if (each.isUp()) {
        all.addAll(Collections.list(each.getInetAddresses()));
      }
    }
    all.removeIf(address -> address.isLoopbackAddress() || address.isLinkLocalAddress());
    boolean ipv4 = all.stream().anyMatch(Inet4Address.class::isInstance);
    return all.stream()
        .filter(address -> !ipv4 || address instanceof Inet4Address)
        .map(LocalNetwork::text)
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * Returns the address from which this machine reaches the first server that it has a route to.
   */
  public static Optional<String> routeTo(List<InetSocketAddress> servers) {
    for (InetSocketAddress server : servers) {
      try (DatagramSocket socket = new DatagramSocket()) {
        socket.connect(new InetSocketAddress(server.getHostString(), server.getPort()));
        if (!socket.getLocalAddress().isAnyLocalAddress()) {
          return Optional.of(text(socket.getLocalAddress()));
        }
      } catch (SocketException _) {
        // There may be a route to the next one.
      }
    }
    return Optional.empty();
  }

  /** Returns an address without its scope, and with a run of zeros in IPv6 abbreviated. */
  static String text(InetAddress address) {
    return address.getHostAddress().replaceFirst("%.*", "").replaceFirst("(^|:)0(:0)+(:|$)", "::");
  }

  /**
   * Fails for an address that raled could listen on, but that other nodes could not use.
   *
   * @param route this machine's address toward the members; empty if it knows none
   */
  public static void requireReachable(String host, Optional<String> route)
      throws Failure, SocketException {
    InetAddress address = new InetSocketAddress(host, 0).getAddress();
    String hint = "Use --address to specify the one at which the other nodes reach this machine.";
    if (address == null) {
      throw Failure.usage("the host name " + host + " cannot be resolved", hint);
    }
    if (!address.isLoopbackAddress()) {
      // Linux also binds multicast and broadcast addresses, and any with ip_nonlocal_bind.
      if (NetworkInterface.getByInetAddress(address) == null) {
        throw notLocal(host);
      }
    } else if (!isLoopback(route.orElse(host))) {
      // Debian's /etc/hosts maps the machine's own name to 127.0.1.1.
      throw Failure.usage(
          "other machines cannot reach %s, which is the loopback address %s here"
              .formatted(host, text(address)),
          hint);
    }
  }

  /** Whether the text plainly means a loopback address, as in a cluster on one machine. */
  public static boolean isLoopback(String host) {
    return host.matches("(?i)127(\\.[0-9]+){3}|[0:]+:0*1|(.*[.-])?localhost");
  }

  private static Failure notLocal(String host) throws SocketException {
    return Failure.usage(
        host + " is not an address of this machine",
        "Specify one with --address. " + translationHint(host));
  }

  /** What to do if the host is translated to one of this machine's addresses. */
  public static String translationHint(String host) throws SocketException {
    List<String> own = addresses();
    String all = host.contains(":") ? "::" : "0.0.0.0";
    return "If %s is translated to this machine (NAT), as in a cloud or a container, add: --bind-address %s"
        .formatted(host, own.size() == 1 ? own.getFirst() : all);
  }

  /** Fails unless other nodes could use the address, and raled could listen on the bind address. */
  public static void requireTranslatable(NodeFile node, Optional<String> route)
      throws Failure, SocketException {
    InetAddress address = new InetSocketAddress(node.address(), 0).getAddress();
    if (address == null || address.isLoopbackAddress() || address.isMulticastAddress()) {
      requireReachable(node.address(), route);
    }
    InetAddress bound = new InetSocketAddress(node.listenAddress(), 0).getAddress();
    String hint =
        "Specify one of this machine's addresses with --bind-address, or 0.0.0.0 for all.";
    if (!isFree(node.listenAddress(), 0)) {
      throw Failure.usage(node.listenAddress() + " is not an address of this machine", hint);
    }
    if (bound.isLoopbackAddress() && !isLoopback(node.address())) {
      throw Failure.usage("other machines cannot reach " + node.listenAddress(), hint);
    }
  }

  /** Fails unless raled could listen as the file says. */
  public static void requireFree(NodeFile node) throws Failure, SocketException {
    if (!isFree(node.listenAddress(), 0)) {
      throw notLocal(node.listenAddress());
    }
    try {
      new DatagramSocket(new InetSocketAddress(node.listenAddress(), node.ralePort())).close();
    } catch (SocketException _) {
      throw inUse("UDP", node.ralePort(), "--rale-port");
    }
    if (!isFree(node.listenAddress(), node.dstorePort())) {
      throw inUse("TCP", node.dstorePort(), "--dstore-port");
    }
    if (node.httpPort() == node.dstorePort() || !isFree("127.0.0.1", node.httpPort())) {
      throw inUse("TCP", node.httpPort(), "--http-port");
    }
  }

  /** Whether this TCP port can be bound. */
  public static boolean isFree(String address, int port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(new InetSocketAddress(address, port));
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private static Failure inUse(String protocol, int port, String option) {
    return Failure.of(
        ExitCode.FAILED,
        ErrorCode.BAD_REQUEST,
        "%s port %d is in use, or is not permitted".formatted(protocol, port),
        List.of(),
        "Stop the program that uses it, or choose another with " + option + ".");
  }
}
