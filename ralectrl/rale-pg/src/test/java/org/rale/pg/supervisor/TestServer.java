package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.archive.Archive;
import org.rale.pg.config.Settings;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.host.Runner;
import org.rale.pg.host.Uptime;
import org.rale.pg.jobs.JobRun;
import org.rale.pg.jobs.OrderRun;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.configuration.ConfigurationKeeper;
import org.rale.pg.server.data.PrivateServer;
import org.rale.pg.server.data.Replacement;
import org.rale.pg.server.data.Staging;
import org.rale.pg.server.fencing.DirectoryLocks;
import org.rale.pg.server.fencing.Guard;
import org.rale.pg.server.fencing.RoleHooks;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.server.session.Tools;
import org.rale.pg.site.SiteWork;
import org.rale.process.Until;
import org.slf4j.helpers.NOPLogger;

/** The parts of a {@link LocalServer}, run on the test's thread, and a client of its PostgreSQL. */
public final class TestServer {
  /** The ID of every order and cutover. */
  public static final String ORDER = "7f";

  static final Path SCRIPTS = Path.of("../../scripts/postgresql").toAbsolutePath();
  private static final Duration LEASE = Duration.ofHours(1);
  private static final String ROWS =
      """
      select case when l.word = t.word then word else word || ' in only one table' end
      from public.ledger l full join public.twin t using (word) order by id
      """;

  private final TestCluster cluster;
  private final Path home;
  private final Installation installation;
  private final Guard guard;
  private final Queue<Runnable> background = new ArrayDeque<>();
  private Host host;
  private Archive archive;
  private SiteWork sites;
  private Replacement replacement;
  private ConfigurationKeeper configuration;
  private ServerPoller poller;
  private Report report;
  private int aliases;

  TestServer(
      TestCluster cluster, Path home, int port, Installation installation, String... settings)
      throws Exception {
    this.cluster = cluster;
    this.home = home;
    this.installation = installation;
    Files.createDirectory(disk());
    Files.createDirectory(home.resolve("run"));
    Files.createFile(
        home.resolve("passfile"),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    Files.writeString(home.resolve("hba"), Installation.ACCESS_RULES);
    Files.writeString(
        home.resolve("rale-pg.conf"),
        """
        data_directory = %1$s/disk/data
        state_directory = %1$s/run
        socket_directory = %1$s/run
        hba_file = %1$s/hba
        passfile = %1$s/passfile
        node = %2$s
        port = %3$d
        bin_directory = %4$s
        listen_addresses = 127.0.0.1
        ttl = 300
        %5$s
        """
            .formatted(home, name(), port, installation.programs(), String.join("\n", settings)));
    host = readSettings();
    guard =
        new Guard(host, SCRIPTS.resolve("guard"), new RoleHooks(host), background::add, () -> {});
    guard.adopt(false);
    // A guard that finds no agent for ttl stops PostgreSQL.
    Files.writeString(host.state("lock"), DirectoryLocks.SELF + "\n");
    Files.writeString(data().beside(Sibling.LOCK), DirectoryLocks.SELF + "\n");
    restartAgent();
  }

  private Host readSettings() throws Exception {
    return new Host(Settings.read(home.resolve("rale-pg.conf")), NOPLogger.NOP_LOGGER);
  }

  /**
   * Forgets all that is not on the disk, and recovers as a new agent does. PostgreSQL must be
   * stopped.
   */
  public void restartAgent() throws Exception {
    background.clear();
    host = readSettings();
    archive = new Archive(host, SCRIPTS.resolve("restore"));
    replacement = new Replacement(host);
    replacement.recover();
    configuration = new ConfigurationKeeper(host);
    sites = new SiteWork(host, Runnable::run, input -> {}, cluster::state);
    poller =
        new ServerPoller(
            host,
            guard,
            archive,
            sites,
            replacement,
            configuration,
            new SessionPriority(host, guard),
            background::add,
            input -> {
              if (input instanceof AgentInput.Polled polled) {
                report = polled.report();
              }
            });
  }

  /** Restarts the agent with an installation in which one program always fails. */
  public void breakProgram(String name) throws Exception {
    wrapProgram(name, "exit 1");
  }

  /** Restarts the agent with shell commands that precede a program, which they know as $real. */
  public void wrapProgram(String name, String commands) throws Exception {
    Path programs = Files.createDirectory(home.resolve("bin"));
    for (Path each : Disk.list(installation.programs())) {
      Path link = programs.resolve(Disk.name(each));
      if (each.endsWith(name)) {
        Files.writeString(
            link, "#!/bin/sh\nreal=%s\n%s\nexec \"$real\" \"$@\"\n".formatted(each, commands));
        Files.setPosixFilePermissions(link, PosixFilePermissions.fromString("rwx------"));
      } else {
        Files.createSymbolicLink(link, each);
      }
    }
    Path file = home.resolve("rale-pg.conf");
    Files.writeString(
        file,
        Files.readString(file).replace(installation.programs().toString(), programs.toString()));
    restartAgent();
  }

  public String name() {
    return Disk.name(home);
  }

  /** Returns the directory with all that survives a reboot. */
  public Path disk() {
    return home.resolve("disk");
  }

  public Host host() {
    return host;
  }

  public SiteWork sites() {
    return sites;
  }

  public DataDirectory data() {
    return host.data();
  }

  public Address address() {
    return host.settings().address();
  }

  Installation installation() {
    return installation;
  }

  /** Adds lines to postgresql.conf. */
  public void configure(String... lines) throws IOException {
    Files.write(data().file("postgresql.conf"), List.of(lines), StandardOpenOption.APPEND);
  }

  public Report poll(Command... commands) {
    archive.observe(cluster.state());
    poller.poll(
        List.of(commands),
        objection -> {
          throw new AssertionError("no job test reloads the settings");
        },
        guard.fences(),
        cluster.state());
    cluster.publish(this, report);
    return report;
  }

  /** Polls until a condition holds. */
  public void await(String what, Callable<Boolean> condition) {
    try {
      Until.holds(
          name() + ": " + what,
          () -> {
            poll();
            return condition.call();
          });
    } catch (AssertionError e) {
      throw new AssertionError("the last report was " + report, e);
    }
  }

  /** Like {@link #await}, and also does the work that the polls leave to other threads. */
  public void awaitBackground(String what, Callable<Boolean> condition) {
    await(
        what,
        () -> {
          while (!background.isEmpty()) {
            background.remove().run();
          }
          return condition.call();
        });
  }

  public List<ProblemCode> warnings() {
    return report.notes().warnings().stream().map(Problem::code).toList();
  }

  /** Returns the messages about kept directories, as a new agent finds them. */
  public List<String> keptWarnings() throws Exception {
    restartAgent();
    poll();
    return poll().notes().warnings().stream()
        .filter(each -> each.code() == ProblemCode.DIVERGED_DATA_KEPT)
        .map(Problem::message)
        .toList();
  }

  /** Takes the lock, and starts a primary that was shut down cleanly. */
  public void resume() {
    takeLock();
    assertThat(poll(new Command.Resume("")).failure()).isEmpty();
    awaitPrimary();
  }

  /** Starts a standby, and waits until it has all that the primary has now. */
  public void follow(TestServer primary) throws SQLException {
    assertThat(poll(new Command.Start(primary.address(), "")).failure()).isEmpty();
    catchUp(primary);
  }

  public void catchUp(TestServer primary) throws SQLException {
    String replayed =
        "select pg_last_wal_replay_lsn() >= '%s'"
            .formatted(primary.value("select pg_current_wal_insert_lsn()"));
    primary.flushWal();
    await(
        "it has caught up",
        () ->
            report.server() instanceof Server.Standby standby
                && standby.hot()
                && standby.streaming()
                && value(replayed).equals("t"));
  }

  /** Takes the lock, and promotes a running standby. */
  public void promote(long timeline) throws SQLException {
    promoteWithoutCheckpoint(timeline);
    sql("checkpoint");
  }

  public void promoteWithoutCheckpoint(long timeline) {
    takeLock();
    // On a busy machine the guard may confirm the deadline too late. The rules try again too.
    await(
        "it accepts the promotion", () -> poll(new Command.Promote(timeline)).failure().isEmpty());
    awaitPrimary();
  }

  private void takeLock() {
    cluster.put(Key.PRIMARY.path(), name());
    cluster.put(Key.LAST.path(), name());
    guard.setDeadline(Uptime.now() + LEASE.toMillis());
  }

  private void awaitPrimary() {
    await(
        "it is a primary that admits standbys",
        () ->
            report.server() instanceof Server.Primary
                && !sql("select 1 from pg_roles where rolname = 'replicator'").isEmpty());
  }

  public void stop() {
    poll(new Command.Stop());
    await("it has stopped", () -> report.server() instanceof Server.Stopped);
  }

  /** Fences PostgreSQL, which is a crash. */
  public void kill() {
    poller.disconnect();
    // One request must suffice, even if the processes take a while to end.
    long fence = guard.requestFence();
    Until.holds(
        name() + " is fenced",
        () -> {
          guard.fence(fence);
          return !guard.isRunning();
        });
  }

  /** Runs a job. As the rules would, it has an administrator's consent for a clone in place. */
  public Job.Result run(Job job) {
    if (job instanceof Job.Clone clone
        && clone.overwrites()
        && new ReinitRequest(host.settings()).terms().isEmpty()
        && new Staging(host).plan() == null) {
      try {
        Files.writeString(data().beside(Sibling.REINIT), "version=1 lock=1 discards=true\n");
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    Data local = poll().data();
    Job.Result result =
        new JobRun(host, replacement, configuration, progress -> {})
            .run(job, local, cluster.state());
    if (job.changesData()) {
      poller.thaw();
    }
    return result;
  }

  /** Runs a job that must succeed. */
  public Job.Result complete(Job job) {
    Job.Result result = run(job);
    assertThat(result.problem()).as("the problem of %s", job).isEmpty();
    return result;
  }

  /**
   * Returns the job that clones a primary. A clone puts each tablespace beside the path that it has
   * there, so the primary is made to reach its own through a link on this server's disk.
   */
  public Job.Clone cloneOf(TestServer primary, boolean keep) throws IOException {
    DataLayout layout = primary.data().layout();
    for (DataLayout.Link link : layout.links()) {
      if (!link.isWal() && !layout.contains(link.target())) {
        Disk.relink(
            link.path(),
            Files.createSymbolicLink(disk().resolve("space" + ++aliases), link.target()));
      }
    }
    return new Job.Clone(primary.address(), null, keep);
  }

  public Job.Clone cloneOf(TestServer primary, Job.Clone.Method method) throws IOException {
    return new Job.Clone(
        cloneOf(primary, /* keep= */ false).source(), null, /* keep= */ false, method);
  }

  /** Undoes what {@link #cloneOf} has done to the primary. */
  public void removeAliases(TestServer primary) throws IOException {
    for (DataLayout.Link link : primary.data().layout().links()) {
      Path alias = Files.readSymbolicLink(link.path());
      if (alias.startsWith(disk())) {
        Disk.relink(link.path(), link.target());
        Files.delete(alias);
      }
    }
  }

  public Job.Result.Inspected inspect(TestServer primary) {
    return (Job.Result.Inspected) complete(new Job.Inspect(primary.address()));
  }

  public Job.Rewind rewindTo(TestServer primary) {
    return new Job.Rewind(
        primary.address(), poll().data().wal().forkFrom(inspect(primary).primary()));
  }

  /**
   * Carries out an order. Its arguments are {@code name=value}, as the commands of release 0.5
   * store them.
   */
  public Order.Reply run(Order.Task task, String... arguments) {
    Map<String, String> stored = new TreeMap<>(Map.of("leader", cluster.state().holder()));
    Stream.of(arguments)
        .map(each -> each.split("=", 2))
        .forEach(pair -> stored.put(pair[0], pair[1]));
    await("it answers, if it runs", () -> !(report.server() instanceof Server.Unavailable));
    OrderRun run =
        new OrderRun(host, new Order(ORDER, task, List.of(name()), stored), 1, cluster.state());
    run.run();
    return run.reply();
  }

  /** Carries out an order that must succeed. */
  public Order.Reply complete(Order.Task task, String... arguments) {
    Order.Reply reply = run(task, arguments);
    assertThat(reply.state()).as("%s: %s", task, reply.message()).isEqualTo(Order.Reply.State.DONE);
    return reply;
  }

  /** Carries out an order that must fail, and returns why it did. */
  public String refusal(Order.Task task, String... arguments) {
    Order.Reply reply = run(task, arguments);
    assertThat(reply.state()).as("%s: %s", task, reply).isEqualTo(Order.Reply.State.FAILED);
    return reply.message();
  }

  /** Replaces the primary's database by the prepared one, starts that, and cleans up. */
  public void cutOver() throws IOException {
    stop();
    Job.Result converted = complete(new Job.Convert(ORDER));
    complete(new Job.Install());
    Data installed = poll().data();
    assertThat(converted)
        .isEqualTo(new Job.Result.Converted(installed.system(), installed.wal().end()));
    assertThat(data().file("standby.signal")).exists();
    resume();
    new Staging(host).discard();
  }

  /** Opens a session like the agent's, but one that waits for a busy machine. */
  public SqlSession session() throws SQLException {
    List<SqlSession> opened = new ArrayList<>();
    Until.holds(
        name() + " admits a session",
        () -> opened.add(SqlSession.openRegular(host, SqlSession.DATABASE)));
    opened.get(0).setTimeout((int) Until.PATIENCE.toMillis());
    return opened.get(0);
  }

  /** Returns the first column of the result. */
  public List<String> sql(String statement) throws SQLException {
    try (SqlSession session = session()) {
      session.query("set lock_timeout = 0; set search_path = public; reset work_mem");
      return session.query(statement).stream().map(row -> row.text()).toList();
    }
  }

  public String value(String query) throws SQLException {
    return sql(query).get(0);
  }

  /** Ends the current WAL segment, and returns its name. */
  public String switchWal() throws SQLException {
    sql("select pg_current_xact_id()");
    return value("select pg_walfile_name(pg_switch_wal() - 1)");
  }

  /** Each row is in two tables, so that the loss of either a tablespace or the rest shows. */
  public void createTables() throws SQLException {
    sql("create table ledger (id serial, word text); create table twin (word text)");
  }

  public void addTablespace(Path location) throws IOException, SQLException {
    sql("create tablespace space location '%s'".formatted(Files.createDirectory(location)));
    sql("alter table twin set tablespace space");
  }

  /** Undoes {@link #addTablespace}. */
  public void dropTablespace() throws SQLException {
    sql("alter table twin set tablespace pg_default");
    sql("drop tablespace space");
  }

  public void insert(String word) throws SQLException {
    sql(
        "insert into ledger (word) values ('%1$s'); insert into twin values ('%1$s')"
            .formatted(word));
  }

  /** Returns the inserted words, the oldest first. */
  public List<String> rows() throws SQLException {
    return sql(ROWS);
  }

  /**
   * Returns the words in a stopped data directory. It starts a copy, and leaves the directory as it
   * is.
   */
  public List<String> rowsIn(Path directory) throws Exception {
    Tools tools = new Tools(host, new Runner(host));
    if (host.directory(directory).hasOtherVersion()) {
      tools = tools.withPrograms(installation.programs());
    }
    Path copy = home.resolve("copy");
    Disk.delete(copy);
    tools.require(List.of("cp", "-RL", directory.toString(), copy.toString()));
    Files.deleteIfExists(copy.resolve("standby.signal"));
    // Unlike crash recovery, this follows a rewound directory to its new timeline.
    Disk.mark(copy.resolve("recovery.signal"));
    Files.deleteIfExists(copy.resolve("postmaster.pid"));
    try (PrivateServer server =
        PrivateServer.start(
            tools,
            copy,
            copy,
            List.of(
                "archive_mode=off",
                "restore_command=" + restoreCommandFor(copy),
                "hot_standby=off",
                "shared_buffers=8MB",
                "allow_in_place_tablespaces=on"))) {
      server.awaitReady(segment -> {});
      return server.query(ROWS);
    }
  }

  /**
   * A rewound database needs WAL that the primary may not even have flushed. A standby would stream
   * it.
   */
  private String restoreCommandFor(Path directory) throws SQLException {
    if (Disk.read(directory.resolve("backup_label")).contains("pgBackRest")) {
      return ServerConfiguration.ofData(directory).unescaped("restore_command");
    }
    if (!Disk.read(directory.resolve("backup_label")).contains("pg_rewind")) {
      return "false";
    }
    cluster.leader().flushWal();
    return "cp " + cluster.leader().data().file("pg_wal") + "/%f %p";
  }

  /** The commit ends beyond any earlier insert position, even one at the start of a page. */
  private void flushWal() throws SQLException {
    sql("select pg_logical_emit_message(true, '', '')");
  }
}
