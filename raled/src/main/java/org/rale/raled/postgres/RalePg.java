package org.rale.raled.postgres;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Incident;
import org.rale.agentkeys.IncidentLog;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.StoredValue;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.agentkeys.diagnosis.ServerSummary;
import org.rale.agentkeys.diagnosis.Successors;
import org.rale.raled.postgres.PostgresCluster.Agent;
import org.rale.raled.postgres.PostgresCluster.Server;

/**
 * Presents rale-pg's {@link ClusterState} and {@link Diagnosis} in the form shared with Patroni.
 */
final class RalePg {
  static final List<String> KEYS = Stream.of(Key.values()).map(Key::path).toList();

  /** The directories with a key for each running agent. */
  static final List<String> SERVERS =
      List.of(
          ClusterState.NODE,
          ClusterState.DETAIL + ClusterState.NODE,
          ClusterState.SETTINGS,
          ClusterState.DETAIL + ClusterState.SETTINGS);

  /** The directories that outlast the agents. Agents of release 0.2 write neither. */
  static final List<String> RECORDS =
      List.of(ClusterState.SERVER, ClusterState.HISTORY, ClusterState.INCIDENT);

  /** A server that was left out of the read would cause these false alarms. */
  private static final Set<ProblemCode> NEED_ALL_SERVERS =
      Set.of(ProblemCode.SERVER_MISSING, ProblemCode.NO_FAILOVER_CANDIDATE);

  private RalePg() {}

  /**
   * Returns the cluster, or null if these are not the keys of one.
   *
   * @param keys by their names without the path of the cluster
   * @param leftOut how many servers are not among them
   */
  static @Nullable PostgresCluster read(String name, Map<String, StoredValue> keys, int leftOut) {
    Map<String, StoredValue> entries = new HashMap<>(keys);
    entries.replaceAll((path, raw) -> StoredValue.read(path, raw.revision(), raw.value()));
    ClusterState state = new ClusterState(entries, null);
    if (!state.has(Key.SYSTEM)
        && state.members().stream()
            .allMatch(member -> member.state() == AgentReport.State.UNKNOWN)) {
      return null;
    }
    List<String> candidates = Successors.ready(state);
    Diagnosis diagnosis = Diagnosis.of(state);
    List<Problem> problems =
        diagnosis.problems().stream()
            .filter(problem -> leftOut == 0 || !NEED_ALL_SERVERS.contains(problem.code()))
            .toList();
    AgentReport leader = state.leader();
    long timeline =
        leader != null && leader.acceptsWrites() ? leader.timeline() : state.position().timeline();
    return new PostgresCluster(
        Agent.RALE_PG,
        name,
        state.holder(),
        state.has(Key.PAUSE),
        state.members().stream().map(member -> server(member, state, candidates)).toList(),
        leftOut,
        leftOut == 0 ? state.missing() : List.of(),
        timeline > 0 ? timeline : PostgresCluster.UNKNOWN,
        PrimaryChange.ordered(records(entries, ClusterState.HISTORY)).stream()
            .filter(change -> change.timeline() > 0)
            .toList(),
        Incident.ordered(records(entries, ClusterState.INCIDENT), IncidentLog.unfinished(state)),
        new Diagnosis(
            problems,
            List.of(),
            diagnosis.lastBackup(),
            diagnosis.unarchivedSeconds(),
            diagnosis.site()),
        state);
  }

  private static List<StoredValue> records(Map<String, StoredValue> entries, String directory) {
    return entries.entrySet().stream()
        .filter(each -> each.getKey().startsWith(directory))
        .map(Map.Entry::getValue)
        .toList();
  }

  private static Server server(AgentReport member, ClusterState state, List<String> candidates) {
    ServerSummary summary = ServerSummary.of(member, state);
    return new Server(
        member.name(),
        member.address() == null ? "" : member.address().display(),
        member.agent().inventory().versionText(),
        summary.primary(),
        summary.well(),
        summary.state(),
        state.quorum().contains(member.name()),
        candidates.contains(member.name()),
        member.delayed(),
        summary.lagBytes(),
        summary.lagSeconds(),
        member.pendingRestart().isEmpty() ? List.of() : List.of(member.pendingRestartNote()));
  }
}
