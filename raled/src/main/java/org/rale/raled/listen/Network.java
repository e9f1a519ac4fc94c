package org.rale.raled.listen;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.security.SecureRandom;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.Scheduler;
import org.rale.raled.io.BindAddress;
import org.rale.raled.io.EventLoops;
import org.rale.raled.io.LoopScheduler;
import org.rale.raled.io.PortException;
import org.rale.raled.peer.NetConfig;
import org.rale.raled.peer.NettyTransport;
import org.rale.raled.peer.udp.DatagramPort;
import org.rale.raled.peer.udp.TransportCounters;
import org.rale.raled.security.Layers;
import org.rale.raled.session.Sessions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All sockets of a node. The daemon uses it in this order:
 *
 * <ol>
 *   <li>{@link #bind} binds the ports, or fails with the name of the port that is in use.
 *   <li>The library starts the {@link #transport}.
 *   <li>{@link #open} begins to accept connections.
 *   <li>At the end, {@link #finishClients} comes first, then the library is closed, then {@link
 *       #close} is called.
 * </ol>
 */
public final class Network implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Network.class);

  private static final long CLOSE_TIMEOUT_MS = 2_000;

  private final EventLoops loops;
  private final NettyTransport transport;
  private final ClientPorts clients;
  private final DatagramPort datagrams;
  private final Channel tcp;
  private final SocketFile socketFile;
  private final Channel control;
  private volatile @Nullable Channel http;

  private Network(
      EventLoops loops,
      NettyTransport transport,
      ClientPorts clients,
      DatagramPort datagrams,
      Channel tcp,
      SocketFile socketFile,
      Channel control) {
    this.loops = loops;
    this.transport = transport;
    this.clients = clients;
    this.datagrams = datagrams;
    this.tcp = tcp;
    this.socketFile = socketFile;
    this.control = control;
  }

  /** Binds both ports and the control socket. Connections are accepted only after {@link #open}. */
  public static Network bind(NetConfig config) throws PortException {
    return bind(config, EventLoops.best());
  }

  static Network bind(NetConfig config, EventLoops loops) throws PortException {
    Builder builder = new Builder(config, loops);
    try {
      return builder.bind();
    } catch (PortException | RuntimeException e) {
      builder.release();
      throw e;
    }
  }

  /**
   * Binds {@code http_port} too. Connections are accepted only after {@link #openHttp}. If this
   * fails, the caller closes the network.
   *
   * @param host the address to listen on, without brackets
   */
  public void bindHttp(String host, int port) throws PortException {
    http = clients.bindHttp(loops, new InetSocketAddress(address("http_ip", host), port));
  }

  /**
   * Begins to accept connections on {@code http_port}. Called once, after {@link #bindHttp}.
   *
   * @param connections gets each connection on its event loop, with an empty pipeline. The
   *     connection counts against {@code max_connections} until it is closed
   */
  public void openHttp(Consumer<Channel> connections) {
    clients.openHttp(connections);
    Channel port = http;
    if (port == null) {
      throw new IllegalStateException("http_port is not bound");
    }
    port.config().setAutoRead(true);
  }

  public EventLoops loops() {
    return loops;
  }

  /** The thread that serves {@code http_port}. */
  public EventLoopGroup threads() {
    return loops.clientLoop();
  }

  /**
   * Returns the scheduler that runs the node's turns on the thread of its links.
   *
   * @param failed gets the exception of a failed turn; no further turn follows
   */
  public Scheduler scheduler(Consumer<Throwable> failed) {
    return new LoopScheduler(loops.peerLoop(), failed);
  }

  public NettyTransport transport() {
    return transport;
  }

  /**
   * Begins to accept connections. Other nodes can link as soon as the transport has started; until
   * then their connections are closed, and they dial again. Called once.
   */
  public void open(Sessions sessions) {
    clients.open(sessions);
    tcp.config().setAutoRead(true);
    control.config().setAutoRead(true);
  }

  /**
   * Stops accepting connections and requests, and waits up to {@code timeoutMs} for the requests
   * under way to be answered. Links to other nodes stay open.
   */
  public void finishClients(long timeoutMs) {
    tcp.close().awaitUninterruptibly(CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    control.close().awaitUninterruptibly(CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    Channel port = http;
    if (port != null) {
      port.close().awaitUninterruptibly(CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }
    socketFile.remove();
    clients.finish(timeoutMs);
  }

  /**
   * Closes all client connections, even those with unanswered requests. Does not wait until they
   * are closed.
   */
  public void dropClients() {
    clients.drop();
  }

  /** The UDP address, with the actual port. */
  public InetSocketAddress raleAddress() {
    return datagrams.localAddress();
  }

  /** The TCP address, with the actual port. */
  public InetSocketAddress dstoreAddress() {
    return (InetSocketAddress) tcp.localAddress();
  }

  /** The address of {@code http_port}, or null if there is none. */
  public @Nullable InetSocketAddress httpAddress() {
    Channel port = http;
    return port == null ? null : (InetSocketAddress) port.localAddress();
  }

  /** The number of open client connections, over TCP and the control socket together. */
  public int connections() {
    return clients.connections();
  }

  /** How many of them came over TCP without TLS. */
  public int plainConnections() {
    return clients.plainConnections();
  }

  /** The kind of event loops: "epoll" or "nio". */
  public String kind() {
    return loops.kind();
  }

  private static InetAddress address(String setting, String host) throws PortException {
    try {
      return BindAddress.of(host);
    } catch (UnknownHostException e) {
      throw new PortException(
          setting + " \"" + host + "\" is no address of this machine: " + e.getMessage(), e);
    }
  }

  @Override
  public void close() {
    finishClients(0);
    transport.close();
    loops.close();
  }

  /** Binds the sockets one after the other, and releases those that are bound if one fails. */
  private static final class Builder {
    private final NetConfig config;
    private final EventLoops loops;
    private @Nullable NettyTransport transport;
    private @Nullable DatagramPort datagrams;
    private @Nullable Channel tcp;

    Builder(NetConfig config, EventLoops loops) {
      this.config = config;
      this.loops = loops;
    }

    Network bind() throws PortException {
      InetAddress host = address("bind_ip", config.bindHost());
      BindAddress.warning(config.bindHost(), host).ifPresent(log::warn);
      TransportCounters counters = new TransportCounters();
      DatagramPort udp =
          DatagramPort.bind(loops, new InetSocketAddress(host, config.ralePort()), counters);
      datagrams = udp;
      SplittableRandom random = new SplittableRandom(new SecureRandom().nextLong());
      Layers layers = new Layers(config.security());
      NettyTransport links =
          new NettyTransport(loops, config, layers, udp, counters, System::nanoTime, random);
      transport = links;
      ClientPorts ports = new ClientPorts(config.clients(), links, layers);
      Channel server = ports.bindTcp(loops, new InetSocketAddress(host, config.dstorePort()));
      tcp = server;
      SocketFile file = new SocketFile(config.controlSocket(), config.controlSocketForGroup());
      Channel socket = ports.bindControl(loops, file);
      return new Network(loops, links, ports, udp, server, file, socket);
    }

    void release() {
      if (tcp != null) {
        tcp.close().awaitUninterruptibly(CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
      }
      if (transport != null) {
        transport.close();
      } else if (datagrams != null) {
        datagrams.close().awaitUninterruptibly(CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
      }
      loops.close();
    }
  }
}
