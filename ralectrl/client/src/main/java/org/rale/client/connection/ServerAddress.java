package org.rale.client.connection;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rale.client.output.Failure;
import org.rale.settings.BadValueException;
import org.rale.settings.ValueSyntax;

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
   * Parses a list of {@code HOST:PORT}. An IPv6 address must be in brackets. The port may be
   * omitted, and is {@link #DEFAULT_PORT} then.
   *
   * @param source where the text comes from, for messages, such as {@code --server}
   */
  static List<ServerAddress> parseList(String text, String source) throws Failure {
    List<ServerAddress> addresses = new ArrayList<>();
    List<String> items = ValueSyntax.list(text);
    for (String item : items.isEmpty() ? List.of("") : items) {
      try {
        addresses.add(parse(withoutScheme(item)));
      } catch (BadValueException e) {
        throw Failure.usage(
            "%s: \"%s\" is not a valid server address: %s".formatted(source, item, e.reason()),
            "Write HOST:PORT[,HOST:PORT...], for example 10.0.0.1:7401 or [::1]:7401.");
      }
    }
    return List.copyOf(addresses);
  }

  /** The C project names its servers by URL. */
  private static String withoutScheme(String text) throws BadValueException {
    if (!text.contains("://")) {
      return text;
    }
    if (text.matches("(?i)https:.*")) {
      throw new BadValueException("use --tls-ca-file instead of https://");
    }
    return text.replaceFirst("(?i)^http://([^/]*)/?$", "$1");
  }

  /** Parses one item of {@link #parseList}. The reason of a refusal is a clause in lower case. */
  static Tcp parse(String text) throws BadValueException {
    String host;
    String rest;
    if (text.startsWith("[")) {
      int close = text.indexOf(']');
      if (close < 0) {
        throw new BadValueException("the bracket is not closed");
      }
      host = text.substring(1, close);
      rest = text.substring(close + 1);
    } else {
      int colon = text.indexOf(':');
      host = colon < 0 ? text : text.substring(0, colon);
      rest = colon < 0 ? "" : text.substring(colon);
      if (rest.indexOf('/') >= 0) {
        throw new BadValueException("a scheme or path is not allowed");
      }
      if (rest.lastIndexOf(':') > 0) {
        throw new BadValueException("an IPv6 address must be in brackets");
      }
    }
    if (host.isEmpty()) {
      throw new BadValueException("the host is missing");
    }
    if (rest.isEmpty()) {
      return new Tcp(host, DEFAULT_PORT);
    }
    if (rest.charAt(0) != ':') {
      throw new BadValueException("only a port can follow the bracket");
    }
    try {
      return new Tcp(host, (int) ValueSyntax.integer(rest.substring(1), 1, 65535));
    } catch (BadValueException _) {
      throw new BadValueException("the port must be a number from 1 to 65535");
    }
  }
}
