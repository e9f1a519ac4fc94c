package org.rale.pg.setup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RemotePatroniTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true | {"role": "replica", "database_system_identifier": "71"}
          false | {"role": "replica", "database_system_identifier": "712"}
          false | {"role": "replica", "timeline": 71}
          """)
  void patroniIsDetectedOnlyIfItsReplyIsAboutThisDatabase(boolean counts, String reply)
      throws IOException {
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/patroni",
        exchange -> {
          exchange.sendResponseHeaders(200, reply.length());
          exchange.getResponseBody().write(reply.getBytes(UTF_8));
          exchange.close();
        });
    server.start();
    try {
      var api = new RemotePatroni.Api("127.0.0.1", server.getAddress().getPort(), /* tls= */ false);
      assertThat(RemotePatroni.answers(api, "71")).isEqualTo(counts);
    } finally {
      server.stop(0);
    }
  }
}
