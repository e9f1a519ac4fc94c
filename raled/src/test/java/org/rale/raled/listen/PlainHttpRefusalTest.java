package org.rale.raled.listen;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a request without TLS gets at a port that requires it. */
class PlainHttpRefusalTest {
  private static String answer(String line, String userAgent) {
    EmbeddedChannel channel = new EmbeddedChannel();
    PlainHttpRefusal refusal = new PlainHttpRefusal();
    String request = line + " HTTP/1.1\r\nuser-agent: " + userAgent + "\r\n\r\n";
    // In one task, as ProtocolDetector does it.
    channel
        .eventLoop()
        .execute(() -> {
          ChannelHandlerContext ctx = channel.pipeline().addLast(refusal).context(refusal);
          refusal.channelRead(ctx, Unpooled.copiedBuffer(request, US_ASCII));
        });
    channel.runPendingTasks();
    StringBuilder answer = new StringBuilder();
    for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
      answer.append(part.toString(US_ASCII));
      part.release();
    }
    assertThat(channel.isOpen()).isFalse();
    return answer.toString();
  }

  @Test
  void patroniWithoutTlsGets503SoThatItTriesAnotherNode() {
    assertThat(answer("POST /v3/lease/keepalive", "Patroni/3.0.2"))
        .startsWith("HTTP/1.1 503 ")
        .contains("content-encoding: gzip", "connection: close", "TLS only", "\"code\":14");
  }

  @ParameterizedTest
  @CsvSource({
    "POST /v3/lease/keepalive, curl/8.0",
    "GET /version, Patroni/3.0.2",
    "POST /v3/cluster/member/list, Patroni/3.0.2"
  })
  void otherPlainHttpRequestsGet400WithHintToUseHttps(String line, String userAgent) {
    assertThat(answer(line, userAgent)).startsWith("HTTP/1.1 400 ").endsWith("use https://\n");
  }
}
