package org.rale.pg.cluster;

import org.jspecify.annotations.Nullable;

/** Where the other servers reach a PostgreSQL server. */
public record Address(String host, int port) {

  /**
   * Parses {@code HOST:PORT}; returns null if it is malformed. The result is safe in a command
   * line, a connection string and a configuration file.
   */
  public static @Nullable Address parse(String text) {
    int colon = text.lastIndexOf(':');
    String host = text.substring(0, Math.max(0, colon));
    long port = Text.number(text.substring(colon + 1));
    return isHost(host) && port >= 1 && port <= 65535 ? new Address(host, (int) port) : null;
  }

  /** Returns whether the text can be an IPv4 address or a host name. */
  public static boolean isHost(String text) {
    return Text.consistsOf(text, ".-") && !text.startsWith("-");
  }

  @Override
  public String toString() {
    return host + ":" + port;
  }
}
