package org.rale.diagnosis;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds the limits on leases, watches and connections that clients have nearly used up. */
final class LimitFindings {
  /** The threshold of the alert RaleLimitNearlyReached. */
  private static final double WARNING_SHARE = 0.8;

  private LimitFindings() {}

  static List<Finding> of(Cluster cluster, ExaminedNode observer) {
    List<Finding> findings = new ArrayList<>();
    finding(
            observer,
            "leases",
            "",
            "Let keys share a lease, shorten their ttl, or revoke unused leases; ralectrl LEASE"
                + " list shows them.")
        .ifPresent(findings::add);
    for (ExaminedNode node : cluster.serving()) {
      String where = " of " + node.name();
      finding(node, "watches", where, "Watch fewer prefixes, or spread the clients over all nodes.")
          .ifPresent(findings::add);
      finding(
              node,
              "connections",
              where,
              "Close unused connections, or raise max_connections and the limit on open files.")
          .ifPresent(findings::add);
    }
    return findings;
  }

  /**
   * @param things the field of STATUS that counts them
   */
  private static Optional<Finding> finding(
      ExaminedNode node, String things, String where, String remedy) {
    long used = node.number(things);
    long limit = node.number(things + "_limit");
    if (limit <= 0 || used <= limit * WARNING_SHARE) {
      return Optional.empty();
    }
    boolean full = used >= limit;
    String state = "%s all %s%s".formatted(full ? "use" : "use nearly", things, where);
    return Optional.of(
        new Finding(
            full ? Finding.Level.FAULT : Finding.Level.WARNING,
            "Clients " + state,
            "clients %s (%d of %d)".formatted(state, Math.min(used, limit), limit),
            remedy));
  }
}
