package org.rale.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Clients that never log in, beside a user of a real daemon. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("release")
class AnonymousClientsIT {
  private static final int PLACES = 10;
  private static final String LOGIN =
      "Authorization: Basic " + Base64.getEncoder().encodeToString(bytes("bob:b1")) + "\r\n";

  /** The preface, and a frame without settings. */
  private static final String HTTP_2 = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";

  @TempDir Path home;

  private final List<Client> open = new ArrayList<>();
  private Cluster cluster;
  private Daemon node;

  @BeforeEach
  void start() throws IOException {
    cluster = Cluster.of(home, List.of(Host.LOOPBACK));
    node = cluster.node(1).http().heap(128).set("max_connections", "" + PLACES);
    node.set("require_auth", "true").fastHashes().overSocket();
    cluster.form();
    assertThat(node.ask("USER ADD bob b1 admin")).startsWith("OK");
  }

  @AfterEach
  void stop() throws IOException {
    for (Client client : open) {
      client.close();
    }
    cluster.close();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(ISO_8859_1);
  }

  private Client connect(int port) throws IOException {
    Client client = Client.tcp(port);
    open.add(client);
    return client;
  }

  /** Returns the status line. */
  private static String head(Client client, String path, String headers) throws IOException {
    client.sendRaw(bytes("HEAD " + path + " HTTP/1.1\r\nHost: x\r\n" + headers + "\r\n"));
    String status = client.reply();
    skipHeaders(client);
    return status;
  }

  private static void skipHeaders(Client client) throws IOException {
    for (String line = client.reply(); !line.isBlank(); ) {
      line = client.reply();
    }
  }

  @Test
  void S_16_usersAreServedWhileAnonymousClientsTakeAllSlots() throws Exception {
    Client text = connect(node.dstorePort);
    Client http = connect(node.httpPort);
    assertThat(text.ask("AUTH bob b1")).startsWith("OK");
    assertThat(head(http, "/metrics", LOGIN)).contains("200");

    for (int i = 0; i < 3 * PLACES; i++) {
      assertThat(connect(node.dstorePort).ask("GET k"))
          .startsWith("ERROR: this request needs a login");
      assertThat(head(connect(node.httpPort), "/metrics", "")).contains("401");
      connect(node.httpPort).sendRaw(bytes(HTTP_2));
    }

    assertThat(text.ask("PUT k v")).isEqualTo("OK: v");
    assertThat(head(http, "/metrics", LOGIN)).contains("200");
    assertThat(connect(node.dstorePort).ask("AUTH bob b1")).startsWith("OK");
    assertThat(head(connect(node.httpPort), "/metrics", LOGIN)).contains("200");
    String closed = "closed a connection from 127.0.0.1: all connection slots are taken";
    Until.holds("the log tells of it", () -> node.log().contains(closed));
    assertThat(node.log()).containsOnlyOnce(closed);
  }

  @Test
  void loggedInEtcdClientKeepsItsConnectionWhenAnonymousClientsTakeAllSlots() throws Exception {
    String body = "{\"name\":\"bob\",\"password\":\"b1\"}";
    Client json = connect(node.httpPort);
    json.sendRaw(
        bytes(
            "POST /v3/auth/authenticate HTTP/1.1\r\nContent-Length: "
                + body.length()
                + "\r\n\r\n"
                + body));
    assertThat(json.reply()).contains("200");
    skipHeaders(json);

    for (int i = 0; i < 3 * PLACES; i++) {
      assertThat(head(connect(node.httpPort), "/metrics", "")).contains("401");
    }

    // The token has no line end, so it stands before the next status line.
    assertThat(head(json, "/version", "")).contains("token", "200 OK");
  }

  @Test
  void S_17_requestsThatWouldExhaustMemoryAreRefused() throws Exception {
    String body = "{\"compare\":[" + "{},".repeat(900_000) + "{}]}";
    Client json = connect(node.httpPort);
    // Without a login, a slow node may close the connection before so long a body has arrived.
    assertThat(head(json, "/metrics", LOGIN)).contains("200");
    assertThat(txn(json, body)).contains("400");
    assertThat(txn(connect(node.httpPort), "{" + " ".repeat(17_000) + "}")).contains("400");

    assertThatThrownBy(() -> sendAndReadForEver(streamsWithoutEnd()))
        .isInstanceOfAny(EOFException.class, SocketException.class);

    assertThat(head(connect(node.httpPort), "/metrics", LOGIN)).contains("200");
  }

  /** Returns the status line. */
  private static String txn(Client client, String body) throws IOException {
    client.sendRaw(
        bytes("POST /v3/kv/txn HTTP/1.1\r\nContent-Length: " + body.length() + "\r\n\r\n" + body));
    return client.reply();
  }

  private void sendAndReadForEver(byte[] input) throws IOException {
    Client client = connect(node.httpPort);
    client.sendRaw(input);
    while (true) {
      client.reply();
    }
  }

  private static byte[] streamsWithoutEnd() throws IOException {
    String headers =
        Stream.of(
                ":method POST",
                ":scheme http",
                ":path /etcdserverpb.KV/Put",
                "content-type application/grpc",
                "te trailers")
            .map(header -> header.split(" ", 2))
            .map(pair ->
                "\0" + (char) pair[0].length() + pair[0] + (char) pair[1].length() + pair[1])
            .collect(Collectors.joining());
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream frames = new DataOutputStream(bytes);
    frames.writeBytes(HTTP_2);
    for (int stream = 1; stream < 6_000; stream += 2) {
      // HEADERS with END_HEADERS, but without END_STREAM.
      frames.writeInt((headers.length() << 8) | 1);
      frames.writeByte(4);
      frames.writeInt(stream);
      frames.writeBytes(headers);
    }
    return bytes.toByteArray();
  }
}
