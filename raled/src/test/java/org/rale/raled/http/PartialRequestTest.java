package org.rale.raled.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.rale.raled.session.SessionFactory;
import org.rale.raled.session.TestSessions;

/** Long requests share the memory for clients that a heap of 64 MiB has. */
class PartialRequestTest {
  private static final int PIECE_BYTES = 64 << 10;
  private static final int PIECES = 32;

  private final SessionFactory sessions =
      new SessionFactory(
          TestSessions.noUsers(), connection -> (request, ms, reply) -> {}, 8 << 20, () -> 0);
  private final HttpPort port =
      new HttpPort(
          path ->
              Route.post(
                  (request, answer) -> answer.whole(HttpResponseStatus.OK, HttpResponder.TEXT, "")),
          new HttpPort.BodyLimit(PIECES * PIECE_BYTES, HttpResponseStatus.BAD_REQUEST, () -> "{}"),
          (connection, received) -> received.release());

  private EmbeddedChannel begin() {
    EmbeddedChannel connection = new EmbeddedChannel();
    TestSessions.http(sessions, connection);
    port.accept(connection);
    String head = "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: " + PIECES * PIECE_BYTES;
    connection.writeInbound(Unpooled.copiedBuffer(head + "\r\n\r\n", StandardCharsets.US_ASCII));
    return connection;
  }

  private static void send(EmbeddedChannel connection, int pieces) {
    for (int i = 0; i < pieces && connection.isOpen(); i++) {
      connection.writeInbound(Unpooled.wrappedBuffer(new byte[PIECE_BYTES]));
    }
  }

  private static String answer(EmbeddedChannel connection) {
    StringBuilder text = new StringBuilder();
    for (ByteBuf part = connection.readOutbound(); part != null; part = connection.readOutbound()) {
      text.append(part.toString(StandardCharsets.UTF_8));
      part.release();
    }
    connection.finishAndReleaseAll();
    return text.toString();
  }

  @Test
  void S_16_requestBeyondTheMemoryLimitGets429AndFreesItsMemory() {
    EmbeddedChannel first = begin();
    EmbeddedChannel second = begin();
    send(first, PIECES - 1);
    send(second, PIECES);
    send(first, 1);
    assertThat(answer(second)).startsWith("HTTP/1.1 429").contains("too many requests");
    assertThat(answer(first)).startsWith("HTTP/1.1 200");
    assertThat(sessions.memoryUsed()).isZero();
  }
}
