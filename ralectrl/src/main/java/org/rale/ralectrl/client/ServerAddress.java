package org.rale.ralectrl.client;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rale.ralectrl.output.Failure;

/**
 * The address of a server. Its text form is used in messages and, for a TCP address, is also valid
 * for {@code --server}.
 */
public sealed interface ServerAddress {
  int DEFAULT_PORT = 7401;
  String DEFAULT_HOST = "127.0.0.1";

  /** The control socket of a node on this machine. */
  record Unix(Path path) implements ServerAddress {
    @Override
    public String toString() {
      return path.toString();
    }
  }

  /**
   * The DStore port of a node.
   *
   * @param host a name or an address, without brackets
   */
  record Tcp(String host, int port) implements ServerAddress {
    @Override
    public String toString() {
      return host.indexOf(':') >= 0 ? "[" + host + "]:" + port : host + ":" + port;
    }
  }

  /**
   * Parses {@code HOST:PORT[,HOST:PORT...]}. An IPv6 address must be in brackets. The port may be
   * omitted, and is {@link #DEFAULT_PORT} then.
   *
   * @param source where the text comes from, for messages, such as {@code --server}
   */
  static List<ServerAddress> parseList(String text, String source) throws Failure {
    List<ServerAddress> addresses = new ArrayList<>();
    for (String item : text.split(",", -1)) {
      addresses.add(parse(item.strip(), source));
    }
    return List.copyOf(addresses);
  }

  private static Tcp parse(String text, String source) throws Failure {
    String host;
    String rest;
    if (text.startsWith("[")) {
      int close = text.indexOf(']');
      if (close < 0) {
        throw malformed(text, source, "the bracket is not closed");
      }
      host = text.substring(1, close);
      rest = text.substring(close + 1);
    } else {
      int colon = text.indexOf(':');
      host = colon < 0 ? text : text.substring(0, colon);
      rest = colon < 0 ? "" : text.substring(colon);
      if (rest.indexOf('/') >= 0) {
        throw malformed(text, source, "a scheme or path is not allowed");
      }
      if (rest.lastIndexOf(':') > 0) {
        throw malformed(text, source, "an IPv6 address must be in brackets");
      }
    }
    if (host.isEmpty()) {
      throw malformed(text, source, "the host is missing");
    }
    if (rest.isEmpty()) {
      return new Tcp(host, DEFAULT_PORT);
    }
    if (rest.charAt(0) != ':') {
      throw malformed(text, source, "only a port can follow the bracket");
    }
    return new Tcp(host, port(text, rest.substring(1), source));
  }

  private static int port(String text, String digits, String source) throws Failure {
    if (digits.matches("[0-9]{1,5}")) {
      int port = Integer.parseInt(digits);
      if (port >= 1 && port <= 65535) {
        return port;
      }
    }
    throw malformed(text, source, "the port must be a number from 1 to 65535");
  }

  private static Failure malformed(String text, String source, String why) {
    return Failure.usage(
        "%s: \"%s\" is not a valid server address: %s".formatted(source, text, why),
        "Write HOST:PORT[,HOST:PORT...], for example 10.0.0.1:7401 or [::1]:7401.");
  }
}
