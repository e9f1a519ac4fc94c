package org.rale.raled.listen;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.Socket;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.raled.peer.TestNode;
import org.rale.wire.Identity;

@Tag("slow")
class HttpAtTextPortTest {
  @TempDir private Path directory;

  private String exchange(String lines) throws Exception {
    try (TestNode node = new TestNode(directory, new Identity(7, 1, 1)).start();
        Socket socket = new Socket("127.0.0.1", node.dstorePort())) {
      socket.setSoTimeout(30_000);
      socket.getOutputStream().write(lines.getBytes(UTF_8));
      socket.shutdownOutput();
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "POST / HTTP/1.1\r",
        "POST /a?b=c HTTP/1.0",
        "PUT /pg/primary HTTP/1.1\r",
        "GET / HTTP/1.1\r",
        "OPTIONS * HTTP/1.1\r",
        "POST http://db1/ HTTP/1.1\r"
      })
  void httpRequestIsRefusedAndItsBodyIsNotExecuted(String first) throws Exception {
    assertThat(exchange(first + "\nHost: db1\r\n\r\nPING\n"))
        .startsWith("HTTP/1.1 400 ")
        .endsWith("use http_port\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"PING\nPOST / HTTP/1.1\r", "AUTH bob HTTP/1.1\r", "AUTH /bob HTTP/1.1"})
  void connectionStaysOpenAfterAuthOrALaterLineThatResemblesHttp(String first) throws Exception {
    assertThat(exchange(first + "\nPING\n")).endsWith("OK: PONG\n");
  }
}
