package org.rale.pg.server.poolers;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Uptime;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.server.poolers.PoolerConsole.Reply;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;

/**
 * Pauses and resumes the PgBouncers of the setting pgbouncers, all at once. One thread at a time
 * may use it, and its methods may take seconds.
 *
 * <p>Nothing tells how many processes share an address. A command is therefore repeated in new
 * connections, until so many in a row have found it done that another process is unlikely. That
 * also confirms its effect: PgBouncer refuses PAUSE while it is paused, and RESUME while it is not.
 */
public final class PgBouncers {
  /** PAUSE holds up all clients until the last transaction has ended, but no longer than this. */
  private static final long DRAIN_MS = 1000;

  private static final long ANSWER_MS = 2000L * PoolerConsole.CONNECT_SECONDS;
  private static final long RESUME_MS = 60_000;

  /**
   * Clients wait while a pause is confirmed, and a process that it misses costs them only an error.
   * With this many connections for each process, that happens less than once in 1,000 pauses.
   */
  private static final int PAUSE_CONFIRMATIONS_PER_PROCESS = 7;

  /** These miss one of 16 processes less than once in 10 million times. */
  private static final int RESUME_CONFIRMATIONS = 256;

  /** For a pooler that gives no sign of several processes, as behind a load balancer. */
  private static final int LONE_PAUSE_CONFIRMATIONS = 4;

  private static final int LONE_RESUME_CONFIRMATIONS = 24;

  /** Bounds the length of psql's command line. */
  private static final int MAX_CONNECTIONS_PER_RUN = 32;

  private static final String DATABASES = "SHOW DATABASES";
  private static final String BACKENDS =
      "select pid, %s as in_long_transaction from pg_stat_get_activity(null)";
  private static final String BUSY = "xact_start < clock_timestamp() - interval '500 ms'";

  /** A statement ends by itself, so only a transaction that its client has left open lasts. */
  private static final String LEFT_OPEN =
      "state ^@ 'idle in transaction' and state_change < clock_timestamp() - interval '15 s'";

  /**
   * What this agent has paused at an address.
   *
   * @param databases empty for the whole pooler
   */
  private record Pause(Set<String> databases, boolean severalProcesses) {}

  private interface Step {
    void run(Address pooler) throws OperationException;
  }

  private final Host host;
  private final Executor background;
  private final Supplier<ClusterState> cluster;

  /** The paused poolers, which are resumed even if a reload has removed them from the setting. */
  private final Map<Address, Pause> paused = new ConcurrentHashMap<>();

  /** Where single databases were paused with success, which a pause of the whole would prevent. */
  private final Set<Address> notWhollyPaused = ConcurrentHashMap.newKeySet();

  public PgBouncers(Host host, Executor background, Supplier<ClusterState> cluster) {
    this.host = host;
    this.background = background;
    this.cluster = cluster;
  }

  /** See {@link Action.PausePoolers}. */
  public AgentInput.PoolersAnswered pause(long notAfter) {
    notWhollyPaused.clear();
    Map<Address, Pause> plans = new HashMap<>();
    try {
      plan(BUSY)
          .forEach((survey, databases) ->
              plans.put(survey.pooler(), new Pause(databases, survey.sharesPort())));
    } catch (OperationException e) {
      return new AgentInput.PoolersAnswered(e.text(), /* mayBePaused= */ false);
    }
    if (Uptime.now() > notAfter) {
      return new AgentInput.PoolersAnswered(
          "the agent was too slow to pause PgBouncer", /* mayBePaused= */ false);
    }
    paused.putAll(plans);
    return new AgentInput.PoolersAnswered(
        forEach(
            plans.keySet(),
            "pause",
            pooler ->
                pause(pooler, Objects.requireNonNull(plans.get(pooler)), notAfter + DRAIN_MS)),
        /* mayBePaused= */ true);
  }

  /**
   * Returns what would keep a pause from succeeding however often it is tried. It pauses nothing.
   */
  public Optional<Problem> rehearse() {
    try {
      for (Map.Entry<PoolerSurvey, Set<String>> plan : plan(LEFT_OPEN).entrySet()) {
        rehearse(plan.getKey(), plan.getValue());
      }
      return Optional.empty();
    } catch (OperationException e) {
      return Optional.of(
          Problem.of(
                  ProblemCode.POOLER_FAILED,
                  e.text(),
                  "correct that, or remove the pooler from pgbouncers on all servers")
              .causing("a switchover would be refused"));
    }
  }

  private void rehearse(PoolerSurvey survey, Set<String> databases) throws OperationException {
    String user = host.settings().pgbouncerUser();
    // "*" may define such a database. RECONNECT finds it as PAUSE would, and it has no connections.
    List<String> lookups =
        databases.stream()
            .filter(name -> !survey.lists(name))
            .map(name -> "RECONNECT " + quoted(name))
            .toList();
    try {
      if (!survey.isAdmin(user)) {
        throw new OperationException(user + " is not among its admin_users");
      } else if (survey.hasSessionClient(databases)) {
        throw new OperationException("in session pooling, its clients keep their connections");
      } else if (!lookups.isEmpty()) {
        ask(survey.pooler(), lookups);
      }
    } catch (OperationException e) {
      throw new OperationException(describe("pause", survey.pooler(), e.text()));
    }
  }

  /**
   * Returns the running poolers, each with its {@link Pause#databases}.
   *
   * @param inTheWay the SQL condition for a session that would hold up the pause
   */
  private Map<PoolerSurvey, Set<String>> plan(String inTheWay) throws OperationException {
    Set<PoolerSurvey> surveys = ConcurrentHashMap.newKeySet();
    Map<Address, Port> ports = running(host.settings().pgbouncers());
    String problem = forEach(ports.keySet(), "reach", pooler -> surveys.add(survey(pooler)));
    if (!problem.isEmpty()) {
      throw new OperationException(
          problem,
          ports.containsValue(Port.SILENT)
              ? "check its machine and the network"
              : "pgbouncer_user must be among its admin_users, with a password in passfile");
    }
    Map<PoolerSurvey, Set<String>> plans = new HashMap<>();
    Set<String> backends = new HashSet<>();
    Set<String> busy = new HashSet<>();
    findBackends(inTheWay, backends, busy);
    for (PoolerSurvey survey : surveys) {
      Set<String> databases = toPause(survey, backends);
      List<String> obstacles = survey.backendsOf(databases, busy);
      if (!obstacles.isEmpty()) {
        String reason = "process " + obstacles.getFirst() + " is in a long transaction";
        throw new OperationException(describe("pause", survey.pooler(), reason));
      }
      plans.put(survey, databases);
    }
    return plans;
  }

  private void findBackends(String inTheWay, Set<String> all, Set<String> inLongTransaction) {
    try (SqlSession session = SqlSession.open(host, SqlSession.DATABASE)) {
      for (ResultRow row : session.query(BACKENDS.formatted(inTheWay))) {
        all.add(row.text("pid"));
        if (row.isTrue("in_long_transaction")) {
          inLongTransaction.add(row.text("pid"));
        }
      }
    } catch (SQLException e) {
      // The limit on PAUSE protects the other clients too, though less well.
    }
  }

  private Set<String> toPause(PoolerSurvey survey, Set<String> backends) {
    List<String> named = host.settings().pgbouncerDatabases();
    return named.isEmpty() ? survey.toPause(servers(), backends) : new TreeSet<>(named);
  }

  private void pause(Address pooler, Pause plan, long notAfter) throws OperationException {
    boolean whole = plan.databases().isEmpty();
    if (!whole && host.settings().pgbouncerDatabases().isEmpty()) {
      host.log()
          .info(
              "pausing only {} in PgBouncer at {}; if another of its databases leads to this"
                  + " cluster, name them all in pgbouncer_databases",
              String.join(", ", plan.databases()),
              pooler.display());
    }
    List<String> commands = new ArrayList<>(List.of(whole ? "PAUSE" : DATABASES));
    plan.databases().forEach(name -> commands.add("PAUSE " + quoted(name)));
    int found = 0;
    int confirmed = 0;
    int needed = LONE_PAUSE_CONFIRMATIONS;
    while (confirmed < needed) {
      for (List<Reply> replies :
          console(pooler)
              .visit(
                  Math.min(needed - confirmed + (found == 0 ? 1 : 0), MAX_CONNECTIONS_PER_RUN),
                  commands,
                  DRAIN_MS,
                  notAfter,
                  "a client has kept its connection, which in session pooling it always does, or"
                      + " the machine is overloaded")) {
        // A refusal of the first PAUSE is no sign that the transactions have ended.
        requireAccepted(whole && found > 0 ? List.of() : replies);
        boolean ran = whole ? replies.getFirst().accepted() : shows(replies.getFirst(), plan, "0");
        found += ran ? 1 : 0;
        confirmed = ran ? 0 : confirmed + 1;
        if (found > 1) {
          paused.put(pooler, new Pause(plan.databases(), true));
        }
      }
      if (plan.severalProcesses() || found > 1) {
        needed = PAUSE_CONFIRMATIONS_PER_PROCESS * (found + 1);
      }
    }
    if (!whole) {
      notWhollyPaused.add(pooler);
    }
  }

  /** See {@link Action.ResumePoolers}. */
  public AgentInput.PoolersAnswered resume() {
    ClusterState state = cluster.get();
    if (state.has(Key.POOLERS) && !state.poolersPausedBy().equals(host.settings().node())) {
      // Another agent has taken this one's pause over, and may have paused the whole pooler.
      notWhollyPaused.clear();
    }
    Set<Address> poolers = new HashSet<>(paused.keySet());
    poolers.addAll(host.settings().pgbouncers());
    String problem = forEach(running(poolers).keySet(), "resume", this::resume);
    // Another agent may pause the whole pooler before this one resumes again.
    notWhollyPaused.clear();
    if (problem.isEmpty()) {
      paused.clear();
    }
    return new AgentInput.PoolersAnswered(problem, /* mayBePaused= */ !problem.isEmpty());
  }

  /** Resumes whatever any agent may have paused in a pooler for this cluster. */
  private void resume(Address pooler) throws OperationException {
    PoolerSurvey survey = survey(pooler);
    Pause own = paused.getOrDefault(pooler, new Pause(Set.of(), false));
    List<String> named = host.settings().pgbouncerDatabases();
    Set<String> databases = new TreeSet<>(named.isEmpty() ? survey.leadingTo(servers()) : named);
    databases.addAll(own.databases());
    Pause plan = new Pause(databases, own.severalProcesses() || survey.sharesPort());

    List<String> commands = new ArrayList<>();
    if (!notWhollyPaused.contains(pooler)) {
      commands.add("RESUME");
    }
    databases.forEach(name -> commands.add("RESUME " + quoted(name)));
    commands.add(DATABASES);
    long notAfter = Uptime.now() + RESUME_MS;
    int found = 0;
    int confirmed = 0;
    int needed = plan.severalProcesses() ? RESUME_CONFIRMATIONS : LONE_RESUME_CONFIRMATIONS;
    while (confirmed < needed) {
      int connections = Math.min(needed - confirmed + 1, MAX_CONNECTIONS_PER_RUN);
      for (List<Reply> replies :
          console(pooler).visit(connections, commands, ANSWER_MS, notAfter, "it timed out")) {
        List<Reply> resumes = replies.subList(0, replies.size() - 1);
        if (shows(replies.get(resumes.size()), plan, "1")) {
          throw new OperationException("a database stays paused: " + resumes.getFirst().error());
        }
        boolean ran = resumes.stream().anyMatch(Reply::accepted);
        found += ran ? 1 : 0;
        confirmed = ran ? 0 : confirmed + 1;
      }
      needed = found > 1 ? RESUME_CONFIRMATIONS : needed;
    }
  }

  /** Returns whether SHOW DATABASES has this value of "paused" for any database of the pause. */
  private static boolean shows(Reply databases, Pause pause, String value) {
    return databases.rows().stream()
        .anyMatch(row ->
            pause.databases().contains(row.getOrDefault("name", ""))
                && value.equals(row.get("paused")));
  }

  private PoolerSurvey survey(Address pooler) throws OperationException {
    List<Reply> replies =
        ask(pooler, List.of("SHOW CONFIG", DATABASES, "SHOW SERVERS", "SHOW POOLS"));
    Map<String, String> settings = new HashMap<>();
    replies
        .getFirst()
        .rows()
        .forEach(row -> settings.put(row.getOrDefault("key", ""), row.getOrDefault("value", "")));
    return new PoolerSurvey(
        pooler, settings, replies.get(1).rows(), replies.get(2).rows(), replies.get(3).rows());
  }

  private List<Reply> ask(Address pooler, List<String> commands) throws OperationException {
    List<Reply> replies =
        console(pooler)
            .visit(1, commands, ANSWER_MS, Uptime.now() + ANSWER_MS, "it timed out")
            .getFirst();
    requireAccepted(replies);
    return replies;
  }

  private static void requireAccepted(List<Reply> replies) throws OperationException {
    for (Reply reply : replies) {
      if (!reply.accepted()) {
        throw new OperationException(reply.error());
      }
    }
  }

  private List<Address> servers() {
    List<Address> servers = new ArrayList<>(List.of(host.settings().address()));
    for (KnownServer server : cluster.get().servers()) {
      if (server.address() != null) {
        servers.add(server.address());
      }
    }
    return servers;
  }

  /** A PgBouncer that is not running has no clients, and is not paused when it starts. */
  private static Map<Address, Port> running(Collection<Address> poolers) {
    Map<Address, Port> ports = new LinkedHashMap<>();
    poolers.forEach(pooler -> ports.put(pooler, probe(pooler)));
    ports.values().removeIf(Port.CLOSED::equals);
    return ports;
  }

  private enum Port {
    OPEN,
    CLOSED,
    SILENT
  }

  private static Port probe(Address pooler) {
    try (Socket socket = new Socket()) {
      socket.connect(
          new InetSocketAddress(pooler.host(), pooler.port()),
          PoolerConsole.CONNECT_SECONDS * 1000);
      return Port.OPEN;
    } catch (IOException e) {
      return e instanceof ConnectException ? Port.CLOSED : Port.SILENT;
    }
  }

  /** Takes a step at all poolers at once, and returns the first problem; empty if there is none. */
  private String forEach(Collection<Address> poolers, String verb, Step step) {
    List<CompletableFuture<String>> results = new ArrayList<>();
    for (Address pooler : poolers) {
      results.add(
          CompletableFuture.supplyAsync(
              () -> {
                try {
                  step.run(pooler);
                  return "";
                } catch (OperationException e) {
                  return describe(verb, pooler, e.text());
                }
              },
              background));
    }
    List<String> problems = results.stream().map(CompletableFuture::join).toList();
    return problems.stream().filter(problem -> !problem.isEmpty()).findFirst().orElse("");
  }

  private PoolerConsole console(Address pooler) {
    return new PoolerConsole(host, pooler, background);
  }

  private static String quoted(String database) {
    return '"' + database.replace("\"", "\"\"") + '"';
  }

  private static String describe(String verb, Address pooler, String reason) {
    return "could not %s PgBouncer at %s (%s)".formatted(verb, pooler.display(), reason);
  }
}
