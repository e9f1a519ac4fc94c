package org.rale.ralectrl.commands;

import org.rale.request.Response;

/**
 * Formats the leader as one line. The number of words is the same for every leader, so that the
 * shell's {@code read} can split them.
 */
final class LeaderLine {
  private LeaderLine() {}

  static String of(Response.Leader leader) {
    if (leader.leaderId() < 0) {
      return "no leader term " + leader.term();
    }
    Response.Address address = leader.address();
    String where =
        address == null
            ? "- - -"
            : address.name() + " " + address.host() + " " + address.dstorePort();
    return "leader " + leader.leaderId() + " " + where + " term " + leader.term();
  }
}
