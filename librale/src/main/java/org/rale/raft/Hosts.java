package org.rale.raft;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Compares addresses and host names without resolving them. */
public final class Hosts {
  private static final int GROUPS = 8;
  private static final String BYTE = "(25[0-5]|2[0-4][0-9]|1?[0-9]{1,2})";

  private Hosts() {}

  /**
   * Whether two texts spell the same host. Case makes no difference, nor does the form of an IPv6
   * address (RFC 4291, 2.2). An IPv4 address is the same as its IPv4-mapped form.
   */
  public static boolean same(String one, String other) {
    String[] first = one.split("%", 2);
    String[] second = other.split("%", 2);
    // The name of an interface is case-sensitive.
    if (!one.substring(first[0].length()).equals(other.substring(second[0].length()))) {
      return false;
    }
    Optional<List<Integer>> address = parse(first[0]);
    return address.isPresent()
        ? address.equals(parse(second[0]))
        : first[0].equalsIgnoreCase(second[0]);
  }

  /** Returns the eight groups of an address; empty for any other text. */
  private static Optional<List<Integer>> parse(String host) {
    String[] halves = (host.contains(":") ? host : "::ffff:" + host).split("::", -1);
    List<Integer> head = new ArrayList<>();
    List<Integer> tail = new ArrayList<>();
    boolean valid =
        host.matches(".*[:.].*")
            && addGroups(halves[0], head)
            && (halves.length == 1
                ? head.size() == GROUPS
                : halves.length == 2
                    && addGroups(halves[1], tail)
                    && head.size() + tail.size() < GROUPS);
    if (!valid) {
      return Optional.empty();
    }
    head.addAll(Collections.nCopies(GROUPS - head.size() - tail.size(), 0));
    head.addAll(tail);
    return Optional.of(head);
  }

  /** Returns false if the text is not a list of groups. A dotted quad makes two. */
  private static boolean addGroups(String text, List<Integer> groups) {
    for (String part : text.isEmpty() ? new String[0] : text.split(":", -1)) {
      if (part.matches("[0-9A-Fa-f]{1,4}")) {
        groups.add(Integer.parseInt(part, 16));
      } else if (part.matches(BYTE + "(\\." + BYTE + "){3}")) {
        String[] bytes = part.split("\\.");
        groups.add(Integer.parseInt(bytes[0]) * 256 + Integer.parseInt(bytes[1]));
        groups.add(Integer.parseInt(bytes[2]) * 256 + Integer.parseInt(bytes[3]));
      } else {
        return false;
      }
    }
    return true;
  }
}
