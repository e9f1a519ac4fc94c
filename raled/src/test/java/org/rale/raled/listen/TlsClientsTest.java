package org.rale.raled.listen;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.raled.peer.TestNode;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.security.TestCertificates;
import org.rale.raled.security.Tls;
import org.rale.wire.Identity;

/** Clients of dstore_port, with TLS and without. */
@Tag("slow")
class TlsClientsTest {
  @TempDir private Path directory;
  private SecuritySettings security;
  private TestNode node;

  @BeforeEach
  void start() throws Exception {
    security = TestCertificates.make(directory.resolve("ca"), "n1=127.0.0.1").security("n1");
    node = new TestNode(directory, new Identity(7, 1, 1), new SecurityContext(security)).start();
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private Socket plain() throws IOException {
    Socket socket = new Socket("127.0.0.1", node.dstorePort());
    socket.setSoTimeout(30_000);
    return socket;
  }

  /** Returns everything received until the server closes the connection. */
  private static String exchange(Socket socket, String request) throws IOException {
    OutputStream out = socket.getOutputStream();
    out.write(request.getBytes(StandardCharsets.UTF_8));
    socket.shutdownOutput();
    return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
  }

  /** Half-closes as openssl and socat do. Java's sockets close both directions at once. */
  @Test
  void halfClosedTlsClientGetsAllReplies() throws Exception {
    String requests = "PING\n".repeat(3);
    StringBuilder replies = new StringBuilder();
    CountDownLatch ended = new CountDownLatch(1);
    MultiThreadIoEventLoopGroup loops =
        new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    Tls tls = new SecurityContext(security).tls().orElseThrow();
    new Bootstrap()
        .group(loops)
        .channel(NioSocketChannel.class)
        .handler(
            new ChannelInitializer<SocketChannel>() {
              @Override
              protected void initChannel(SocketChannel channel) {
                ChannelHandler layer =
                    tls.dialling(channel.alloc(), "127.0.0.1", node.dstorePort());
                channel
                    .pipeline()
                    .addLast(
                        layer,
                        new SimpleChannelInboundHandler<ByteBuf>() {
                          @Override
                          public void channelActive(ChannelHandlerContext ctx) {
                            ctx.writeAndFlush(Unpooled.copiedBuffer(requests, US_ASCII))
                                .addListener(sent ->
                                    ((SslHandler) layer)
                                        .closeOutbound()
                                        .addListener(closed -> channel.shutdownOutput()));
                          }

                          @Override
                          protected void channelRead0(ChannelHandlerContext ctx, ByteBuf bytes) {
                            replies.append(bytes.toString(US_ASCII));
                          }

                          @Override
                          public void channelInactive(ChannelHandlerContext ctx) {
                            ended.countDown();
                          }
                        });
              }
            })
        .connect("127.0.0.1", node.dstorePort())
        .sync();
    assertThat(ended.await(TestNode.DEADLINE_S, TimeUnit.SECONDS)).isTrue();
    loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    assertThat(replies).hasToString("OK: PONG\n".repeat(3));
  }

  @ParameterizedTest
  @ValueSource(strings = {"PING\n", "{\"command\":\"PING\"}\n"})
  void plainClientIsRefusedInItsOwnProtocol(String request) throws IOException {
    try (Socket socket = plain()) {
      assertThat(exchange(socket, request))
          .startsWith(request.startsWith("{") ? "{\"status\":\"error\"" : "ERROR: ")
          .contains("this port takes TLS only")
          .matches("[^\n]+\n");
    }
  }

  @Test
  void tlsClientOfPlainNodeGetsAHandshakeAlert() throws Exception {
    try (TestNode without = new TestNode(directory, new Identity(7, 2, 2)).start();
        Socket socket = new Socket("127.0.0.1", without.dstorePort())) {
      socket.getOutputStream().write(new byte[] {0x16, 3, 1, 0, 5});
      assertThat(socket.getInputStream().readAllBytes()).containsExactly(0x15, 3, 3, 0, 2, 2, 40);
    }
  }
}
