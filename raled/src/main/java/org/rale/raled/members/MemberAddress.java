package org.rale.raled.members;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.raft.Member;

/**
 * The address at which a node accepts clients.
 *
 * @param host without brackets
 */
public record MemberAddress(String host, int port) {
  private static final Pattern HOST_AND_PORT =
      Pattern.compile("(?:\\[([^\\]]+)]|([^:\\[\\]]+)):([0-9]{1,5})");
  static final int MAX_PORT = 65_535;

  public static MemberAddress of(Member member) {
    return new MemberAddress(member.host(), member.dstorePort());
  }

  /**
   * Parses {@code HOST:PORT[,HOST:PORT...]}, with IPv6 addresses in brackets.
   *
   * @throws IllegalArgumentException with a message for the operator
   */
  public static List<MemberAddress> parse(String text) {
    List<MemberAddress> servers = new ArrayList<>();
    for (String one : text.split(",", -1)) {
      Matcher parts = HOST_AND_PORT.matcher(one.strip());
      int port = parts.matches() ? Integer.parseInt(parts.group(3)) : 0;
      if (port < 1 || port > MAX_PORT) {
        throw new IllegalArgumentException(
            "\""
                + one.strip()
                + "\" is not a server address: expected HOST:PORT, IPv6 in brackets");
      }
      String ipv6 = parts.group(1);
      servers.add(new MemberAddress(ipv6 == null ? parts.group(2) : ipv6, port));
    }
    return servers;
  }

  @Override
  public String toString() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
