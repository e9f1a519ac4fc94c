package org.rale.raled.page;

import static org.rale.raled.page.Finding.Level.BROKEN;
import static org.rale.raled.page.Finding.Level.HINT;
import static org.rale.raled.page.Finding.Level.WARNING;

import java.util.ArrayList;
import java.util.List;
import org.rale.raled.page.PostgresCluster.Server;

/** Says what is wrong with a PostgreSQL cluster, and what to do about it. */
final class PostgresDiagnosis {
  /** A segment of WAL. A standby that streams is that far behind only if it can't keep up. */
  private static final long MUCH_LAG_BYTES = 16 << 20;

  private static final int MUCH_LAG_S = 10;

  private PostgresDiagnosis() {}

  static List<Finding> of(PostgresCluster cluster) {
    List<Finding> findings = new ArrayList<>();
    String name = "PostgreSQL " + cluster.name();
    if (cluster.primary().isEmpty()) {
      findings.add(noPrimary(cluster, name));
    }
    for (Server server : cluster.servers()) {
      if (server.primary() && !server.well()) {
        findings.add(
            new Finding(
                WARNING,
                name + ": " + server.name() + " answers slowly",
                "Its agent gives it up if that goes on."));
      } else if (!server.well() && !server.name().equals(cluster.chosen())) {
        findings.add(
            new Finding(
                WARNING,
                name + ": " + server.name() + " does not follow the primary",
                notes(server) + "Its log says more.",
                cluster.agent().log));
      } else if (server.lagBytes() > MUCH_LAG_BYTES || server.lagSeconds() >= MUCH_LAG_S) {
        findings.add(
            new Finding(
                WARNING,
                name + ": " + server.name() + " is far behind",
                notes(server) + "It could not take over without a loss."));
      } else if (!server.notes().isEmpty()) {
        findings.add(
            new Finding(WARNING, name + ": " + server.name() + " needs care", notes(server)));
      }
    }
    if (cluster.servers().size() == 1 && cluster.primary().isPresent()) {
      findings.add(
          new Finding(
              WARNING,
              name + " has no standby",
              "If %s fails, no other server can take over. Start %s on another server."
                  .formatted(cluster.chosen(), cluster.agent().title)));
    }
    if (cluster.paused()) {
      findings.add(
          new Finding(
              HINT,
              name + " is paused for maintenance",
              "If the primary fails, no other server takes over. To end the pause, run this.",
              cluster.agent().resume));
    }
    return findings;
  }

  private static Finding noPrimary(PostgresCluster cluster, String name) {
    String command = cluster.agent().status;
    if (cluster.servers().isEmpty()) {
      return new Finding(
          BROKEN,
          name + " has no primary, and no server is there",
          "Start " + cluster.agent().title + " on its servers.");
    }
    return new Finding(
        BROKEN,
        name + " has no primary",
        cluster.chosen().isEmpty()
            ? "Nobody has taken over yet. If that lasts, this says why."
            : cluster.chosen() + " is to be primary, and is not yet. If that lasts, this says why.",
        command);
  }

  private static String notes(Server server) {
    StringBuilder notes = new StringBuilder();
    for (String note : server.notes()) {
      notes.append(Finding.sentence(note)).append(' ');
    }
    return notes.toString();
  }
}
