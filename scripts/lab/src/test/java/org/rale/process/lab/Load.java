package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.process.Until;

/**
 * The judges' clients. Each server is asked every 20 ms whether it is writable, and gets an insert
 * every 50 ms while it is. They use its local socket, so they also see a primary that is cut off.
 * Their application_name is lab-judge.
 */
public final class Load {
  private static final Duration POLL = Duration.ofMillis(20);
  private static final Duration WRITE = Duration.ofMillis(Long.getLong("rale.lab.writeMillis", 50));
  private static final int ENOUGH_POLLS = 25;
  private static final int ENOUGH_COMMITS = 10;

  private static final String STARTED = "extract(epoch from pg_postmaster_start_time())::text";

  final History history = new History();
  private final PgCluster cluster;
  private final AtomicLong ids;
  private final Map<Server, Sampler> pollers = new HashMap<>();
  private final Map<Server, Sampler> writers = new HashMap<>();
  private final List<Application> applications = new CopyOnWriteArrayList<>();
  private final List<Server> excused = new CopyOnWriteArrayList<>();

  private volatile boolean resting;

  Load(PgCluster cluster) {
    this.cluster = cluster;
    // Two sites write to one table.
    ids = new AtomicLong(cluster.isSecondSite() ? 1_000_000_000 : 0);
  }

  void attach(Server server) {
    AtomicBoolean writable = new AtomicBoolean();
    Supplier<Session> connector =
        () -> {
          writable.set(false);
          return Session.local(server, Server.PORT, "postgres", "lab-judge").timeout(Duration.ZERO);
        };
    pollers.put(
        server,
        new Sampler(
            cluster.site,
            "poller of " + server,
            POLL,
            connector,
            connection -> writable.set(poll(server, connection))));
    AtomicInteger turn = new AtomicInteger();
    writers.put(
        server,
        new Sampler(
            cluster.site,
            "writer of " + server,
            WRITE,
            connector,
            connection -> {
              // It sometimes asks for itself, so that it notices a lost session and outlasts the
              // poller's.
              if (!resting
                  && (writable.get()
                      || (turn.incrementAndGet() % 5 == 0 && poll(server, connection)))) {
                History.Commit commit = insert(server.name(), connection);
                history.sawWritable(commit.instance(), commit.sent(), commit.acknowledged());
                history.add(commit);
              }
            }));
  }

  private boolean poll(Server server, Connection connection) throws SQLException {
    long sent = System.nanoTime();
    boolean counts = !excused.contains(server);
    try (PreparedStatement query =
            connection.prepareStatement("select not pg_is_in_recovery(), " + STARTED);
        ResultSet row = query.executeQuery()) {
      row.next();
      if (row.getBoolean(1) && counts) {
        history.sawWritable(
            new History.Instance(server.name(), row.getString(2)), sent, System.nanoTime());
      }
      return row.getBoolean(1);
    }
  }

  private History.Commit insert(String via, Connection connection) throws SQLException {
    long id = ids.incrementAndGet();
    try (PreparedStatement insert =
        connection.prepareStatement("insert into public.load values (?) returning " + STARTED)) {
      insert.setLong(1, id);
      long sent = System.nanoTime();
      ResultSet row = insert.executeQuery();
      row.next();
      return new History.Commit(
          id, new History.Instance(via, row.getString(1)), sent, System.nanoTime());
    }
  }

  /** A client that inserts over the network. Its commits are judged too. */
  public final class Application {
    private final History own = new History();
    private final Sampler sampler;

    private Application(Machine from, String url) {
      sampler =
          new Sampler(
              cluster.site,
              "application",
              WRITE,
              () -> Session.remote(from, url),
              connection -> own.add(insert(url, connection)));
    }

    /** Waits for a commit that begins after this call. */
    public Application awaitCommit() {
      awaitCommitIn(own, Until.PATIENCE, commit -> true);
      return this;
    }

    public List<History.Commit> commits() {
      return own.commits();
    }

    public Duration longestGap(Baseline since) {
      return History.longestGap(own.commits(), since.time, System.nanoTime());
    }

    /** Returns the errors that have ended its sessions. */
    public List<String> errors() {
      return List.copyOf(sampler.errors);
    }

    public void stop() {
      sampler.stop();
    }
  }

  /** Starts an application on the clients' machine, for example with {@link PgCluster#jdbcUrl}. */
  public Application startApplication(String url) {
    return startApplication(cluster.client(), url);
  }

  Application startApplication(Machine from, String url) {
    Application application = new Application(from, url);
    applications.add(application);
    return application;
  }

  /** Returns the judges' own commits, the latest last. */
  public List<History.Commit> commits() {
    return history.commits();
  }

  /**
   * Requires that a restore has discarded the commits that earlier primaries made after its target,
   * and no longer expects them.
   *
   * @param before a reading of {@link System#nanoTime} just before the target, as {@code after} is
   *     one just after it
   */
  public void requireRestored(Server primary, long before, long after) {
    String started = primary.sql("select " + STARTED);
    List<History.Commit> later =
        commits().stream()
            .filter(commit ->
                commit.acknowledged() >= before
                    && !commit.instance().equals(new History.Instance(primary.name(), started)))
            .toList();
    assertThat(later.stream().filter(commit -> commit.sent() > after).map(History.Commit::id))
        .as("the rows after the target")
        .isNotEmpty()
        .isSubsetOf(missingOn(primary));
    history.forget(later);
    assertThat(missingOn(primary)).as("the missing rows from before the target").isEmpty();
  }

  /** Counts the answers that a primary gave as such after its successor's first. */
  public long staleAnswers() {
    return history.staleAnswers();
  }

  /** Waits for a matching commit that begins after this call. */
  static History.Commit awaitCommitIn(
      History history, Duration limit, Predicate<History.Commit> filter) {
    long now = System.nanoTime();
    Supplier<Optional<History.Commit>> found =
        () ->
            history.commits().stream()
                .filter(commit -> commit.sent() > now)
                .filter(filter)
                .findFirst();
    Until.holds("a commit is acknowledged", limit, () -> found.get().isPresent());
    return found.get().orElseThrow();
  }

  /** Until healed, the judges only read. */
  public Fault rest() {
    resting = true;
    return () -> resting = false;
  }

  /** Until healed, only its commits show that the server is writable. For the limits of fencing. */
  public Fault excuseAnswers(Server server) {
    excused.add(server);
    return cluster.site.fault(
        "the answers of " + server + " are excused", () -> excused.remove(server));
  }

  /** Until healed, the server is not judged. For a test that breaks the rules, as by pg_promote. */
  public Fault detach(Server server) {
    pollers.get(server).stop();
    writers.get(server).stop();
    return cluster.site.fault(server + " is not judged", () -> attach(server));
  }

  /** Proves that the judges see every server and that commits are made. */
  void awaitEnoughSamples(Duration limit) {
    int commits = history.commits().size() + ENOUGH_COMMITS;
    awaitEnoughPolls(limit);
    Until.holds(
        "there are enough commits to judge", limit, () -> history.commits().size() >= commits);
  }

  void awaitEnoughPolls(Duration limit) {
    Map<Server, Long> polls = new HashMap<>();
    cluster
        .servers()
        .forEach(server -> polls.put(server, pollers.get(server).samples.get() + ENOUGH_POLLS));
    polls.forEach((server, enough) ->
        Until.holds(
            server + " has answered often enough to be judged",
            limit,
            () -> pollers.get(server).samples.get() >= enough));
  }

  private Stream<Sampler> samplers() {
    return Stream.of(
            pollers.values().stream(),
            writers.values().stream(),
            applications.stream().map(each -> each.sampler))
        .flatMap(Function.identity());
  }

  /** Returns the errors that have ended sessions of the judges and applications. */
  public List<String> errors() {
    return samplers().flatMap(sampler -> sampler.errors.stream()).toList();
  }

  /** Returns the acknowledged rows of the table load that the server lacks, even in mode off. */
  public List<Long> missingOn(Server server) {
    return missingOn(server, false);
  }

  List<Long> missingOn(Server server, boolean asynchronous) {
    Map<History, List<History.Commit>> acknowledged = new HashMap<>();
    acknowledged.put(history, history.commits());
    applications.forEach(each -> acknowledged.put(each.own, each.own.commits()));
    Set<Long> present =
        server
            .sql("select id from public.load")
            .lines()
            .map(Long::valueOf)
            .collect(Collectors.toSet());
    List<Long> missing = new ArrayList<>();
    acknowledged.forEach((source, commits) ->
        commits.stream()
            .filter(commit -> !present.contains(commit.id()))
            .filter(commit -> !(asynchronous && source.precedesFailover(commit, PgCluster.TTL)))
            .forEach(commit -> missing.add(commit.id())));
    return missing;
  }

  String summary() {
    return "%d commits, %d polls, %d primaries"
        .formatted(
            history.commits().size(),
            pollers.values().stream().mapToLong(poller -> poller.samples.get()).sum(),
            history.primaries());
  }

  void stop() {
    samplers().forEach(Sampler::stop);
  }
}
