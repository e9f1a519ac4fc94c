package org.rale.pg.setup;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.bytes.Bytes;
import org.rale.client.output.Failure;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Finds Patroni on the other servers of a database. Its keys outlive it for a while, so only an
 * answer of its REST API counts.
 */
record RemotePatroni(Database database, LocalRaled raled) {
  private static final int DEFAULT_PORT = 8008;
  private static final int TIMEOUT_MS = 3000;
  private static final int MAX_KEYS = 1000;
  private static final int MAX_REPLY_BYTES = 64 << 10;

  private static final Pattern API_URL =
      Pattern.compile("\"api_url\":\\s*\"http(s?)://([\\w.:\\[\\]-]+):(\\d{1,5})/");

  private static final String PEERS =
      """
      select host(client_addr) from pg_stat_replication where client_addr is not null
        union select sender_host from pg_stat_wal_receiver where sender_host !~ '^[/@]'
      """;

  record Api(String host, int port, boolean tls) {}

  /** Returns the addresses at which it answers. */
  List<String> running() throws Failure {
    String system = database.system();
    Set<Api> apis = new LinkedHashSet<>(registered(system));
    if (apis.isEmpty() && database.isRunning()) {
      database
          .query("postgres", PEERS)
          .out()
          .lines()
          .forEach(host -> apis.add(new Api(host, DEFAULT_PORT, /* tls= */ false)));
    }
    return apis.stream()
        .filter(api -> answers(api, system))
        .map(api -> api.host + ":" + api.port)
        .toList();
  }

  /** Returns the members of the database's cluster, if Patroni uses raled as its store. */
  private List<Api> registered(String system) throws Failure {
    List<Api> found = new ArrayList<>();
    for (Bytes key :
        ((Response.KeyList) raled.ask(new Request.Keys(Bytes.utf8("/service/"), MAX_KEYS)))
            .keys()) {
      String[] parts = key.toText().split("/members/", 2);
      if (parts.length == 2 && value(parts[0] + "/initialize").equals(system)) {
        Matcher url = API_URL.matcher(value(key.toText()));
        if (url.find()) {
          found.add(new Api(url.group(2), Integer.parseInt(url.group(3)), !url.group(1).isEmpty()));
        }
      }
    }
    return found;
  }

  private String value(String key) throws Failure {
    try {
      return ((Response.Value) raled.ask(new Request.Get(Bytes.utf8(key), false))).value().toText();
    } catch (Failure e) {
      if (e.code() != ErrorCode.KEY_NOT_FOUND) {
        throw e;
      }
      return "";
    }
  }

  /** An agent may have taken over the port, but its reply lacks the system identifier. */
  static boolean answers(Api api, String system) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(api.host, api.port), TIMEOUT_MS);
      if (api.tls) {
        return true;
      }
      socket.setSoTimeout(TIMEOUT_MS);
      socket
          .getOutputStream()
          .write("GET /patroni HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readNBytes(MAX_REPLY_BYTES), StandardCharsets.UTF_8)
          .contains('"' + system + '"');
    } catch (IOException | IllegalArgumentException e) {
      return false;
    }
  }
}
