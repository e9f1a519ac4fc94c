package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.rale.postgres.Order;
import org.rale.postgres.TypedOrder;
import org.rale.ralectrl.output.Failure;

/**
 * What the agents have found in the rehearsal of an upgrade.
 *
 * @param seconds how long pg_upgrade took; 0 if the versions are the same
 * @param risk the greatest of any server
 */
record UpgradeFindings(long from, long to, long seconds, ArchiveRisk risk) {
  /** Whether the new version could overwrite files in the WAL archive, from the least risk on. */
  enum ArchiveRisk {
    NONE,
    UNKNOWN,
    COLLISION
  }

  static UpgradeFindings of(Map<String, Order.Reply> replies, TypedOrder.CheckUpgrade order)
      throws Failure {
    Facts found = Facts.of(replies, order.leader());
    long from = found.number("from");
    long to = found.number("to");
    List<ArchiveRisk> risks = new ArrayList<>();
    for (String server : replies.keySet()) {
      Facts each = Facts.of(replies, server);
      if (each.number("from") != from || each.number("to") != to) {
        throw Failure.failed(
            "the servers have different versions of PostgreSQL, now or in " + order.to(),
            "Install the same on all.");
      }
      risks.add(risk(each));
    }
    return new UpgradeFindings(
        from, to, from == to ? 0 : found.number("seconds"), Collections.max(risks));
  }

  private static ArchiveRisk risk(Facts found) {
    return switch (found.optional("overwrites").orElse("")) {
      case "true" -> ArchiveRisk.COLLISION;
      case "false" -> ArchiveRisk.NONE;
      default -> ArchiveRisk.UNKNOWN;
    };
  }
}
