package org.rale.raled.monitoring;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.raled.session.TestSessions;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;

/** The HTTP port of a node that still reads its file. */
class StartupRoutesTest {
  @ParameterizedTest
  @ValueSource(ints = {2, 2_000, 100_000})
  void etcdRequestDuringStartupGets503AndCodeUnavailable(int length) {
    EmbeddedChannel channel = new EmbeddedChannel();
    TestSessions.http(channel);
    StartupRoutes.port(() -> Failed.of(ErrorCode.NO_LEADER, "starting"), () -> false)
        .accept(channel);

    channel.writeInbound(
        Unpooled.copiedBuffer(
            "POST /v3/kv/put HTTP/1.1\r\nContent-Length: "
                + length
                + "\r\n\r\n"
                + " ".repeat(length),
            US_ASCII));

    StringBuilder answer = new StringBuilder();
    for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
      answer.append(part.toString(US_ASCII));
      part.release();
    }
    assertThat(answer).startsWith("HTTP/1.1 503 ").endsWith("\"code\":14}");
    assertThat(channel.isOpen()).isFalse();
  }
}
