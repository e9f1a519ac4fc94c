package org.rale.raled.page;

import static org.rale.diagnosis.Finding.Level.BROKEN;
import static org.rale.diagnosis.Finding.Level.WARNING;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Cause;
import org.rale.agentkeys.Phrases;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.Severity;
import org.rale.agentkeys.StoreNodes;
import org.rale.agentkeys.diagnosis.Causes;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.diagnosis.Finding;
import org.rale.raled.postgres.PostgresCluster;
import org.rale.raled.postgres.PostgresCluster.Server;
import org.rale.raled.postgres.PostgresKeys.Extent;

/** Presents the diagnosis of a PostgreSQL cluster as findings of the page. */
final class PostgresDiagnosis {
  private static final String PATRONICTL = "patronictl -c /etc/patroni/config.yml ";

  private PostgresDiagnosis() {}

  static List<Finding> of(PostgresCluster cluster, StoreNodes store) {
    List<Finding> findings = new ArrayList<>();
    String name = "PostgreSQL " + cluster.name();
    if (cluster.agent() == PostgresCluster.Agent.PATRONI) {
      cluster
          .diagnosis()
          .problems()
          .forEach(each -> findings.add(underPatroni(cluster, name, each)));
    }
    causes(cluster, store).forEach(each -> findings.add(finding(cluster, name, each)));
    findings.addAll(notes(cluster, name));
    return findings;
  }

  /** Servers with the same note share a finding. */
  private static List<Finding> notes(PostgresCluster cluster, String name) {
    Map<String, List<String>> notes = new LinkedHashMap<>();
    Map<List<String>, List<String>> restarts = new LinkedHashMap<>();
    for (Server server : cluster.servers()) {
      AgentReport member = cluster.state().member(server.name());
      for (String note : server.notes()) {
        if (member != null && note.equals(member.pendingRestartNote())) {
          restarts
              .computeIfAbsent(member.pendingRestart(), _ -> new ArrayList<>())
              .add(server.name());
        } else {
          notes.computeIfAbsent(note, _ -> new ArrayList<>()).add(server.name());
        }
      }
    }
    List<Finding> findings = new ArrayList<>();
    restarts.forEach((settings, servers) ->
        findings.add(
            new Finding(
                Finding.Level.HINT,
                need(name, servers, "attention"),
                "A restart is pending for " + String.join(", ", settings) + ".",
                List.of(),
                List.of(new Cause.Step("", Causes.restartCommands(cluster.state(), servers))))));
    notes.forEach((note, servers) ->
        findings.add(
            new Finding(
                Finding.Level.HINT,
                need(name, servers, "attention"),
                Phrases.sentence(note, cluster.names()))));
    return findings;
  }

  private static String need(String name, List<String> servers, String what) {
    return name
        + (servers.isEmpty() ? "" : ": " + String.join(", ", servers))
        + (servers.size() > 1 ? " need " : " needs ")
        + what;
  }

  /**
   * Returns the causes for a cluster of rale-pg, except those that {@link StoreFindings} reports.
   */
  static List<Cause> causes(PostgresCluster cluster, StoreNodes store) {
    return cluster.agent() == PostgresCluster.Agent.PATRONI
        ? List.of()
        : Causes.of(cluster.state(), cluster.diagnosis().problems(), store).stream()
            .filter(cause -> cause.kind() != Cause.Kind.STORE_NODE)
            .toList();
  }

  /** The headline names the cause, unless applications cannot write: that comes first. */
  private static Finding finding(PostgresCluster cluster, String name, Cause cause) {
    Problem worst = new Diagnosis(cause.problems()).problems().getFirst();
    List<String> servers =
        cause.problems().stream()
            .filter(each -> each.code() == worst.code() && !each.subject().isEmpty())
            .map(Problem::subject)
            .distinct()
            .toList();
    String headline =
        cause.kind() == Cause.Kind.MACHINE && !cause.isCritical()
            ? name + ": " + worst.subject() + " is offline"
            : headline(cluster, name, worst, servers);
    String subject = String.join(", ", servers);
    boolean repeatsSubject =
        headline.startsWith(name + ": " + subject + " ")
            && cause.message().startsWith(subject + ": ");
    return new Finding(
        cause.isCritical() ? BROKEN : WARNING,
        headline,
        repeatsSubject
            ? Phrases.sentence(
                cause.message().substring((subject + ": ").length()), cluster.names())
            : cause.sentence(),
        cause.consequences(),
        cause.remedy());
  }

  /**
   * @param servers all that have this problem
   */
  private static String headline(
      PostgresCluster cluster, String name, Problem problem, List<String> servers) {
    String server = problem.subject().isEmpty() ? name : name + ": " + problem.subject();
    return switch (problem.code()) {
      case NO_PRIMARY, PRIMARY_NOT_WRITABLE ->
          cluster.primary().isPresent()
              ? server + " is responding slowly"
              : name
                  + " has no primary"
                  + (cluster.servers().isEmpty() ? ", and no server is running" : "");
      case NO_FAILOVER_CANDIDATE ->
          name + " has no standby" + (cluster.servers().size() == 1 ? "" : " that could take over");
      case SITES_BOTH_FOLLOW -> name + " has no primary at either site";
      case SITES_BOTH_WRITE -> name + " accepts writes at both sites";
      case SITE_SUPERSEDED -> name + " was replaced by the other site";
      case SITE_NOT_FOLLOWING -> name + ": the other site is not up to date";
      case MAINTENANCE -> name + " is paused for maintenance";
      case WAITING_FOR_SYNC_STANDBY -> name + ": writes wait for a standby";
      case STANDBY_NOT_RUNNING, STANDBY_NOT_STREAMING, PRIMARY_DEPOSED ->
          server + " does not follow the primary";
      case STANDBY_LAGGING -> server + " is far behind";
      case SERVER_MISSING -> server + " is missing";
      case ARCHIVE_UNUSABLE -> name + ": the WAL archive is unusable";
      case PROGRAMS_REPLACED -> need(name, servers, "a restart");
      default -> need(name, servers, "attention");
    };
  }

  private static Finding underPatroni(PostgresCluster cluster, String name, Problem problem) {
    Finding.Level level = problem.severity() == Severity.CRITICAL ? BROKEN : WARNING;
    String what =
        headline(
            cluster,
            name,
            problem,
            problem.subject().isEmpty() ? List.of() : List.of(problem.subject()));
    return switch (problem.code()) {
      case NO_PRIMARY ->
          cluster.servers().isEmpty()
              ? new Finding(level, what, "Start Patroni on its servers.")
              : withCommand(
                  level,
                  what,
                  "If no server takes over, this command shows why.",
                  PATRONICTL + "list");
      case NO_FAILOVER_CANDIDATE ->
          cluster.servers().size() == 1
              ? new Finding(level, what, "Start Patroni on another server.")
              : withCommand(
                  level,
                  what,
                  "A standby must stream, be allowed to lead and, with synchronous replication, be"
                      + " synchronous.",
                  PATRONICTL + "list");
      case MAINTENANCE ->
          withCommand(
              level,
              what,
              "If the primary fails, no other server takes over. To resume, run this command.",
              PATRONICTL + "resume");
      case STANDBY_LAGGING ->
          new Finding(level, what, "A failover to it would take longer, and may lose writes.");
      default ->
          withCommand(
              level,
              what,
              Phrases.sentence(problem.about("").text()),
              "journalctl -u patroni -n 50");
    };
  }

  private static Finding withCommand(
      Finding.Level level, String headline, String message, String command) {
    return new Finding(level, headline, message, List.of(), List.of(Cause.Step.of("", command)));
  }

  /** The finding of a node that can't tell whether its copy of the keys is current. */
  static Finding outdated(String node) {
    return new Finding(
        WARNING,
        node + " may show an outdated state of PostgreSQL",
        "It is catching up, or can't reach the leader. See another node's page.");
  }

  /** The finding of a node that could not search all keys. */
  static Finding incomplete(Extent searched) {
    return new Finding(
        searched == Extent.PART ? WARNING : Finding.Level.HINT,
        "PostgreSQL clusters may be missing on this page",
        "The store has more keys than this page can search, or this node is too busy."
            + " \"rale-pg list\" and \"patronictl list\" show each cluster.");
  }
}
