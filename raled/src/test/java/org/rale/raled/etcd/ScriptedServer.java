package org.rale.raled.etcd;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raled.auth.Access;
import org.rale.raled.etcd.service.ClientUrls;
import org.rale.raled.http.HttpPort;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.session.SessionFactory;
import org.rale.raled.session.TestSessions;
import org.rale.replica.ClusterView;
import org.rale.wire.Identity;

/** The server on a free port, in front of a node that answers as the test says. */
final class ScriptedServer implements AutoCloseable {
  static final int HTTP_PORT = 2379;
  static final long MEMORY_BYTES = 32 << 20;
  private static final int PATIENCE_MS = 10_000;

  private final MultiThreadIoEventLoopGroup loops =
      new MultiThreadIoEventLoopGroup(2, NioIoHandler.newFactory());
  final Access access;
  final SessionFactory sessions;
  private final EtcdServer server;
  private final HttpPort http;
  private final Channel port;
  private volatile ClusterView view = view(1);
  volatile Supplier<CompletableFuture<Void>> firstReports =
      () -> CompletableFuture.completedFuture(null);

  /**
   * @param requests what the node does with a request
   */
  ScriptedServer(RequestHandler requests) {
    this(requests, null, () -> 17, () -> 17);
  }

  /**
   * @param live what the node knows of its cluster; null: what the test says
   * @param appliedIndex the log index of the node's table
   */
  ScriptedServer(
      RequestHandler requests,
      @Nullable Supplier<ClusterView> live,
      LongSupplier appliedIndex,
      LongSupplier revision) {
    access = new Access(requests, appliedIndex, /* required= */ false, "");
    sessions = new SessionFactory(access, connection -> requests, MEMORY_BYTES, System::nanoTime);
    server =
        new EtcdServer(
            requests,
            access,
            live == null ? () -> view : live,
            appliedIndex,
            revision,
            loops,
            new ClientUrls(
                1,
                Optional.empty(),
                HTTP_PORT,
                id -> Optional.empty(),
                () -> firstReports.get(),
                new SecurityContext(SecuritySettings.OFF)));
    http = new HttpPort(server::route, EtcdServer.JSON_LIMIT, server::acceptGrpc);
    port =
        new ServerBootstrap()
            .group(loops)
            .channel(NioServerSocketChannel.class)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    TestSessions.http(sessions, channel);
                    http.accept(channel);
                  }
                })
            .bind(InetAddress.getLoopbackAddress(), 0)
            .syncUninterruptibly()
            .channel();
  }

  /** One member, whose dstore_port nobody listens on. */
  private static ClusterView view(int leader) {
    Member self = new Member(1, "node1", "10.0.0.1", 7400, 7401, 5, /* voter= */ true);
    return new ClusterView(
        new Identity(-2, 1, 5), new Membership(List.of(self)), List.of(), leader, 3);
  }

  /** Lets the node know this leader; -1: none. */
  void leader(int id) {
    view = view(id);
    server.viewChanged(view);
  }

  void beginStop() {
    server.beginStop();
  }

  void dropJson() {
    http.drop();
  }

  int port() {
    return ((InetSocketAddress) port.localAddress()).getPort();
  }

  /** Sends the text and returns everything received until the server closes the connection. */
  String raw(String text) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port())) {
      socket.setSoTimeout(PATIENCE_MS);
      socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  /** A request that ends its connection. */
  static String request(String line, String body) {
    return line
        + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: "
        + body.getBytes(StandardCharsets.UTF_8).length
        + "\r\n\r\n"
        + body;
  }

  /** Posts JSON and returns the status code and the body. */
  String post(String path, String body) throws IOException {
    String answer = raw(request("POST " + path, body));
    int end = answer.indexOf("\r\n\r\n");
    return end < 0 ? answer : answer.split(" ", 3)[1] + " " + answer.substring(end + 4);
  }

  ManagedChannel grpc() {
    // Use threads that stop with this server. gRPC's own would write to the logs of other tests.
    return NettyChannelBuilder.forAddress("127.0.0.1", port())
        .usePlaintext()
        // An adaptive flow-control window would buffer whole responses that the test leaves unread.
        .flowControlWindow(1 << 20)
        .eventLoopGroup(loops)
        .channelType(NioSocketChannel.class)
        .build();
  }

  @Override
  public void close() {
    server.beginStop();
    port.close().syncUninterruptibly();
    http.drop();
    server.drop();
    access.close();
    loops.shutdownGracefully(0, PATIENCE_MS, TimeUnit.MILLISECONDS).syncUninterruptibly();
  }
}
