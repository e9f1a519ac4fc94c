package org.rale.raled.etcd.grpc;

import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.local.LocalAddress;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.rale.MemoryShare;
import org.rale.raled.access.Caller;
import org.rale.raled.clients.MemoryBudget;

/** Serves gRPC on connections that somebody else has accepted. */
public final class GrpcServer {
  /** What etcd permits too. Its clients send one every 10 s; grpc's default is 5 minutes. */
  private static final int SHORTEST_PING_INTERVAL_S = 5;

  /** How often a silent client is asked whether it lives. One that has vanished frees its place. */
  private static final int PING_INTERVAL_S = 60;

  /**
   * The most calls of one connection. Beyond it a client holds further calls back and tells nobody,
   * so this is far more than the watches of any program.
   */
  private static final int MAX_CALLS = 10_000;

  private final Server server;
  private final HandedOver port;

  /** Who has shown a certificate, by address: a service learns only the address of its client. */
  private final Map<SocketAddress, Caller> callers;

  private GrpcServer(Server server, HandedOver port, Map<SocketAddress, Caller> callers) {
    this.server = server;
    this.port = port;
    this.callers = callers;
  }

  /**
   * @param loops the threads that the connections have, on which the services are called too
   * @param maxMessageBytes the longest request
   * @param callers where this server notes who has shown a certificate
   */
  public static GrpcServer start(
      List<ServerServiceDefinition> services,
      EventLoopGroup loops,
      int maxMessageBytes,
      Map<SocketAddress, Caller> callers) {
    GrpcLog.join();
    HandedOver port = new HandedOver();
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new LocalAddress("http_port"))
            .channelFactory(() -> port)
            .bossEventLoopGroup(loops)
            .workerEventLoopGroup(new OwnLoops(loops))
            .directExecutor()
            // A window that adapts itself sends a ping for each lone request.
            .flowControlWindow(NettyServerBuilder.DEFAULT_FLOW_CONTROL_WINDOW)
            .keepAliveTime(PING_INTERVAL_S, TimeUnit.SECONDS)
            .permitKeepAliveTime(SHORTEST_PING_INTERVAL_S, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            .maxInboundMessageSize(maxMessageBytes)
            .maxConcurrentCallsPerConnection(MAX_CALLS)
            .addServices(services);
    RequestMemory.bound(builder, new MemoryBudget(MemoryShare.bytes()));
    Server server = builder.build();
    try {
      server.start();
    } catch (IOException e) {
      throw new IllegalStateException("there is no socket that could fail", e);
    }
    return new GrpcServer(server, port, callers);
  }

  /**
   * Serves a connection. Must be called on its event loop, and its pipeline must be empty behind
   * the handler that calls this.
   *
   * @param received what has been read from it
   */
  public void accept(Channel connection, ByteBuf received) {
    SocketAddress from = connection.remoteAddress();
    Caller caller = Caller.of(connection);
    if (from != null && !caller.equals(Caller.NOBODY)) {
      callers.put(from, caller);
      connection.closeFuture().addListener(closed -> callers.remove(from));
    }
    connection.pipeline().addLast(new Waiting(received));
    port.accept(connection);
  }

  /** Accepts no further calls, and closes each connection once it has none. */
  public void beginStop() {
    server.shutdown();
  }

  /** Closes all connections at once. */
  public void drop() {
    server.shutdownNow();
  }

  /** Waits up to {@code timeoutMs} until all connections are closed, then closes them. */
  public void awaitStop(long timeoutMs) throws InterruptedException {
    if (!server.awaitTermination(timeoutMs, TimeUnit.MILLISECONDS)) {
      server.shutdownNow();
    }
  }

  /** Keeps what has been read until the server's handlers are there. */
  private static final class Waiting extends ChannelInboundHandlerAdapter {
    private final ByteBuf received;
    private boolean passedOn;

    Waiting(ByteBuf received) {
      this.received = received;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      ByteBuf more = (ByteBuf) message;
      received.writeBytes(more);
      more.release();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
      if (event == OwnLoops.Ready.EVENT) {
        passedOn = true;
        ctx.fireChannelRead(received);
        ctx.pipeline().remove(this);
      } else {
        ctx.fireUserEventTriggered(event);
      }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
      if (!passedOn) {
        received.release();
      }
    }
  }
}
