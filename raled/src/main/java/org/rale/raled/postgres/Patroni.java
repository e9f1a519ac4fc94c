package org.rale.raled.postgres;

import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.StoredValue;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.bytes.MalformedException;
import org.rale.raled.http.JsonInput;
import org.rale.raled.postgres.PostgresCluster.Agent;
import org.rale.raled.postgres.PostgresCluster.Server;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Reads Patroni's keys below {@code /NAMESPACE/SCOPE/}. */
final class Patroni {
  /** Patroni's default namespace. */
  static final String ROOT = "/service/";

  /** The keys that are needed, and the directory with one for each server. */
  static final List<String> KEYS =
      List.of("initialize", "leader", "config", "status", "sync", "history");

  static final String SERVERS = "members/";

  /** Patroni's objects have fewer members. */
  private static final int MAX_FIELDS = 100;

  /** From 3.0.4 on, a standby has a {@code replication_state} while it receives WAL. */
  private static final Pattern REPORTS_REPLICATION =
      Pattern.compile("3\\.0\\.[4-9].*|3\\.[1-9].*|([4-9]|[1-9][0-9]+)\\..*");

  private static final String STREAMING = "streaming";

  /** One WAL segment. Patroni reports no lag in seconds. */
  private static final long LAGGING_BYTES = 16 << 20;

  private Patroni() {}

  /**
   * Returns the cluster, or null if these are not the keys of one.
   *
   * @param entries by their names without the path of the cluster
   * @param leftOut how many servers are not among them
   */
  static @Nullable PostgresCluster read(
      String name, Map<String, StoredValue> entries, int leftOut) {
    Map<String, String> keys = new HashMap<>();
    entries.forEach((key, entry) -> keys.put(key, entry.value()));
    Map<String, Map<String, String>> members = new TreeMap<>();
    keys.forEach((key, value) -> {
      if (key.startsWith(SERVERS)) {
        members.put(key.substring(SERVERS.length()), fields(value));
      }
    });
    Map<String, String> config = fields(keys.get("config"));
    boolean founded = keys.getOrDefault("initialize", "").matches("[0-9]+") && !config.isEmpty();
    if (!founded && members.values().stream().noneMatch(member -> member.containsKey("state"))) {
      return null;
    }
    String chosen = keys.getOrDefault("leader", "");
    Map<String, String> leader = members.getOrDefault(chosen, Map.of());
    Map<String, String> sync = fields(keys.get("sync"));
    long end =
        Math.max(
            AgentNumbers.parse(fields(keys.get("status")).get("optime")),
            AgentNumbers.parse(leader.get("xlog_location")));
    long timeline = AgentNumbers.parse(leader.get("timeline"));
    List<Server> servers = new ArrayList<>();
    members.forEach((member, fields) ->
        servers.add(server(member, fields, member.equals(chosen), sync, end, timeline)));
    boolean paused = "true".equals(config.get("pause"));
    List<PrimaryChange> history = history(keys.get("history"));
    long recorded =
        history.stream().mapToLong(PrimaryChange::timeline).max().orElse(PostgresCluster.UNKNOWN);
    List<Problem> problems = problems(servers, chosen, leftOut);
    if ("standby_leader".equals(leader.get("role")) && receivesNothing(leader)) {
      problems.add(
          Problem.of(
                  ProblemCode.STANDBY_NOT_STREAMING,
                  "it leads a standby cluster, but receives no WAL")
              .about(chosen));
    }
    if (paused) {
      problems.add(Problem.of(ProblemCode.MAINTENANCE, "failover is paused"));
    }
    return new PostgresCluster(
        Agent.PATRONI,
        name,
        chosen,
        paused,
        servers,
        leftOut,
        List.of(),
        Math.max(timeline, recorded),
        history,
        List.of(),
        new Diagnosis(problems),
        ClusterState.EMPTY);
  }

  /** Describes the servers with the codes of rale-pg. */
  private static List<Problem> problems(List<Server> servers, String chosen, int leftOut) {
    List<Problem> problems = new ArrayList<>();
    boolean hasPrimary = servers.stream().anyMatch(Server::primary);
    if (!hasPrimary) {
      problems.add(Problem.of(ProblemCode.NO_PRIMARY, "no primary"));
    } else if (leftOut == 0 && servers.stream().noneMatch(Server::candidate)) {
      problems.add(Problem.of(ProblemCode.NO_FAILOVER_CANDIDATE, "no standby could take over"));
    }
    for (Server server : servers) {
      if (!server.well() && !server.name().equals(chosen)) {
        problems.add(
            Problem.of(ProblemCode.STANDBY_NOT_STREAMING, "does not stream", "see its log")
                .about(server.name()));
      } else if (hasPrimary && server.lagBytes() > LAGGING_BYTES) {
        problems.add(
            Problem.of(ProblemCode.STANDBY_LAGGING, "lags by " + Text.size(server.lagBytes()))
                .about(server.name()));
      }
    }
    return problems;
  }

  /**
   * @param sync the fields of the key {@code sync}, which names a leader only in synchronous mode
   * @param end the leader's position
   * @param timeline the leader's
   */
  private static Server server(
      String name,
      Map<String, String> fields,
      boolean chosen,
      Map<String, String> sync,
      long end,
      long timeline) {
    String state = fields.getOrDefault("state", "");
    String role = fields.getOrDefault("role", "");
    boolean runs = state.equals("running") || state.equals(STREAMING);
    // A standby cluster has a leader that takes no writes. The page shows it as the primary.
    boolean primary = chosen && runs && !role.equals("replica");
    boolean standby = !chosen && runs;
    String problem = standby ? replicationProblem(fields, timeline) : "";
    boolean streams = standby && problem.isEmpty();
    boolean synchronous =
        List.of(sync.getOrDefault("sync_standby", "").split(",", -1)).contains(name);
    // xlog_location also counts WAL that was only received. Older versions report nothing else.
    long position =
        AgentNumbers.parse(fields.getOrDefault("replay_lsn", fields.get("xlog_location")));
    List<String> notes = new ArrayList<>();

    if ("true".equals(fields.get("pending_restart"))) {
      notes.add("a restart is pending: patronictl -c /etc/patroni/config.yml restart SCOPE");
    }
    return new Server(
        name,
        address(fields.getOrDefault("conn_url", "")),
        "",
        primary,
        primary || streams,
        problem.isEmpty() ? state : problem,
        synchronous,
        streams && mayLead(fields) && (synchronous || sync.getOrDefault("leader", "").isEmpty()),
        /* delayed= */ false,
        standby && end >= 0 && position >= 0
            ? Math.max(0, end - position)
            : PostgresCluster.UNKNOWN,
        PostgresCluster.UNKNOWN,
        notes);
  }

  /** Returns why a running server does not follow the leader; empty if it does. */
  private static String replicationProblem(Map<String, String> fields, long leaderTimeline) {
    String replication = fields.getOrDefault("replication_state", "");
    if (!replication.isEmpty()) {
      return replication.equals(STREAMING) ? "" : replication;
    }
    String role = fields.getOrDefault("role", "");
    if (receivesNothing(fields) || role.equals("primary") || role.equals("master")) {
      return "does not stream";
    }
    long timeline = AgentNumbers.parse(fields.get("timeline"));
    return timeline > 0 && leaderTimeline > 0 && timeline != leaderTimeline
        ? "on timeline " + timeline
        : "";
  }

  private static boolean receivesNothing(Map<String, String> fields) {
    return fields.getOrDefault("replication_state", "").isEmpty()
        && REPORTS_REPLICATION.matcher(fields.getOrDefault("version", "")).matches();
  }

  /** The tag {@code nofailover} takes precedence over {@code failover_priority}. */
  private static boolean mayLead(Map<String, String> fields) {
    Map<String, String> tags = fields(fields.get("tags"));
    String never = tags.getOrDefault("nofailover", "");
    return never.isEmpty()
        ? !tags.getOrDefault("failover_priority", "").matches("0|-[0-9]+")
        : never.equals("false") || never.equals("0");
  }

  /**
   * Parses {@code [[TIMELINE, LSN, REASON, TIME, NEW_LEADER], ...]}, where each line is the end of
   * a timeline. The last two may be missing, and the reason is PostgreSQL's, which names no cause.
   */
  private static List<PrimaryChange> history(@Nullable String json) {
    List<JsonNode> values;
    try {
      values = json == null ? List.of() : JsonInput.values(json, 1);
    } catch (MalformedException _) {
      return List.of();
    }
    List<PrimaryChange> history = new ArrayList<>();
    String from = "";
    for (JsonNode line : values.isEmpty() ? values : values.getFirst()) {
      long ended = AgentNumbers.parse(line.path(0).asString(""));
      String to = line.path(4).asString("");
      if (ended > 0) {
        long epochMs = epochMs(line.path(3).asString(""));
        history.add(
            new PrimaryChange(
                epochMs,
                ended + 1,
                from,
                to,
                PostgresCluster.UNKNOWN,
                new ChangeCause(ChangeCause.Code.UNKNOWN, "")));
      }
      from = to;
    }
    return history;
  }

  private static long epochMs(String time) {
    try {
      return OffsetDateTime.parse(time).toInstant().toEpochMilli();
    } catch (DateTimeParseException | ArithmeticException _) {
      return PostgresCluster.UNKNOWN;
    }
  }

  /** Returns host and port of {@code postgres://host:port/database}. */
  private static String address(String url) {
    String rest = url.substring(url.indexOf("//") + (url.contains("//") ? 2 : 1));
    int slash = rest.indexOf('/');
    return slash < 0 ? rest : rest.substring(0, slash);
  }

  /**
   * Returns the members of a JSON object as text: JSON for objects, "" for arrays and null.
   * Anything but an object counts as an empty one: users may have written the key by hand, and it
   * is empty at times.
   */
  private static Map<String, String> fields(@Nullable String json) {
    Map<String, String> fields = new HashMap<>();
    Optional.ofNullable(json).flatMap(JsonInput::object).stream()
        .flatMap(ObjectNode::propertyStream)
        .limit(MAX_FIELDS)
        .forEach(field -> {
          JsonNode value = field.getValue();
          fields.put(field.getKey(), value.isObject() ? value.toString() : value.asString(""));
        });
    return fields;
  }
}
