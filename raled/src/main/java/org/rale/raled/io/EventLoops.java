package org.rale.raled.io;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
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
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.ThreadPerTaskExecutor;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

/**
 * The two threads that serve all sockets, and the channel classes that fit them: epoll, or NIO on a
 * system for which Netty has no native library. Both support TCP, UDP and Unix sockets.
 *
 * <p>The first thread, {@code rale-loop}, has the node's turns, its datagrams, the links that it
 * dials, and the connections to {@code dstore_port} while that port has few clients. So their
 * requests pass through no other thread but the disk's. The second, {@code rale-net}, has all other
 * connections: a flood of clients or a long reply over HTTP delays no heartbeat, and a node that
 * hangs can still say so.
 *
 * <p>Epoll and NIO differ in one respect. Netty's NIO transport closes a Unix socket when its
 * client half-closes it (in 4.2.18, {@code AbstractNioByteChannel} allows half-closure for TCP
 * channels only). So a local client that ends its input early loses the replies that are still
 * under way. With epoll this does not happen. So NIO is no substitute for a library that can't be
 * loaded.
 */
public final class EventLoops implements AutoCloseable {
  /** More threads would compete with the node's loop and its disk thread for the processors. */
  static final int THREADS = 2;

  /**
   * How many clients of {@code dstore_port} the first thread serves: the agents of a few machines.
   */
  static final int FEW_CLIENTS = 8;

  private static final long CLOSE_TIMEOUT_MS = 2_000;

  private final boolean epoll;
  private final MultiThreadIoEventLoopGroup group;
  private final SingleThreadEventLoop peerLoop;
  private final EventLoop clientLoop;
  private volatile IntSupplier clients = () -> 0;

  private EventLoops(boolean epoll) {
    this.epoll = epoll;
    IoHandlerFactory factory = epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    this.group =
        new MultiThreadIoEventLoopGroup(
            THREADS,
            new ThreadPerTaskExecutor(new DefaultThreadFactory("rale-net", true)),
            loops -> () -> loops[clients.getAsInt() <= FEW_CLIENTS ? 0 : 1],
            factory);
    Iterator<EventExecutor> both = group.iterator();
    this.peerLoop = (SingleThreadEventLoop) both.next();
    this.clientLoop = (EventLoop) both.next();
    peerLoop.execute(() -> Thread.currentThread().setName("rale-loop"));
  }

  /**
   * @throws PortException if epoll's native library exists but can't be loaded
   */
  public static EventLoops best() throws PortException {
    Optional<PortException> problem = NativeCode.problem();
    if (problem.isPresent()) {
      throw problem.get();
    }
    return new EventLoops(Epoll.isAvailable());
  }

  public static EventLoops nio() {
    return new EventLoops(false);
  }

  /**
   * Returns both event loops, for {@code dstore_port}. Called once.
   *
   * @param open the number of that port's connections, including the new one
   */
  public EventLoopGroup chosenBy(IntSupplier open) {
    clients = open;
    return group;
  }

  /** The event loop for clients, which carries no heartbeats. */
  public EventLoop clientLoop() {
    return clientLoop;
  }

  /** The event loop that owns all state about peers, and takes the node's turns. */
  public SingleThreadEventLoop peerLoop() {
    return peerLoop;
  }

  public Class<? extends ServerChannel> tcpServer() {
    return epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
  }

  public Class<? extends SocketChannel> tcpClient() {
    return epoll ? EpollSocketChannel.class : NioSocketChannel.class;
  }

  public Class<? extends DatagramChannel> udp() {
    return epoll ? EpollDatagramChannel.class : NioDatagramChannel.class;
  }

  public Class<? extends ServerChannel> unixServer() {
    return epoll ? EpollServerDomainSocketChannel.class : NioServerDomainSocketChannel.class;
  }

  public SocketAddress unixAddress(Path path) {
    return epoll ? new DomainSocketAddress(path.toFile()) : UnixDomainSocketAddress.of(path);
  }

  /** "epoll" or "nio", for the log. */
  public String kind() {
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
