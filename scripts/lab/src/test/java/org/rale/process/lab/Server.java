package org.rale.process.lab;

import static org.rale.process.lab.Unchecked.unchecked;

import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;

/** A machine that also runs rale-pg and PostgreSQL. */
public final class Server extends Machine {
  public static final String AGENT_CONF = HOME + "/rale-pg.conf";

  /** The mount point of {@link #disk}, with the data directory and the keys. */
  public static final String VOLUME = HOME + "/rale";

  public static final String DATA = VOLUME + "/data";
  public static final String STATE = "/run/rale-pg";
  public static final String REPLICATION_USER = "rale_main";
  public static final int PORT = 5432;
  public static final int DRILL_PORT = 15432;

  private static final Set<String> DISRUPTIVE =
      Set.of("switchover", "failover", "restart", "reinit", "release", "restore", "upgrade");

  private final Disk disk;
  private @Nullable Job agent;

  Server(PgCluster cluster, int number, Release release) {
    super(cluster, number, release);
    disk = new Disk(site, storage + "/rale", cluster.hasLoopDevices());
  }

  public Disk disk() {
    return disk;
  }

  @Override
  List<Disk> disks() {
    return List.of(storeDisk(), disk);
  }

  @Override
  public void boot() {
    super.boot();
    startAgent();
  }

  /** A primary that wakes up may answer until its guard has run; see reference/GUARANTEES.md. */
  @Override
  public Fault pause() {
    Fault pause = super.pause();
    return site.fault(
        this + " can't fence",
        () -> {
          Fault excuse = cluster.load().excuseAnswers(this);
          pause.heal();
          excuse.healAfter(Duration.ofMillis(500));
        });
  }

  /**
   * Starts the agent unless it runs. The job has its exit code, and {@link #agentLog} its output.
   */
  public Job startAgent() {
    if (agent != null && agent.isRunning() && !agent().isAlive()) {
      // The job ends a moment after its process.
      agent.await();
    }
    if (agent == null || !agent.isRunning()) {
      agent = daemon("agent", disk, cluster.agentCommand(this));
    }
    return agent;
  }

  /** Sends the agent a signal, and waits for its exit. USR1 and KILL leave PostgreSQL running. */
  public Fault endAgent(String signal) {
    end(agent(), signal, agent);
    return this::startAgent;
  }

  /** Replaces the agent as an upgrade does, and waits for its health check on port 8008. */
  public void restartAgent() {
    endAgent("USR1");
    awaitInCharge(startAgent());
    Until.holds("the agent of " + this + " is healthy", () -> httpStatus("/health") == 200);
  }

  /** Waits until that agent has taken over from its predecessor or the caretaker. */
  public void awaitInCharge(Job started) {
    Until.holds(
        "the new agent of " + this + " is in charge",
        () -> pidIn(STATE + "/lock") == started.pid());
  }

  /** Stops the agent and PostgreSQL, as systemctl does. */
  public Fault stopAgent() {
    return endAgent("TERM");
  }

  public Fault killAgentAndPostgres() {
    end(agent().and(postgres()), "KILL", agent);
    return this::startAgent;
  }

  /**
   * The same for a primary, just after it has written WAL that no standby receives. It will need a
   * rewind.
   */
  public Fault divergeAndKill() {
    return divergeAndKill("postgres", "select pg_logical_emit_message(true, 'lab', '')");
  }

  /** The same, with the WAL of a change that is quick enough to end before the server is fenced. */
  public Fault divergeAndKill(String database, String change) {
    try (Session session = connect(database)) {
      // Otherwise the agent could go on alone, and then no standby could take over.
      agent().and(processes("^postgres: .*walsender")).signal("STOP");
      session.sql("set synchronous_commit = local", change);
    }
    return killAgentAndPostgres();
  }

  /** Kills raled too. Unlike after a loss of power, connections are closed and /run stays. */
  public Fault killAll() {
    end(agent().and(raled()).and(postgres()), "KILL", agent);
    Objects.requireNonNull(raled).await();
    return this::boot;
  }

  public Processes agent() {
    Job job = agent;
    long pid = job == null ? pidIn(DATA + ".lock") : job.isRunning() ? job.pid() : 0;
    return named("the agent", pid);
  }

  public Processes guard() {
    return named("the guard", pidIn(STATE + "/guard"));
  }

  public Processes postmaster() {
    return named("the postmaster", pidIn(STATE + "/postmaster"));
  }

  /**
   * Returns all processes of PostgreSQL, including those of any copy that the test started here.
   */
  public Processes postgres() {
    return select("PostgreSQL", this::isPostgres);
  }

  public Processes walReceiver() {
    return processes("^postgres: .*walreceiver");
  }

  private Processes named(String title, long pid) {
    return select(title, other -> other == pid);
  }

  private long pidIn(String file) {
    String text = Unchecked.textOf(path(file)).strip();
    return text.isEmpty() ? 0 : Long.parseLong(text);
  }

  /** Runs a command of rale-pg. That starts a JVM, so poll {@link PgCluster#store} instead. */
  public Result ralePg(String... arguments) {
    return startRalePg(arguments).await();
  }

  public Job startRalePg(String... arguments) {
    if (DISRUPTIVE.contains(arguments[0])) {
      cluster.expectDisruption(arguments[0]);
    }
    boolean givesOrders = arguments[0].matches("backup|restore|upgrade");
    return start(
        ralePgCommand(
            givesOrders ? concat(List.of(arguments), "--raled-config", RALED_CONF) : arguments));
  }

  String[] ralePgCommand(String... arguments) {
    return concat(
        List.of(release().script("postgresql/rale-pg"), "--config", AGENT_CONF), arguments);
  }

  /** Runs setup with the laboratory's directories. */
  public Result setup(String... options) {
    return run(setupCommand(options));
  }

  /** The same with {@code --follow}, which reads the token from its standard input. */
  public Result setupToFollow(String token) {
    return run(
        concat(List.of("bash", "-c", "\"$@\" <<<\"$0\"", token), setupCommand("--follow", "-")));
  }

  private String[] setupCommand(String... options) {
    return ralePgCommand(
        concat(
            List.of(
                "setup",
                "--yes",
                "--raled-config",
                RALED_CONF,
                "--directory",
                VOLUME,
                "--bin-directory",
                cluster.spec().postgresql().toString()),
            options));
  }

  /** Appends lines to postgresql.conf, without a reload. */
  public void configure(String... lines) {
    append(DATA + "/postgresql.conf", lines);
  }

  /** Sets "name = value" in rale-pg.conf, without a reload. A name alone removes the setting. */
  public void configureAgent(String... settings) {
    List<String> lines = new ArrayList<>(read(AGENT_CONF).lines().toList());
    for (String setting : settings) {
      String name = setting.split("=", 2)[0].strip();
      lines.removeIf(line -> line.split("=", 2)[0].strip().equals(name));
      if (setting.contains("=")) {
        lines.add(setting);
      }
    }
    write(AGENT_CONF, String.join("\n", lines) + "\n");
  }

  /** Like {@link #configureAgent}, and sends SIGHUP without waiting for the reload. */
  public void reconfigureAgent(String... settings) {
    configureAgent(settings);
    agent().signal("HUP");
  }

  /** Waits until the diagnosis has that problem with this server as its subject. */
  public Problem awaitProblem(ProblemCode code) {
    List<Problem> found = new ArrayList<>();
    Until.holds(this + " has " + code.word(), () -> found.addAll(problems(code)));
    return found.get(0);
  }

  public void awaitNoProblem(ProblemCode code) {
    Until.holds(this + " no longer has " + code.word(), () -> problems(code).isEmpty());
  }

  private List<Problem> problems(ProblemCode code) {
    return cluster.store().diagnosis().problems().stream()
        .filter(problem -> problem.code() == code && problem.subject().equals(name()))
        .toList();
  }

  /** Returns the libpq string with which a program on this server can replicate from another. */
  public String replicationConninfo(Server source) {
    Properties settings = new Properties();
    unchecked(() -> {
      settings.load(new java.io.StringReader(read(AGENT_CONF)));
      return null;
    });
    return "host=%s user=%s dbname=postgres sslmode=verify-full sslrootcert=%s sslcert=%s sslkey=%s"
        .formatted(
            source.address(),
            REPLICATION_USER,
            settings.get("replication_ca_file"),
            settings.get("replication_cert_file"),
            settings.get("replication_key_file"));
  }

  /** Opens a session of the superuser root through the local socket, which no cut affects. */
  public Session connect(String database) {
    boolean moved = exists("/run/postgresql/.s.PGSQL." + DRILL_PORT);
    return Session.local(this, moved ? DRILL_PORT : PORT, database, "lab-test");
  }

  /** Runs statements in a new session of the database postgres; see {@link Session#sql}. */
  public String sql(String... statements) {
    try (Session session = connect("postgres")) {
      return session.sql(statements);
    }
  }

  /** Runs a statement in the background, with psql as postgres. */
  public Job startSql(String statement) {
    return start("psql", "-XqAt", "-c", statement);
  }

  /** Whether the query has that result within 3 s. An error counts as no. */
  public boolean yields(String query, String expected) {
    try (Session session = connect("postgres")) {
      return session.timeout(Duration.ofSeconds(3)).sql(query).equals(expected);
    } catch (IllegalStateException e) {
      return false;
    }
  }

  public void awaitSql(String query, String expected) {
    Until.holds(
        "\"" + query + "\" yields " + expected + " on " + this,
        () -> {
          String found = sql(query);
          if (!found.equals(expected)) {
            throw new IllegalStateException("the last result was " + found);
          }
          return true;
        });
  }

  public boolean isPrimary() {
    return yields("select pg_is_in_recovery()", "f");
  }

  public boolean isStreaming() {
    return yields("select status from pg_stat_wal_receiver", "streaming");
  }

  /** Whether PostgreSQL counts that standby as synchronous, whatever the key sync says. */
  public boolean waitsFor(Server standby) {
    return !sql("select pid from pg_stat_replication where sync_state in ('sync', 'quorum') and"
            + " application_name = '"
            + standby
            + "'")
        .isEmpty();
  }

  public void awaitStreaming() {
    Until.holds(this + " streams", PgCluster.RECOVERY, this::isStreaming);
  }

  /** Identifies this start of PostgreSQL. */
  public String startTime() {
    return sql("select pg_postmaster_start_time()");
  }

  /** Returns the timeline on which this primary writes. */
  public long timeline() {
    return Long.parseLong(sql("select left(pg_walfile_name(pg_current_wal_lsn()), 8)"), 16);
  }

  public int majorVersion() {
    return Integer.parseInt(read(DATA + "/PG_VERSION").strip());
  }

  /** Returns the status with which the agent's HTTP port answers the clients' machine. */
  public int httpStatus(String route) {
    return cluster
        .client()
        .inNetwork(() -> {
          try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(new InetSocketAddress(address(), 8008), 3000);
            return Integer.parseInt(
                firstLine(socket, "GET " + route + " HTTP/1.0\r\n\r\n").split(" ")[1]);
          }
        });
  }

  public Log agentLog() {
    return log("agent");
  }

  public long cloneCount() {
    return agentLog().count("cloned from the ");
  }

  public long rewindCount() {
    return agentLog().count("rewound to the primary");
  }

  /** Passes through WAL segments, with a checkpoint after every fourth so that old ones can go. */
  public void writeWalSegments(int count) {
    for (int written = 1; written <= count; written++) {
      sql("select pg_logical_emit_message(false, 'lab', ''), pg_switch_wal()");
      if (written % 4 == 0) {
        sql("checkpoint");
      }
    }
  }

  /** Writes WAL as a bulk load does, but with little processor time. */
  public void writeWal(int megabytes) {
    sql(
        "select count(pg_logical_emit_message(true, 'lab', repeat(repeat('x', 1024), 1024))) from"
            + " generate_series(1, "
            + megabytes
            + ")");
  }

  /**
   * Dirties that much of the table ballast, which is created or extended as needed. It has one row
   * on each page, so that it costs little WAL and processor time. shared_buffers must have room.
   */
  public void dirtyBuffers(int megabytes) {
    sql(
        "create table if not exists ballast (id int primary key, n int, pad text) with (fillfactor"
            + " = 10, autovacuum_enabled = off)",
        "insert into ballast select g, 0, repeat('x', 400) from generate_series(1, "
            + megabytes * 128
            + ") g on conflict (id) do update set n = ballast.n + 1");
  }
}
