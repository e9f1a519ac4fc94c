package org.rale.raled.http;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import com.code_intelligence.jazzer.junit.FuzzTest;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.access.Need;
import org.rale.raled.auth.Caller;
import org.rale.raled.auth.GuardedNode;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.session.TestSessions;
import org.slf4j.LoggerFactory;

/**
 * What an anonymous client sends to {@code http_port}, in pieces of the length in the first byte.
 * Nothing gets past the gate, and nothing is logged as a failure.
 */
final class HttpGateFuzzTest {
  @TempDir static Path directory;
  private static GuardedNode node;

  @BeforeAll
  static void start() throws Exception {
    node = new GuardedNode(directory, /* required= */ true);
    // It has no password, so that no input can be its login.
    assertThat(node.client(Caller.OWNER).ask("USER ADD bob")).startsWith("OK");
  }

  @AfterAll
  static void stop() throws IOException {
    node.close();
  }

  static Stream<byte[]> seeds() {
    return Stream.of(
            "GET / HTTP/1.1\r\nAuthorization: Basic Ym9iOg==\r\n\r\n",
            "GET /?a HTTP/1.1\r\n"
                + "Authorization: Bearer Ym9i.99999999999999.AAAA\r\n\r\n"
                + "HEAD / HTTP/1.0\r\n\r\n",
            "POST / HTTP/1.1\r\n"
                + "Origin: http://x\r\n"
                + "Host: x\r\n"
                + "Transfer-Encoding: chunked\r\n\r\n"
                + "2\r\n"
                + "{}\r\n"
                + "0\r\n\r\n",
            "POST / HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2000\r\n\r\n",
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        .map(request -> ("\t" + request).getBytes(StandardCharsets.US_ASCII));
  }

  @MethodSource("seeds")
  @FuzzTest
  void request(byte[] input) {
    List<Object> passed = new ArrayList<>();
    Route guarded =
        new HttpGate(node.access)
            .guard(
                Route.any((request, answer) -> passed.add(request.uri())), new Need.Login(), null);
    HttpPort port =
        new HttpPort(
            path -> guarded,
            new HttpPort.BodyLimit(1_000, HttpResponseStatus.BAD_REQUEST, () -> "{}"),
            (connection, received) -> received.release());
    Logger log = (Logger) LoggerFactory.getLogger(FatalErrors.class);
    ListAppender<ILoggingEvent> failures = new ListAppender<>();
    failures.start();
    log.addAppender(failures);
    try {
      EmbeddedChannel channel = new EmbeddedChannel();
      TestSessions.http(node.sessions, channel);
      port.accept(channel);
      int piece = input.length == 0 ? 1 : 1 + (input[0] & 0xff);
      for (int at = 1; at < input.length && channel.isOpen(); at += piece) {
        channel.writeInbound(Unpooled.copiedBuffer(input, at, Math.min(piece, input.length - at)));
      }
      channel.finishAndReleaseAll();
    } finally {
      log.detachAppender(failures);
    }
    assertThat(passed).isEmpty();
    assertThat(failures.list)
        .extracting(event -> ThrowableProxyUtil.asString(event.getThrowableProxy()))
        .isEmpty();
  }
}
