package org.rale.pg.health;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.UnsupportedAddressTypeException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.PrimaryChange;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Sockets;
import org.rale.pg.rules.RoleStatus;
import org.rale.request.ErrorCode;
import org.slf4j.Logger;

/** Tells load balancers the role of the local server. All methods are thread-safe. */
public final class HealthPort implements AutoCloseable {
  /** The agent takes a step at least once a second. */
  static final long MAX_AGE_MS = 5000;

  private static final long REQUEST_TIMEOUT_MS = 5000;
  private static final long LATE_ADDRESS_MS = 1000;
  private static final int BACKLOG = 512;

  private final LongSupplier clock;
  private final BooleanSupplier frozen;
  private final Logger log;
  private final Predicate<InetAddress> hasAddress;
  private volatile @Nullable Published published;
  private final List<Listener> listeners = new ArrayList<>();
  private @Nullable Thread lateBinder;
  private int port;
  private boolean closed;

  private record Published(RoleStatus roleStatus, PatroniView view, long at) {}

  /**
   * @param clock milliseconds of a monotonic clock that goes on while the machine is suspended
   * @param frozen whether the guard has frozen PostgreSQL; asked for each check of a primary
   */
  public HealthPort(LongSupplier clock, BooleanSupplier frozen, Logger log) {
    this(clock, frozen, log, address -> Sockets.canBind(address, 0));
  }

  HealthPort(
      LongSupplier clock, BooleanSupplier frozen, Logger log, Predicate<InetAddress> hasAddress) {
    this.hasAddress = hasAddress;
    this.clock = clock;
    this.frozen = frozen;
    this.log = log;
  }

  /**
   * Sets the answers for the next {@link #MAX_AGE_MS}.
   *
   * @param cluster null if the store does not answer
   */
  public void publish(
      RoleStatus roleStatus, @Nullable ClusterState cluster, List<PrimaryChange> history) {
    published =
        new Published(
            roleStatus, new PatroniView(cluster, roleStatus.forks(), history), clock.getAsLong());
  }

  /**
   * Opens, moves or closes the port as the settings say. As in PostgreSQL, it is enough that one of
   * listen_addresses can be bound. An address that the machine does not have yet is bound later.
   *
   * @throws Failure with exit code 1 if http_port is set and can't be bound; the former port stays
   */
  public synchronized void configure(Settings settings) throws Failure {
    int wanted = settings.httpPort().number();
    if (closed || (wanted == port && (port != 0 || lateBinder == null))) {
      return;
    }
    if (wanted == 0) {
      stopListening();
      return;
    }
    List<String> problems = new ArrayList<>();
    Set<InetSocketAddress> addresses = addresses(settings.listenAddresses(), wanted, problems);
    boolean hasUnknownName = !problems.isEmpty() && !settings.listenAddresses().isEmpty();
    Set<InetSocketAddress> present = present(addresses);
    boolean awaitsAddress = hasUnknownName || present.size() < addresses.size();
    addresses.stream()
        .filter(each -> !present.contains(each))
        .forEach(
            each -> problems.add(each.getHostString() + ": not an address of this machine yet"));
    List<ServerSocketChannel> sockets = bind(present, problems);
    Listener next = null;
    try {
      if (!sockets.isEmpty()) {
        next = listen(sockets, settings);
      }
    } catch (IOException e) {
      sockets.forEach(Listener::discard);
      problems.add(e.toString());
    }
    if (!problems.isEmpty()) {
      String message =
          "could not listen for health checks on port "
              + wanted
              + " ("
              + String.join("; ", problems)
              + "): check listen_addresses, or set http_port to a free port, or to 0 for none";
      if (next == null && settings.httpPort().explicit() && !(awaitsAddress && present.isEmpty())) {
        throw Failure.of(ExitCode.FAILED, ErrorCode.BAD_REQUEST, message, List.of(), null);
      }
      log.warn(message);
    }
    stopListening();
    if (next != null) {
      listeners.add(next);
      port = wanted;
      log.info("listening for health checks on port " + port);
    }
    if (awaitsAddress) {
      lateBinder =
          Thread.ofPlatform()
              .daemon()
              .name("health-addresses")
              .start(() -> bindLateAddresses(settings, new HashSet<>(present)));
    }
  }

  /** Runs until it is interrupted. It holds no lock while it looks up names. */
  private void bindLateAddresses(Settings settings, Set<InetSocketAddress> tried) {
    int wanted = settings.httpPort().number();
    try {
      while (true) {
        Thread.sleep(LATE_ADDRESS_MS);
        Set<InetSocketAddress> late =
            addresses(settings.listenAddresses(), wanted, new ArrayList<>());
        late = late.stream().filter(each -> !tried.contains(each)).collect(Collectors.toSet());
        addSockets(present(late), settings, tried);
      }
    } catch (InterruptedException e) {
      // The port was moved or closed.
    }
  }

  private synchronized void addSockets(
      Set<InetSocketAddress> addresses, Settings settings, Set<InetSocketAddress> tried) {
    if (!Thread.currentThread().equals(lateBinder)) {
      return;
    }
    tried.addAll(addresses);
    List<ServerSocketChannel> sockets = bind(addresses, new ArrayList<>());
    try {
      if (!sockets.isEmpty()) {
        listeners.add(listen(sockets, settings));
        port = settings.httpPort().number();
        log.info("listening for health checks on an address that has just become available");
      }
    } catch (IOException e) {
      sockets.forEach(Listener::discard);
      tried.removeAll(addresses);
    }
  }

  private Set<InetSocketAddress> present(Set<InetSocketAddress> addresses) {
    return addresses.stream()
        .filter(each -> each.isUnresolved() || hasAddress.test(each.getAddress()))
        .collect(Collectors.toSet());
  }

  /**
   * Runs the code of a check without opening the port, so that a process that takes the port over
   * from another can do so between two checks, even on an overloaded machine.
   */
  public void prepare(Settings settings) {
    var _ = addresses(settings.listenAddresses(), 0, new ArrayList<>());
    var _ = checks(settings).answer("GET /replica?lag=1MB HTTP/1.0").encode();
    try (ServerSocketChannel unbound = ServerSocketChannel.open()) {
      unbound.setOption(StandardSocketOptions.SO_REUSEADDR, true);
      listen(List.of(), settings).close();
    } catch (IOException e) {
      // Opening the port reports the cause.
    }
  }

  private Listener listen(List<ServerSocketChannel> sockets, Settings settings) throws IOException {
    return new Listener(sockets, REQUEST_TIMEOUT_MS, line -> checks(settings).answer(line));
  }

  private Checks checks(Settings settings) {
    Published last = published;
    RoleStatus roleStatus = Checks.DOWN;
    boolean alive = false;
    PatroniView view = PatroniView.UNKNOWN;
    if (last != null && clock.getAsLong() - last.at() <= MAX_AGE_MS) {
      alive = true;
      view = last.view();
      roleStatus =
          last.roleStatus().primary() && frozen.getAsBoolean() ? Checks.DOWN : last.roleStatus();
    }
    return new Checks(settings.cluster(), settings.node(), roleStatus, alive, view);
  }

  private static List<ServerSocketChannel> bind(
      Set<InetSocketAddress> addresses, List<String> problems) {
    List<ServerSocketChannel> sockets = new ArrayList<>();
    for (InetSocketAddress address : addresses) {
      ServerSocketChannel socket = null;
      try {
        socket =
            address.getAddress() instanceof Inet4Address
                ? ServerSocketChannel.open(StandardProtocolFamily.INET)
                : ServerSocketChannel.open();
        socket.setOption(StandardSocketOptions.SO_REUSEADDR, true);
        sockets.add(
            socket.bind(
                address.isUnresolved() ? new InetSocketAddress(address.getPort()) : address,
                BACKLOG));
      } catch (IOException | UnsupportedAddressTypeException e) {
        problems.add(address.getHostString() + ": " + e.getMessage());
        if (socket != null) {
          Listener.discard(socket);
        }
      }
    }
    return sockets;
  }

  /** An unresolved address stands for all addresses of both families. */
  private static Set<InetSocketAddress> addresses(String hosts, int port, List<String> problems) {
    Set<InetSocketAddress> addresses = new LinkedHashSet<>();
    for (String each : hosts.split(",", -1)) {
      String host = each.replace("\"", "").strip();
      // Java's IPv6 sockets accept IPv4 too, so :: can't be bound beside 0.0.0.0.
      if (host.equals("*") || host.equals("::")) {
        return Set.of(InetSocketAddress.createUnresolved(host, port));
      }
      try {
        for (InetAddress one :
            host.isEmpty() ? new InetAddress[0] : InetAddress.getAllByName(host)) {
          addresses.add(new InetSocketAddress(one, port));
        }
      } catch (UnknownHostException e) {
        problems.add(host + ": unknown host");
      }
    }
    if (addresses.isEmpty() && problems.isEmpty()) {
      problems.add("listen_addresses is empty");
    }
    return addresses;
  }

  /** Frees the port for good, so that a late reload can't take it from the caretaker. */
  @Override
  public synchronized void close() {
    closed = true;
    stopListening();
  }

  private void stopListening() {
    if (lateBinder != null) {
      lateBinder.interrupt();
    }
    lateBinder = null;
    listeners.forEach(Listener::close);
    listeners.clear();
    port = 0;
  }
}
