package org.rale.raled.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
    Tls tls =
        new SecurityContext(
                TestCertificates.make(directory.resolve("ca"), "n1=127.0.0.1").security("n1"))
            .tls()
            .orElseThrow();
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
}
