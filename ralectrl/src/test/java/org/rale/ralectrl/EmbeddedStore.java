package org.rale.ralectrl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.rale.Rale;
import org.rale.RaleConfig;
import org.rale.clusterdb.ClusterDbException;

/** A real node in this process, behind a server that can refuse chosen requests. */
final class EmbeddedStore implements AutoCloseable {
  private final Rale rale;
  private final FakeServer server;

  /** The error code for each text that a refused request contains. */
  private final Map<String, String> refusals = new ConcurrentHashMap<>();

  EmbeddedStore(Path directory) throws IOException, ClusterDbException {
    rale = Rale.init(RaleConfig.builder(1, "n1", directory).maxValueBytes(1024).build());
    require("ADD 1 n1 127.0.0.1 5001 6001");
    server =
        FakeServer.concurrent(peer -> {
          for (String line = peer.read(); line != null; line = peer.read()) {
            peer.write(reply(line) + "\n");
          }
        });
  }

  private String reply(String line) throws IOException {
    for (Map.Entry<String, String> refusal : refusals.entrySet()) {
      if (line.contains(refusal.getKey())) {
        return "{\"status\":\"error\",\"code\":\"%s\",\"message\":\"refused\"}"
            .formatted(refusal.getValue());
      }
    }
    return ask(line);
  }

  /** From now on, answers the requests that contain a text with an error. */
  void refuse(String text, String code) {
    refusals.put(text, code);
  }

  /** Returns the node's reply to a line of the protocol. */
  synchronized String ask(String line) throws IOException {
    try {
      return rale.processCommand(line);
    } catch (InterruptedException e) {
      throw new InterruptedIOException();
    }
  }

  /** Carries out lines of the text protocol, which must succeed. */
  void require(String... lines) throws IOException {
    for (String line : lines) {
      assertThat(ask(line)).as(line).startsWith("OK");
    }
  }

  /** Grants a lease, and returns its ID. */
  String grant() throws IOException {
    String reply = ask("{\"command\":\"LEASE GRANT\",\"ttl_ms\":600000}");
    assertThat(reply).contains("\"ok\"");
    return reply.replaceFirst(".*\"lease\":(\\d+).*", "$1");
  }

  /** Returns the lines that ralectrl has sent. */
  List<String> requests() {
    return server.requests();
  }

  String address() {
    return server.address();
  }

  Program program() {
    return new Program().with("RALE_SERVER", address());
  }

  @Override
  public void close() throws IOException {
    server.close();
    rale.close();
  }
}
