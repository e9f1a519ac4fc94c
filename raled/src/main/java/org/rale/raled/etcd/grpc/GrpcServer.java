package org.rale.raled.etcd.grpc;

import io.grpc.Attributes;
import io.grpc.Codec;
import io.grpc.DecompressorRegistry;
import io.grpc.Grpc;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.local.LocalAddress;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.rale.raled.etcd.service.CurrentClient;
import org.rale.raled.session.Client;
import org.rale.raled.session.ClientSession;

/** Serves gRPC on connections that {@code http_port} has accepted. */
public final class GrpcServer {
  /** As in etcd. Its clients send one every 10 s; grpc's default is 5 minutes. */
  private static final int SHORTEST_PING_INTERVAL_S = 5;

  /** How often a silent client is pinged, so that a vanished client frees its slot. */
  private static final int PING_INTERVAL_S = 60;

  /**
   * The most calls of one connection. Beyond it a client silently holds further calls back, so this
   * is far more than the watches of any program.
   */
  private static final int MAX_CALLS = 10_000;

  /** Tells connections apart. Two of them may have one client address, if the node has several. */
  private record Ends(@Nullable SocketAddress client, @Nullable SocketAddress own) {}

  private final AcceptedChannels port = new AcceptedChannels();
  private final Server server;

  /** grpc reports only the addresses of a connection. */
  private final Map<Ends, ClientSession> connections = new ConcurrentHashMap<>();

  /**
   * Starts the server.
   *
   * @param loops the threads that the connections have, on which the services are called too
   * @param maxMessageBytes the longest request
   */
  public GrpcServer(
      List<ServerServiceDefinition> services, EventLoopGroup loops, int maxMessageBytes) {
    GrpcLog.join();
    server =
        NettyServerBuilder.forAddress(new LocalAddress("http_port"))
            .channelFactory(() -> port)
            .bossEventLoopGroup(loops)
            .workerEventLoopGroup(new SharedEventLoops())
            // The connection has this option already, and may be closed by the time grpc would set
            // it.
            .withChildOption(ChannelOption.SO_KEEPALIVE, null)
            // The connection also keeps the allocator of all other connections, which is cheaper
            // than grpc's.
            .withChildOption(ChannelOption.ALLOCATOR, null)
            .directExecutor()
            // A window that adapts itself sends a ping for each lone request.
            .flowControlWindow(BoundedCall.WINDOW_BYTES)
            .keepAliveTime(PING_INTERVAL_S, TimeUnit.SECONDS)
            .permitKeepAliveTime(SHORTEST_PING_INTERVAL_S, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            // As with etcd. A few compressed bytes would cost as much as the longest request.
            .decompressorRegistry(
                DecompressorRegistry.emptyInstance().with(Codec.Identity.NONE, false))
            .maxInboundMessageSize(maxMessageBytes)
            .maxConcurrentCallsPerConnection(MAX_CALLS)
            .addTransportFilter(new Identifying())
            .addStreamTracerFactory(RequestMemory.OF_EACH_CALL)
            .intercept(BoundedCall::start)
            .addServices(services.stream().map(BoundedParser::install).toList())
            .build();
    try {
      server.start();
    } catch (IOException e) {
      throw new IllegalStateException("there is no socket that could fail", e);
    }
  }

  /**
   * Serves a connection. Must be called on its event loop, and its pipeline must be empty behind
   * the handler that calls this.
   *
   * @param received the input so far
   */
  public void accept(Channel connection, ByteBuf received) {
    Ends ends = new Ends(connection.remoteAddress(), connection.localAddress());
    ClientSession session = ClientSession.of(connection);
    connections.put(ends, session);
    connection.closeFuture().addListener(_ -> connections.remove(ends, session));
    connection.pipeline().addLast(new Waiting(received), new GrpcConnection(session));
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

  /** Lets the calls of a connection find it. */
  private final class Identifying extends ServerTransportFilter {
    @Override
    public Attributes transportReady(Attributes attributes) {
      ClientSession session =
          connections.get(
              new Ends(
                  attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                  attributes.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR)));
      if (session == null) {
        throw Status.UNAVAILABLE.withDescription("the connection is closed").asRuntimeException();
      }
      return attributes.toBuilder()
          .set(CurrentClient.ATTRIBUTE, new Client(session, session.authenticator().caller()))
          .build();
    }
  }

  /** Buffers the input until the server's handlers are in the pipeline. */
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
      if (event == SharedEventLoops.Ready.EVENT) {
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
