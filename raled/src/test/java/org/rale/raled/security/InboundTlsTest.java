package org.rale.raled.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InboundTlsTest {
  @TempDir private Path directory;
  private final Queue<Runnable> steps = new ArrayDeque<>();
  private int reads;

  private static boolean pass(EmbeddedChannel from, EmbeddedChannel to) {
    Object bytes = from.readOutbound();
    if (bytes != null) {
      to.writeInbound(bytes);
    }
    return bytes != null;
  }

  @Test
  void socketReadsPauseWhileATlsHandshakeTaskIsQueued() throws Exception {
    Tls tls = tls();
    SslHandler template = tls.accepting(new EmbeddedChannel(), false);
    EmbeddedChannel stranger =
        new EmbeddedChannel(tls.dialling(ByteBufAllocator.DEFAULT, "127.0.0.1", 1));
    EmbeddedChannel channel =
        new EmbeddedChannel(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void read(ChannelHandlerContext ctx) {
                reads++;
                ctx.read();
              }
            },
            new InboundTls(template.engine(), steps::add));
    reads = 0;
    pass(stranger, channel);
    assertThat(steps).hasSize(1);
    assertThat(channel.config().isAutoRead()).isFalse();
    assertThat(reads).isZero();

    while (!steps.isEmpty() || pass(stranger, channel) || pass(channel, stranger)) {
      if (!steps.isEmpty()) {
        steps.remove().run();
        channel.runPendingTasks();
      }
    }
    assertThat(reads).isPositive();
    assertThat(channel.pipeline().get(SslHandler.class).handshakeFuture().isSuccess()).isTrue();
    assertThat(channel.config().isAutoRead()).isTrue();
    stranger.finishAndReleaseAll();
    channel.finishAndReleaseAll();
  }

  @Test
  void clientThatGivesUpOnASlowHandshakeIsNotSaidToDistrustTheCertificate() throws Exception {
    assertThat(reasonAfterHello(client -> client.pipeline().get(SslHandler.class).closeOutbound()))
        .isEqualTo("it gave up before the TLS handshake was complete");
  }

  @ParameterizedTest
  @CsvSource({"48,trusts the authority", "42,uses a name", "0,gave up", "80,with alert 80"})
  void alertInPlainTextIsExplainedByItsCode(byte code, String reason) throws Exception {
    byte[] alert = {21, 3, 3, 0, 2, 2, code};
    assertThat(
            reasonAfterHello(
                client -> client.outboundMessages().add(Unpooled.wrappedBuffer(alert))))
        .contains(reason);
  }

  /** The client acts while its hello still waits for the handshake thread. */
  private String reasonAfterHello(Consumer<EmbeddedChannel> action) throws Exception {
    Tls tls = tls();
    EmbeddedChannel client =
        new EmbeddedChannel(tls.dialling(ByteBufAllocator.DEFAULT, "127.0.0.1", 1));
    EmbeddedChannel server =
        new EmbeddedChannel(
            new InboundTls(tls.accepting(new EmbeddedChannel(), false).engine(), steps::add));
    pass(client, server);
    action.accept(client);
    pass(client, server);
    steps.remove().run();
    server.runPendingTasks();
    Throwable failure = catchThrowable(server::checkException);
    client.finishAndReleaseAll();
    server.finishAndReleaseAll();
    return TlsFailure.reason(failure).orElseThrow();
  }

  private Tls tls() throws Exception {
    return new SecurityContext(
            TestCertificates.make(directory.resolve("ca"), "n1=127.0.0.1").security("n1"))
        .tls()
        .orElseThrow();
  }
}
