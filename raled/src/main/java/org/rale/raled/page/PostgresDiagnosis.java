package org.rale.raled.page;

import static org.rale.raled.page.Finding.Level.BROKEN;
import static org.rale.raled.page.Finding.Level.WARNING;

import java.util.ArrayList;
import java.util.List;
import org.rale.raled.postgres.PostgresCluster;
import org.rale.raled.postgres.PostgresCluster.Server;
import org.rale.raled.postgres.PostgresCluster.Trouble;

/** Says what is wrong with a PostgreSQL cluster, and what to do about it. */
final class PostgresDiagnosis {
  /**
   * A segment of WAL. It counts only if the lag in seconds is not known, because the servers report
   * their positions at different times.
   */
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
                BROKEN,
                name + ": " + server.name() + " is responding slowly",
                notes(server) + "If it does not recover, its agent will release the lock."));
      } else if (server.primary() && cluster.troubles().contains(Trouble.WRITES_WAIT)) {
        findings.add(new Finding(BROKEN, name + ": writes wait for a standby", notes(server)));
      } else if (!server.well() && !server.name().equals(cluster.chosen())) {
        findings.add(
            new Finding(
                WARNING,
                name + ": " + server.name() + " does not follow the primary",
                notes(server) + "See its log for details.",
                cluster.agent().log));
      } else if (cluster.hasPrimary() && lags(server)) {
        findings.add(
            new Finding(
                WARNING,
                name + ": " + server.name() + " is far behind",
                notes(server) + "A failover to it would take longer, and may lose writes."));
      } else if (!server.notes().isEmpty()) {
        findings.add(
            new Finding(WARNING, name + ": " + server.name() + " needs attention", notes(server)));
      }
    }
    for (String server : cluster.missing()) {
      findings.add(
          new Finding(
              WARNING,
              name + ": " + server + " is missing",
              "Start its agent or, if the server was removed, run rale-pg forget --node with its"
                  + " name."));
    }
    if (cluster.hasPrimary() && cluster.candidates() == 0 && cluster.leftOut() == 0) {
      findings.add(noCandidate(cluster, name));
    }
    if (cluster.paused()) {
      findings.add(
          new Finding(
              WARNING,
              name + " is paused for maintenance",
              "If the primary fails, no other server takes over. To resume, run this command.",
              cluster.agent().resume));
    }
    return findings;
  }

  /** The finding of a node that can't tell whether its copy of the keys is current. */
  static Finding outdated(String node) {
    return new Finding(
        WARNING,
        node + " may show an outdated state of PostgreSQL",
        "It is catching up, or can't reach the leader. See another node's page.");
  }

  private static boolean lags(Server server) {
    return server.lagSeconds() < 0
        ? server.lagBytes() > MUCH_LAG_BYTES
        : server.lagSeconds() >= MUCH_LAG_S;
  }

  private static Finding noCandidate(PostgresCluster cluster, String name) {
    if (cluster.servers().size() == 1) {
      return new Finding(
          WARNING,
          name + " has no standby",
          "If %s fails, no other server can take over. Start %s on another server."
              .formatted(cluster.chosen(), cluster.agent().title));
    }
    return new Finding(
        WARNING,
        name + " has no standby that could take over",
        "A standby must stream, be allowed to lead and, with synchronous replication, be"
            + " synchronous.",
        cluster.agent().status);
  }

  private static Finding noPrimary(PostgresCluster cluster, String name) {
    String command = cluster.agent().status;
    if (cluster.servers().isEmpty()) {
      return new Finding(
          BROKEN,
          name + " has no primary, and no server is running",
          "Start " + cluster.agent().title + " on its servers.");
    }
    return new Finding(
        BROKEN,
        name + " has no primary",
        cluster.chosen().isEmpty()
            ? "No server has taken over yet. If that persists, this command shows why."
            : cluster.chosen()
                + " has not finished its promotion. If that persists, this command shows why.",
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
