package org.rale.pg.cli;

import java.util.Map;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.TypedOrder;
import org.rale.client.output.Failure;

/**
 * What the agents have found in the rehearsal of an upgrade.
 *
 * @param seconds how long pg_upgrade took; 0 if the versions are the same
 * @param overwritesArchive whether the new version could overwrite files in any server's WAL
 *     archive
 */
record UpgradeFindings(long from, long to, long seconds, boolean overwritesArchive) {
  static UpgradeFindings of(Map<String, Order.Reply> replies, TypedOrder.CheckUpgrade order)
      throws Failure {
    Facts found = Facts.of(replies, order.leader());
    long from = found.number("from");
    long to = found.number("to");
    boolean overwrites = false;
    for (String server : replies.keySet()) {
      Facts each = Facts.of(replies, server);
      if (each.number("from") != from || each.number("to") != to) {
        throw Failure.failed(
            "the servers have different versions of PostgreSQL, now or in " + order.to(),
            "Install the same on all.");
      }
      overwrites |= from != to && !each.text("overwrites").equals("false");
    }
    return new UpgradeFindings(from, to, from == to ? 0 : found.number("seconds"), overwrites);
  }
}
