package org.rale.raled.net;

import io.netty.channel.Channel;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.SingleThreadEventLoop;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.ThreadPerTaskExecutor;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The two threads that serve all sockets, and the channel classes that fit them: epoll, or NIO on a
 * system for which Netty has no native library. Both support TCP, UDP and Unix sockets.
 *
 * <p>The first thread, {@code rale-loop}, has the node's turns, its links and the first few
 * connections, so that a request passes no other thread but the disk's. The second, {@code
 * rale-net}, starts when more clients come, and keeps their work away from the first.
 *
 * <p>Epoll and NIO differ in one respect. Netty's NIO transport closes a Unix socket when its
 * client half-closes it (in 4.2.18, {@code AbstractNioByteChannel} allows half-closure for TCP
 * channels only). So a local client that ends its input early loses the replies that are still
 * under way. With epoll this does not happen. So NIO is no substitute for a library that can't be
 * loaded.
 */
final class EventLoops implements AutoCloseable {
  /** More threads would compete with the node's loop and its disk thread for the processors. */
  static final int THREADS = 2;

  /** How many accepted connections the first thread takes: the links, and a few agents. */
  static final int FIRST_CONNECTIONS = 24;

  private static final long CLOSE_TIMEOUT_MS = 2_000;

  private final boolean epoll;
  private final MultiThreadIoEventLoopGroup group;
  private final SingleThreadEventLoop peerLoop;
  private final AtomicInteger onPeerLoop = new AtomicInteger();

  private EventLoops(boolean epoll) {
    this.epoll = epoll;
    IoHandlerFactory factory = epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    this.group =
        new MultiThreadIoEventLoopGroup(
            THREADS,
            new ThreadPerTaskExecutor(new DefaultThreadFactory("rale-net", true)),
            loops -> () -> loops[onPeerLoop.get() < FIRST_CONNECTIONS ? 0 : 1],
            factory);
    this.peerLoop = (SingleThreadEventLoop) group.next();
    peerLoop.execute(() -> Thread.currentThread().setName("rale-loop"));
  }

  /**
   * @throws PortException if epoll's native library is there and can't be loaded
   */
  static EventLoops best() throws PortException {
    Optional<String> problem = NativeCode.problem();
    if (problem.isPresent()) {
      throw new PortException(problem.get());
    }
    return new EventLoops(Epoll.isAvailable());
  }

  static EventLoops nio() {
    return new EventLoops(false);
  }

  MultiThreadIoEventLoopGroup all() {
    return group;
  }

  /** Counts an accepted connection for its event loop, until it is closed. */
  void accepted(Channel connection) {
    if (peerLoop.equals(connection.eventLoop())) {
      onPeerLoop.incrementAndGet();
      connection.closeFuture().addListener(closed -> onPeerLoop.decrementAndGet());
    }
  }

  /** The event loop that owns all state about peers, and takes the node's turns. */
  SingleThreadEventLoop peerLoop() {
    return peerLoop;
  }

  Class<? extends ServerChannel> tcpServer() {
    return epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
  }

  Class<? extends SocketChannel> tcpClient() {
    return epoll ? EpollSocketChannel.class : NioSocketChannel.class;
  }

  Class<? extends DatagramChannel> udp() {
    return epoll ? EpollDatagramChannel.class : NioDatagramChannel.class;
  }

  Class<? extends ServerChannel> unixServer() {
    return epoll ? EpollServerDomainSocketChannel.class : NioServerDomainSocketChannel.class;
  }

  SocketAddress unixAddress(Path path) {
    return epoll ? new DomainSocketAddress(path.toFile()) : UnixDomainSocketAddress.of(path);
  }

  /** "epoll" or "nio", for the log. */
  String kind() {
    return epoll ? "epoll" : "nio";
  }

  /**
   * Stops the threads and waits up to two seconds for them to end. Must not be called on one of
   * them.
   */
  @Override
  public void close() {
    group
        .shutdownGracefully(0, CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .awaitUninterruptibly(CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }
}
