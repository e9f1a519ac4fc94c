package org.rale.pg.cli;

import java.util.Map;
import java.util.Objects;
import org.rale.agentkeys.TypedOrder;
import org.rale.agentkeys.TypedReply.Rehearsal;
import org.rale.client.output.Failure;

/**
 * What the agents have found in the rehearsal of an upgrade.
 *
 * @param seconds how long pg_upgrade took; 0 if the versions are the same
 * @param overwritesArchive whether the new version could overwrite files in any server's WAL
 *     archive
 */
record UpgradeFindings(long from, long to, long seconds, boolean overwritesArchive) {
  static UpgradeFindings of(Map<String, Rehearsal> rehearsals, TypedOrder.CheckUpgrade order)
      throws Failure {
    Rehearsal found = Objects.requireNonNull(rehearsals.get(order.leader()));
    for (Rehearsal each : rehearsals.values()) {
      if (each.from() != found.from() || each.to() != found.to()) {
        throw Failure.failed(
            "the servers have different versions of PostgreSQL, now or in " + order.to(),
            "Install the same on all.");
      }
    }
    return new UpgradeFindings(
        found.from(),
        found.to(),
        found.seconds().orElse(0),
        rehearsals.values().stream().anyMatch(Rehearsal::overwritesArchive));
  }
}
