package org.rale.raled.config;

import io.netty.util.NetUtil;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.rale.raled.io.LinkLocal;
import org.rale.settings.BadValueException;
import org.rale.settings.Kind;
import org.rale.settings.Kinds;
import org.rale.settings.ValueSyntax;

/**
 * Parses addresses: IPv4, IPv6 with or without brackets, or a host name. Host names are not
 * resolved here.
 */
final class HostKinds {
  private static final int MAX_HOST_CHARS = 253;

  /**
   * An RFC 1123 host name, optionally with a trailing dot. Underscores are also allowed, since
   * container tools use them in names.
   */
  private static final Pattern HOST_NAME =
      Pattern.compile(
          "[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?"
              + "(\\.[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?)*\\.?");

  /** No host name ends in a number, so such a text is a mistyped IPv4 address. */
  private static final Pattern ENDS_IN_NUMBER = Pattern.compile("(.*\\.)?[0-9]+\\.?");

  private static final Pattern WILDCARD = Pattern.compile("0\\.0\\.0\\.0|[0:]+");
  private static final String EXPECTED = "an IPv4 address, an IPv6 address or a host name";

  /** An address that other nodes connect to, so a wildcard is not allowed. */
  static final Kind<String> PEER =
      new Kind<>(
          EXPECTED,
          EXPECTED,
          text -> {
            String host = parse(text);
            if (isWildcard(host)) {
              throw new BadValueException(
                  "Peers cannot connect to "
                      + host
                      + ": expected the address at which they reach this node. To listen on all"
                      + " addresses, set bind_ip.");
            }
            return host;
          });

  /** An address to listen on. A wildcard is allowed. */
  static final Kind<String> LISTEN = new Kind<>(EXPECTED, EXPECTED, HostKinds::parse);

  /** A list of host names. */
  static final Kind<List<String>> NAMES =
      new Kind<>(
          "a comma-separated list of host names without ports",
          "comma-separated host names",
          HostKinds::parseNames);

  private HostKinds() {}

  private static List<String> parseNames(String text) throws BadValueException {
    List<String> names = new ArrayList<>();
    for (String name : ValueSyntax.list(text)) {
      names.add(parseForm(name));
    }
    return List.copyOf(names);
  }

  static boolean isWildcard(String host) {
    return WILDCARD.matcher(host).matches();
  }

  static boolean isLoopback(String host) {
    return host.startsWith("127.") || host.equals("::1") || host.equalsIgnoreCase("localhost");
  }

  /** Returns the address without brackets. */
  static String parse(String text) throws BadValueException {
    String host = parseForm(text);
    Optional<String> problem = LinkLocal.problem(host);
    if (problem.isPresent()) {
      throw new BadValueException(problem.get());
    }
    return host;
  }

  private static String parseForm(String text) throws BadValueException {
    if (text.startsWith("[") && text.endsWith("]")) {
      String inner = text.substring(1, text.length() - 1);
      Kinds.require(NetUtil.isValidIpV6Address(inner));
      return inner;
    }
    if (NetUtil.isValidIpV6Address(text) || NetUtil.isValidIpV4Address(text)) {
      return text;
    }
    Kinds.require(
        text.length() <= MAX_HOST_CHARS
            && !ENDS_IN_NUMBER.matcher(text).matches()
            && HOST_NAME.matcher(text).matches());
    return text;
  }
}
