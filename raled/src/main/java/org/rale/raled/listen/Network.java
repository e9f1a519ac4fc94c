package org.rale.raled.listen;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ServerChannelRecvByteBufAllocator;
import io.netty.channel.group.ChannelGroup;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Comparator;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.Scheduler;
import org.rale.raled.io.BindAddress;
import org.rale.raled.io.EventLoops;
import org.rale.raled.io.Hint;
import org.rale.raled.io.LoopScheduler;
import org.rale.raled.io.PortException;
import org.rale.raled.limits.ClientLimits;
import org.rale.raled.limits.ConnectionGate;
import org.rale.raled.peer.NetConfig;
import org.rale.raled.peer.NettyTransport;
import org.rale.raled.peer.udp.DatagramPort;
import org.rale.raled.peer.udp.TransportCounters;
import org.rale.raled.security.Layers;
import org.rale.raled.session.SessionFactory;
import org.rale.raled.text.TextConnection;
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

  private static final int BACKLOG = 512;
  private static final int HTTP_READ_BYTES = 16 << 10;

  private final EventLoops loops;
  private final DatagramPort datagrams;
  private final NettyTransport transport;
  private final Acceptor acceptor;
  private final SocketFile socketFile;
  private final Channel tcp;
  private final Channel control;
  private volatile @Nullable Channel http;

  private Network(NetConfig config, EventLoops loops) throws PortException {
    this.loops = loops;
    InetAddress host = address("bind_ip", config.bindHost());
    BindAddress.warning(config.bindHost(), host).ifPresent(log::warn);
    TransportCounters counters = new TransportCounters();
    datagrams = DatagramPort.bind(loops, new InetSocketAddress(host, config.ralePort()), counters);
    SplittableRandom random = new SplittableRandom(new SecureRandom().nextLong());
    Layers layers = new Layers(config.security());
    transport =
        new NettyTransport(loops, config, layers, datagrams, counters, System::nanoTime, random);
    acceptor = new Acceptor(config.clients(), transport, layers);
    ServerBootstrap server = server(acceptor.tcpGate, loops.chosenBy(acceptor.tcpGate::open));
    tcp =
        bindTcp(server, new InetSocketAddress(host, config.dstorePort()), "dstore_port", "bind_ip");
    socketFile = new SocketFile(config.controlSocket(), config.controlSocketForGroup());
    control = bindControl(server(acceptor.controlGate, loops.clientLoop()), loops, socketFile);
  }

  /** Binds both ports and the control socket. Connections are accepted only after {@link #open}. */
  public static Network bind(NetConfig config) throws PortException {
    return bind(config, EventLoops.best());
  }

  static Network bind(NetConfig config, EventLoops loops) throws PortException {
    try {
      return new Network(config, loops);
    } catch (PortException | RuntimeException e) {
      // This closes the sockets that are bound.
      loops.close();
      throw e;
    }
  }

  /** Until a port is opened, clients that connect wait in the kernel's backlog. */
  private ServerBootstrap server(ConnectionGate gate, EventLoopGroup connections) {
    return acceptor
        .serve(new ServerBootstrap(), gate)
        .group(loops.clientLoop(), connections)
        .option(ChannelOption.AUTO_READ, false)
        .option(ChannelOption.SO_BACKLOG, BACKLOG)
        // Netty accepts one in each round, so a client would wait for seconds behind a burst.
        .option(
            ChannelOption.RECVBUF_ALLOCATOR,
            new ServerChannelRecvByteBufAllocator()
                .respectMaybeMoreData(false)
                .maxMessagesPerRead(BACKLOG))
        .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, ClientLimits.UNREAD_BYTES);
  }

  private Channel bindTcp(
      ServerBootstrap server, InetSocketAddress address, String portKey, String ipKey)
      throws PortException {
    ChannelFuture bound =
        server
            .channel(loops.tcpServer())
            // Otherwise a restarted daemon would have to wait for its old connections to time out.
            .option(ChannelOption.SO_REUSEADDR, true)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childOption(ChannelOption.SO_KEEPALIVE, true)
            .bind(address)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw PortException.notBound(portKey, ipKey, "tcp", address, bound.cause());
    }
    return bound.channel();
  }

  private static Channel bindControl(ServerBootstrap server, EventLoops loops, SocketFile file)
      throws PortException {
    Path bindPath = file.prepare();
    ChannelFuture bound =
        server.channel(loops.unixServer()).bind(loops.unixAddress(bindPath)).awaitUninterruptibly();
    if (!bound.isSuccess()) {
      file.removePrivateDirectory(bindPath);
      throw new PortException(
          "could not create control socket " + file.path() + ": " + bound.cause(), Hint.NONE);
    }
    file.publish(bindPath);
    return bound.channel();
  }

  /**
   * Binds {@code http_port} too. Connections are accepted only after {@link #openHttp}. If this
   * fails, the caller closes the network.
   *
   * @param host the address to listen on, without brackets
   */
  public void bindHttp(String host, int port) throws PortException {
    ServerBootstrap server = server(acceptor.httpGate, loops.clientLoop());
    // Decoding HTTP is expensive, so reads are short: a handler can pause after each.
    server.childOption(
        ChannelOption.RECVBUF_ALLOCATOR,
        new AdaptiveRecvByteBufAllocator(64, 2 << 10, HTTP_READ_BYTES)
            .maxMessagesPerRead(ClientLimits.READ_BYTES_PER_ROUND / HTTP_READ_BYTES));
    http =
        bindTcp(
            server, new InetSocketAddress(address("http_ip", host), port), "http_port", "http_ip");
  }

  /**
   * Begins to accept connections on {@code http_port}. Called once, after {@link #bindHttp}.
   *
   * @param connections gets each connection on its event loop, with an empty pipeline. The
   *     connection counts against {@code max_connections} until it is closed
   */
  public void openHttp(Consumer<Channel> connections) {
    acceptor.httpConnections = connections;
    acceptHttp(true);
  }

  /**
   * Suspends or resumes accepting on {@code http_port}, after {@link #openHttp}. Meanwhile, new
   * clients wait in the kernel's backlog. Must not be called on an event loop.
   */
  public void acceptHttp(boolean accept) {
    Channel port = Objects.requireNonNull(http, "http_port is not bound");
    // If another thread suspends it, Netty's epoll transport still accepts once more.
    port.eventLoop().submit(() -> port.config().setAutoRead(accept)).syncUninterruptibly();
  }

  public EventLoops loops() {
    return loops;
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
  public void open(SessionFactory sessions) {
    acceptor.sessions = sessions;
    tcp.config().setAutoRead(true);
    control.config().setAutoRead(true);
  }

  /**
   * Stops accepting connections and requests, and waits up to {@code timeoutMs} for the requests
   * under way to be answered. Links to other nodes stay open.
   */
  public void finishClients(long timeoutMs) {
    Stream.of(tcp, control, http)
        .filter(Objects::nonNull)
        .forEach(port -> port.close().awaitUninterruptibly(CLOSE_TIMEOUT_MS));
    socketFile.remove();
    ChannelGroup clients = acceptor.textClients;
    clients.forEach(TextConnection::finish);
    if (!clients.newCloseFuture().awaitUninterruptibly(timeoutMs)) {
      clients.close().awaitUninterruptibly(timeoutMs);
    }
  }

  /**
   * Closes all client connections, even those with unanswered requests. Does not wait until they
   * are closed.
   */
  public void dropClients() {
    acceptor.textClients.close();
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

  /** The number of open client connections, on all ports. */
  public int connections() {
    return acceptor.tcpGate.open() + acceptor.controlGate.open() + acceptor.httpGate.open();
  }

  /** Returns the use of the port that is nearest to its limit on connections. */
  public ConnectionGate.Usage fullestPort() {
    return Stream.of(acceptor.tcpGate, acceptor.controlGate, acceptor.httpGate)
        .map(ConnectionGate::usage)
        .max(
            Comparator.comparingDouble(ConnectionGate.Usage::share)
                .thenComparingInt(ConnectionGate.Usage::served))
        .orElseThrow();
  }

  public PlainClients plainClients() {
    return acceptor.plainClients;
  }

  private static InetAddress address(String setting, String host) throws PortException {
    try {
      return BindAddress.of(host);
    } catch (UnknownHostException e) {
      throw new PortException(
          setting + " \"" + host + "\" is not an address of this machine: " + e.getMessage(),
          Hint.NONE,
          e);
    }
  }

  @Override
  public void close() {
    finishClients(0);
    transport.close();
    loops.close();
  }
}
