package org.rale.settings;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A range of IPv4 or IPv6 addresses, such as {@code 10.0.0.0/24}. No method asks a name server.
 *
 * @param address any address of the range
 * @param prefixBits how many leading bits its addresses have in common
 */
public record IpNetwork(InetAddress address, int prefixBits) {
  /** The value of {@code trusted_networks}. It may be empty. */
  public static final Kind<List<IpNetwork>> LIST =
      new Kind<>(
          "a comma-separated list of IP addresses and networks, such as 10.0.0.5, 10.1.0.0/16",
          "comma-separated addresses or networks",
          IpNetwork::parseList);

  /** Programs disagree on whether a leading zero means an octal number, so none is accepted. */
  private static final Pattern IPV4 =
      Pattern.compile("((25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])(\\.(?!$)|$)){4}");

  private static final Pattern IPV6 = Pattern.compile("[0-9A-Fa-f]*:[0-9A-Fa-f:.]+");
  private static final Pattern PREFIX = Pattern.compile("[0-9]{1,3}");
  private static final int IPV6_BITS = 128;

  /** Whether the host is in this range. An IPv6 range has no IPv4 address. */
  public boolean contains(InetAddress host) {
    byte[] own = address.getAddress();
    byte[] other = host.getAddress();
    return own.length == other.length
        && new BigInteger(1, own).xor(new BigInteger(1, other)).bitLength()
            <= own.length * Byte.SIZE - prefixBits;
  }

  /**
   * Parses a numeric address. An IPv6 address may have brackets, and a zone, which is ignored.
   * Returns empty for any other text, such as a host name.
   */
  public static Optional<InetAddress> parseAddress(String text) {
    String ipv6 = text.replaceFirst("^\\[(.*)]$", "$1").replaceFirst("%[\\w.-]+$", "");
    try {
      if (IPV4.matcher(text).matches()) {
        return Optional.of(InetAddress.getByName(text));
      }
      // Java takes a text in brackets for an address, and never looks it up.
      return IPV6.matcher(ipv6).matches()
          ? Optional.of(InetAddress.getByName("[" + ipv6 + "]"))
          : Optional.empty();
    } catch (UnknownHostException _) {
      return Optional.empty();
    }
  }

  /** Returns the network as the configuration has it. */
  @Override
  public String toString() {
    boolean single = prefixBits == address.getAddress().length * Byte.SIZE;
    return address.getHostAddress() + (single ? "" : "/" + prefixBits);
  }

  private static List<IpNetwork> parseList(String text) throws BadValueException {
    List<IpNetwork> networks = new ArrayList<>();
    for (String item : ValueSyntax.list(text)) {
      networks.add(parse(item));
    }
    return List.copyOf(networks);
  }

  private static IpNetwork parse(String text) throws BadValueException {
    String[] parts = text.split("/", 2);
    InetAddress address =
        parseAddress(parts[0])
            .orElseThrow(() ->
                new BadValueException(
                    "Expected an IP address or a network, such as 10.0.0.5 or 10.1.0.0/16,"
                        + " instead of \"%s\". Host names and ports are not allowed."
                            .formatted(text)));
    int bits = address.getAddress().length * Byte.SIZE;
    if (parts.length == 1) {
      return new IpNetwork(address, bits);
    }
    // Java turns ::ffff:10.0.0.0 into an IPv4 address, as it does with the addresses of clients.
    int written = parts[0].contains(":") ? IPV6_BITS : bits;
    int prefix = PREFIX.matcher(parts[1]).matches() ? Integer.parseInt(parts[1]) : -1;
    if (prefix < written - bits || prefix > written) {
      throw new BadValueException(
          "Expected a number from %s to %s after the slash in \"%s\"."
              .formatted(written - bits, written, text));
    }
    return new IpNetwork(address, prefix - (written - bits));
  }
}
