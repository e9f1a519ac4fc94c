package org.rale.agentkeys;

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

  /** Returns whether the text can be a host name, or an IP address without brackets. */
  public static boolean isHost(String text) {
    return text.contains(":")
        ? text.matches("[0-9A-Fa-f]{0,4}(:[0-9A-Fa-f.]*){2,7}")
        : Text.consistsOf(text, ".-") && !text.startsWith("-");
  }

  /** Returns the form for people, which has an IPv6 address in brackets. */
  public String display() {
    return host.contains(":") ? "[" + host + "]:" + port : toString();
  }

  /** Returns the form that is stored, in which the last colon precedes the port. */
  @Override
  public String toString() {
    return host + ":" + port;
  }
}
