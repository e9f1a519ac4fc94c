package org.rale.pg.server.configuration;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Text;

/**
 * The client addresses of an {@link AccessRule}.
 *
 * @param name a keyword or a host name; empty for a range
 * @param bits the length of a range's addresses
 */
record Network(String name, int bits, BigInteger address, BigInteger mask) {
  static final Network ALL = named("all");

  private static final String OCTET = "(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
  private static final Pattern IPV4 = Pattern.compile(OCTET + "(\\." + OCTET + "){3}");

  private static Network named(String name) {
    return new Network(name.toLowerCase(Locale.ROOT), 0, BigInteger.ZERO, BigInteger.ZERO);
  }

  static boolean needsMask(String field) {
    return field.matches("[\\d.]+|[^/]*:[^/]*");
  }

  /** Takes a rule's address and any mask; a rule for the socket has neither. */
  static Network parse(List<String> fields) {
    if (fields.isEmpty()) {
      return ALL;
    }
    String text = String.join("/", fields);
    String[] parts = text.split("/", 2);
    BigInteger address = number(parts[0]);
    if (address == null || parts.length < 2) {
      return named(text);
    }
    int bits = parts[0].contains(":") ? 128 : 32;
    long length = Text.number(parts[1]);
    BigInteger mask =
        length >= 0 && length <= bits
            ? BigInteger.ONE.shiftLeft(bits).subtract(BigInteger.ONE.shiftLeft(bits - (int) length))
            : number(parts[1]);
    return mask == null ? named(text) : new Network("", bits, address.and(mask), mask);
  }

  /** Returns null unless the text is an address in its usual form. It never looks up a name. */
  private static @Nullable BigInteger number(String text) {
    boolean ipv6 = text.contains(":");
    if (!ipv6 && !IPV4.matcher(text).matches()) {
      return null;
    }
    try {
      byte[] bytes = InetAddress.getByName(ipv6 ? "[" + text + "]" : text).getAddress();
      // Java shortens an IPv4-mapped address.
      return ipv6 && bytes.length == 4 ? null : new BigInteger(1, bytes);
    } catch (UnknownHostException e) {
      return null;
    }
  }

  Stream<Network> byFamily() {
    return equals(ALL)
        ? Stream.of(32, 128).map(each -> new Network("", each, address, mask))
        : Stream.of(this);
  }

  boolean mayOverlap(Network other) {
    return bits == 0
        || other.bits == 0
        || (bits == other.bits && address.and(other.mask).equals(other.address.and(mask)));
  }

  boolean contains(Network other) {
    return equals(ALL)
        || equals(other)
        || (bits != 0
            && bits == other.bits
            && mayOverlap(other)
            && mask.and(other.mask).equals(mask));
  }
}
