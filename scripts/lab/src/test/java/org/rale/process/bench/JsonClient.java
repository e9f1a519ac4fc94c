package org.rale.process.bench;

import java.io.IOException;
import java.util.StringJoiner;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** RALE's JSON protocol, whether over a socket or in the library. */
abstract class JsonClient implements StoreClient {
  static final ObjectMapper JSON = new ObjectMapper();

  /** Returns the reply to a line. */
  abstract String ask(String line) throws Exception;

  /** Returns the object, whose strings may be in single quotes, in JSON. */
  static String object(String members) {
    return "{" + members.replace('\'', '"') + "}";
  }

  static JsonNode parse(String reply) throws IOException {
    JsonNode tree = JSON.readTree(reply);
    if (tree.has("code") || tree.has("error")) {
      throw new IOException(reply);
    }
    return tree;
  }

  private JsonNode call(String command, String members) throws Exception {
    return parse(ask(object("'command':'" + command + "'" + members)));
  }

  @Override
  public void put(String key, String value) throws Exception {
    call("PUT", ",'key':'" + key + "','value':'" + value + "'");
  }

  @Override
  public int get(String key) throws Exception {
    return call("GET", ",'key':'" + key + "'").get("value").stringValue().length();
  }

  @Override
  public long range(String prefix, View view) throws Exception {
    String range = ",'start':'" + prefix + "','end':'" + StoreClient.end(prefix) + "'";
    return switch (view) {
      case VALUES -> call("RANGE", range + ",'whole':true").get("items").size();
      case KEYS -> call("RANGE", range + ",'keys_only':true").get("keys").size();
      case COUNT -> call("RANGE", range + ",'limit':1").get("count").asLong();
      case FIRST -> call("RANGE", range + ",'limit':" + PAGE).get("items").size();
      case LAST, NEWEST -> throw new UnsupportedOperationException();
    };
  }

  @Override
  public long delete(String prefix) throws Exception {
    return call("DELETE", ",'prefix':'" + prefix + "'").get("deleted").asLong();
  }

  @Override
  public long transaction(Iterable<String> keys, String value, long lease) throws Exception {
    String rest = "','value':'" + value + (lease == NO_LEASE ? "'}" : "','lease':" + lease + "}");
    StringJoiner steps = new StringJoiner(",", ",'then':[", "]");
    keys.forEach(key -> steps.add("{'command':'PUT','key':'" + key + rest));
    return call("TXN", ",'compare':[{'key':'absent','version':0}]" + steps)
        .get("revision")
        .asLong();
  }

  @Override
  public long grant() throws Exception {
    return call("LEASE GRANT", ",'ttl_ms':" + LEASE_SECONDS * 1000).get("lease").asLong();
  }

  @Override
  public void keepAlive(long lease) throws Exception {
    call("LEASE KEEPALIVE", ",'lease':" + lease);
  }

  @Override
  public void revoke(long lease) throws Exception {
    call("LEASE REVOKE", ",'lease':" + lease);
  }

  @Override
  public int leases() throws Exception {
    return call("LEASE LIST", "").get("leases").size();
  }

  @Override
  public void compact(long revision) throws Exception {
    call("COMPACT", ",'revision':" + revision);
  }

  /** The JSON protocol on a node's port. */
  static class Remote extends JsonClient {
    private final String address;
    private final LineSocket socket;

    Remote(String address) throws IOException {
      this.address = address;
      this.socket = new LineSocket(address);
    }

    @Override
    final String ask(String line) throws IOException {
      socket.write(line + "\n");
      return socket.readLine();
    }

    String watchRequest(String prefix, long revision) {
      return object("'command':'WATCH','prefix':'" + prefix + "','from':" + revision);
    }

    @Override
    public final Watcher watch(String prefix, long revision) throws IOException {
      LineSocket own = new LineSocket(address);
      own.write(watchRequest(prefix, revision) + "\n");
      return new Watcher() {
        @Override
        public int next() throws IOException {
          JsonNode reply = parse(own.readLine());
          own.write(watchRequest(prefix, reply.get("revision").asLong()) + "\n");
          return reply.get("events").size();
        }

        @Override
        public void close() throws IOException {
          own.close();
        }
      };
    }

    @Override
    public final void close() throws IOException {
      socket.close();
    }
  }
}
