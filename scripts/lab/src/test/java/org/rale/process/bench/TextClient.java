package org.rale.process.bench;

import java.io.IOException;

/** RALE's text protocol. It has no transactions, so the data is prepared in JSON. */
final class TextClient extends JsonClient.Remote {
  TextClient(String address) throws IOException {
    super(address);
  }

  private String call(String line) throws IOException {
    String reply = ask(line);
    if (!reply.startsWith("OK: ")) {
      throw new IOException(reply);
    }
    return reply.substring("OK: ".length());
  }

  @Override
  public void put(String key, String value) throws IOException {
    call("PUT " + key + " " + value);
  }

  @Override
  public int get(String key) throws IOException {
    return call("GET " + key).length();
  }

  @Override
  public long range(String prefix, View view) throws IOException {
    if (view != View.KEYS) {
      throw new UnsupportedOperationException();
    }
    return parse(ask("KEYS " + prefix)).get("keys").size();
  }

  @Override
  public long grant() throws IOException {
    return Long.parseLong(call("LEASE GRANT " + LEASE_SECONDS));
  }

  @Override
  public void keepAlive(long lease) throws IOException {
    call("LEASE KEEPALIVE " + lease);
  }

  @Override
  public void revoke(long lease) throws IOException {
    call("LEASE REVOKE " + lease);
  }

  @Override
  public int leases() throws IOException {
    return parse(ask("LEASE LIST")).get("leases").size();
  }

  @Override
  public void compact(long revision) throws IOException {
    call("COMPACT " + revision);
  }

  @Override
  String watchRequest(String prefix, long revision) {
    return "WATCH " + prefix + " FROM " + revision;
  }
}
