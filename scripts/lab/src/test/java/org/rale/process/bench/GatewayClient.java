package org.rale.process.bench;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.util.Base64;
import java.util.Locale;
import java.util.StringJoiner;
import tools.jackson.databind.JsonNode;

/** etcd's API as JSON over HTTP/1.1, on a connection that is kept open, as Patroni uses it. */
final class GatewayClient implements StoreClient {
  private static final String CONTENT_LENGTH = "content-length:";

  private final String address;
  private final LineSocket socket;

  GatewayClient(String address) throws IOException {
    this.address = address;
    this.socket = new LineSocket(address);
  }

  /** Returns the length of the reply's body, or -1 if it comes in chunks. */
  private int post(String path, String members) throws IOException {
    String body = JsonClient.object(members);
    String head = "POST /v3/" + path + " HTTP/1.1\r\nHost: " + address + "\r\n";
    socket.write(head + CONTENT_LENGTH + " " + body.length() + "\r\n\r\n" + body);
    int length = -1;
    for (String line = socket.readLine(); !line.isEmpty(); line = socket.readLine()) {
      if (line.toLowerCase(Locale.ROOT).startsWith(CONTENT_LENGTH)) {
        length = Integer.parseInt(line.substring(CONTENT_LENGTH.length()).strip());
      }
    }
    return length;
  }

  /** Reads up to the last chunk or, in a stream, up to the end of a message. */
  private JsonNode chunks(boolean stream) throws IOException {
    StringBuilder body = new StringBuilder();
    String chunk;
    do {
      chunk = socket.read(Integer.parseInt(socket.readLine(), 16));
      socket.readLine();
      body.append(chunk);
    } while (!chunk.isEmpty() && !(stream && chunk.endsWith("\n")));
    return JsonClient.parse(body.toString());
  }

  private JsonNode call(String path, String members) throws IOException {
    int length = post(path, members);
    return length < 0 ? chunks(false) : JsonClient.parse(socket.read(length));
  }

  private static String base64(String text) {
    return "'" + Base64.getEncoder().encodeToString(text.getBytes(US_ASCII)) + "'";
  }

  private static String prefix(String prefix) {
    return "'key':" + base64(prefix) + ",'range_end':" + base64(StoreClient.end(prefix));
  }

  @Override
  public void put(String key, String value) throws IOException {
    call("kv/put", "'key':" + base64(key) + ",'value':" + base64(value));
  }

  @Override
  public int get(String key) throws IOException {
    return call("kv/range", "'key':" + base64(key)).at("/kvs/0/value").binaryValue().length;
  }

  @Override
  public long range(String prefix, View view) throws IOException {
    String descending = ",'limit':" + PAGE + ",'sort_order':'DESCEND'";
    String options =
        switch (view) {
          case VALUES -> "";
          case KEYS -> ",'keys_only':true";
          case COUNT -> ",'count_only':true";
          case FIRST -> ",'limit':" + PAGE;
          case LAST -> descending;
          case NEWEST -> descending + ",'sort_target':'MOD'";
        };
    JsonNode reply = call("kv/range", prefix(prefix) + options);
    return view == View.COUNT ? reply.path("count").asLong() : reply.path("kvs").size();
  }

  @Override
  public long delete(String prefix) throws IOException {
    return call("kv/deleterange", prefix(prefix)).path("deleted").asLong();
  }

  @Override
  public long transaction(Iterable<String> keys, String value, long lease) throws IOException {
    String rest = ",'value':" + base64(value) + ",'lease':'" + lease + "'}}";
    StringJoiner steps = new StringJoiner(",", ",'success':[", "]");
    keys.forEach(key -> steps.add("{'request_put':{'key':" + base64(key) + rest));
    String absent = "'compare':[{'key':" + base64("absent") + ",'target':'VERSION','version':0}]";
    return call("kv/txn", absent + steps).at("/header/revision").asLong();
  }

  @Override
  public long grant() throws IOException {
    return call("lease/grant", "'TTL':" + LEASE_SECONDS).get("ID").asLong();
  }

  @Override
  public void keepAlive(long lease) throws IOException {
    call("lease/keepalive", "'ID':'" + lease + "'");
  }

  @Override
  public void revoke(long lease) throws IOException {
    call("lease/revoke", "'ID':'" + lease + "'");
  }

  @Override
  public int leases() throws IOException {
    return call("lease/leases", "").path("leases").size();
  }

  @Override
  public Watcher watch(String prefix, long revision) throws IOException {
    GatewayClient own = new GatewayClient(address);
    own.post(
        "watch",
        "'create_request':{" + prefix(prefix) + ",'start_revision':" + (revision + 1) + "}");
    own.chunks(true);
    return new Watcher() {
      @Override
      public int next() throws IOException {
        return own.chunks(true).requiredAt("/result/events").size();
      }

      @Override
      public void close() throws IOException {
        own.close();
      }
    };
  }

  @Override
  public void compact(long revision) throws IOException {
    call("kv/compaction", "'revision':" + revision);
  }

  @Override
  public Release lock(String name, long lease) throws IOException {
    JsonNode held = call("lock/lock", "'name':" + base64(name) + ",'lease':'" + lease + "'");
    return () -> call("lock/unlock", "'key':" + held.get("key"));
  }

  @Override
  public Release campaign(String name, long lease) throws IOException {
    JsonNode won = call("election/campaign", "'name':" + base64(name) + ",'lease':'" + lease + "'");
    return () -> call("election/resign", "'leader':" + won.get("leader"));
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
