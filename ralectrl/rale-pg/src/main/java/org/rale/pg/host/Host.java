package org.rale.pg.host;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Pairing;
import org.rale.pg.config.Settings;
import org.rale.pg.rules.model.Confinement;
import org.rale.proc.JavaOptions;
import org.slf4j.Logger;

/** The local installation of PostgreSQL, with the agent's settings and log. It is thread-safe. */
public final class Host {
  /** The latest major version with which the tests have run. */
  private static final int LATEST_TESTED = 19;

  private static final Pattern VERSION = Pattern.compile("\\(PostgreSQL\\) (\\d{1,4})");

  private static final String RECEIVER_PARAMETERS =
      LibpqEnvironment.receiverParameters(System.getenv());

  private final Logger log;
  private final DataDirectory data;
  private final RemoteSite remote;
  private final InheritedWal inheritedWal;
  private final Lock backupLock;
  private final LibpqEnvironment libpq = new LibpqEnvironment(this::systemConfigurationDirectory);
  private volatile List<LoginRole> roles = List.of();
  private volatile ClusterState cluster = ClusterState.EMPTY;
  private volatile Programs programs;
  private volatile Settings settings;
  private volatile Confinement confinement;

  private record Programs(Path directory, int version) {}

  /**
   * @throws OperationException if bin_directory has no PostgreSQL 14 or later
   */
  public Host(Settings settings, Logger log) throws IOException, OperationException {
    this.settings = settings;
    this.log = log;
    this.data = new DataDirectory(this, settings.dataDirectory());
    this.remote = new RemoteSite(settings.dataDirectory());
    this.inheritedWal = new InheritedWal();
    this.backupLock = new ReentrantLock();
    this.confinement = DrillOptions.parse(Disk.read(data.file("postmaster.opts")));
    this.programs = new Programs(settings.programs(), 0);
    usePrograms(programs.directory());
  }

  /** Changes the programs of a server that is stopped. */
  public void usePrograms(Path directory) throws IOException, OperationException {
    Path postgres = directory.resolve("postgres");
    Runner.Output output = new Runner(this).run(30, postgres.toString(), "-V");
    Matcher matcher = VERSION.matcher(output.last());
    if (!matcher.find()) {
      throw new OperationException(
          postgres + " does not run (" + output.error() + ")", "correct bin_directory");
    }
    int version = Integer.parseInt(matcher.group(1));
    if (version < 14) {
      throw new OperationException(
          "bin_directory, %s, has PostgreSQL %s".formatted(directory, version),
          "rale-pg needs 14 or later");
    } else if (version > LATEST_TESTED) {
      log.warn(
          "rale-pg is untested with PostgreSQL %s: try a switchover and a failover before you rely on it"
              .formatted(version));
    }
    programs = new Programs(directory, version);
  }

  private Host(Host original, Settings settings) {
    this.settings = settings;
    this.log = original.log;
    this.data = original.data;
    this.remote = original.remote;
    this.inheritedWal = original.inheritedWal;
    this.backupLock = original.backupLock;
    this.programs = original.programs;
    this.roles = original.roles;
    this.confinement = original.confinement;
  }

  /** Returns a host for trying other settings, whose {@link Settings#fixed} is unchanged. */
  public Host with(Settings other) {
    return new Host(this, other);
  }

  /** Returns a host for running other programs beside the server. */
  public Host withPrograms(Path directory) throws IOException, OperationException {
    Host other = with(settings);
    other.usePrograms(directory);
    return other;
  }

  public InheritedWal inheritedWal() {
    return inheritedWal;
  }

  /** Returns what a thread holds while it changes the backups. */
  public Lock backupLock() {
    return backupLock;
  }

  /** Returns the directory of the programs. */
  public Path programs() {
    return programs.directory();
  }

  /** Returns another data directory than the server's. */
  public DataDirectory directory(Path path) {
    return new DataDirectory(this, path);
  }

  public Settings settings() {
    return settings;
  }

  /** Takes reloaded settings, whose {@link Settings#fixed} is unchanged. */
  public void configure(Settings reloaded) {
    settings = reloaded;
  }

  /** Returns the agent's roles as the server last showed them; empty if it has not yet. */
  public List<LoginRole> roles() {
    return roles;
  }

  public void setRoles(List<LoginRole> seen) {
    roles = List.copyOf(seen);
  }

  public void observe(ClusterState state) {
    cluster = state;
  }

  /** Returns the pause_tolerance in effect, which may be longer than that of {@link #settings}. */
  public long pauseToleranceMs() {
    return settings.policy().in(cluster).pauseToleranceMs();
  }

  public Logger log() {
    return log;
  }

  public DataDirectory data() {
    return data;
  }

  public RemoteSite remote() {
    return remote;
  }

  /** Returns the major version of the programs. */
  public int version() {
    return programs.version();
  }

  /** Returns the path of a file in the state directory. */
  public Path state(String name) {
    return settings.stateDirectory().resolve(name);
  }

  /** Notes how PostgreSQL runs, or is about to run. */
  public void setConfinement(Confinement present) {
    confinement = present;
  }

  /** Returns where the present or last run of PostgreSQL listens, which a drill changes. */
  public Address address() {
    return confinement.addressOf(settings.address());
  }

  /** Returns the path of PostgreSQL's Unix socket. */
  public Path socket() {
    return settings.socketDirectory().resolve(".s.PGSQL." + address().port());
  }

  /** Returns the path of one of PostgreSQL's programs. */
  public String program(String name) {
    return programs.directory().resolve(name).toString();
  }

  /** Returns the name of the operating system user. */
  public static String user() {
    return System.getProperty("user.name", "postgres");
  }

  /** Prepares a process that works for the agent, whatever variables the user has set for libpq. */
  public ProcessBuilder process(List<String> command) {
    ProcessBuilder builder = inheritingProcess(command);
    libpq.adjustForProgram(builder.environment());
    return builder;
  }

  /**
   * Prepares a process that passes the agent's environment on to commands of the user. Its messages
   * are not translated, and it finds PostgreSQL's programs.
   */
  public ProcessBuilder inheritingProcess(List<String> command) {
    ProcessBuilder builder = new ProcessBuilder(command).redirectInput(new File("/dev/null"));
    Map<String, String> environment = builder.environment();
    environment.put("LC_ALL", "C");
    environment.put(
        "PATH", programs.directory() + ":" + environment.getOrDefault("PATH", "/usr/bin:/bin"));
    // PostgreSQL would report its own start and end to systemd as those of the unit.
    environment.remove("NOTIFY_SOCKET");
    // This variable would replace the name under which a standby streams.
    environment.remove("PGAPPNAME");
    if (System.getProperty("rale.pg.arenas") != null) {
      // The launcher has set it for the JVM alone.
      environment.remove("MALLOC_ARENA_MAX");
    }
    Path passfile = settings.passfile();
    if (passfile != null) {
      environment.put("PGPASSFILE", passfile.toString());
    }
    return builder;
  }

  /** Prepares a process that runs commands of the user, and writes to the agent's log. */
  public ProcessBuilder userProcess(List<String> command) {
    ProcessBuilder builder = inheritingProcess(command);
    JavaOptions.removeDaemonsOwn(builder.environment());
    builder.environment().put("RALE_PG_NODE", settings.node());
    builder.environment().put("RALE_PG_CLUSTER", settings.cluster());
    return builder.redirectOutput(ProcessBuilder.Redirect.INHERIT).redirectErrorStream(true);
  }

  /** Like {@link #userProcess}, for the guard and PostgreSQL, whose WAL receiver uses libpq too. */
  public ProcessBuilder serverProcess(List<String> command) throws IOException {
    ProcessBuilder builder = userProcess(command);
    libpq.adjustForServer(builder.environment());
    // The primary would reject the receiver, and no parameter overrides this variable.
    String zone = builder.environment().get("PGTZ");
    if (zone != null && !knowsTimeZone(zone)) {
      builder.environment().remove("PGTZ");
    }
    return builder;
  }

  private boolean knowsTimeZone(String zone) throws IOException {
    return new Runner(this)
        .run(
            30,
            program("postgres"),
            "-Ctimezone",
            "-D/",
            "--config-file=/dev/null",
            "--timezone=" + zone)
        .succeeded();
  }

  /**
   * Returns the primary_conninfo for a source; empty for null. It has no application_name, which
   * every copy of the data directory would inherit. The WAL receiver uses cluster_name instead, and
   * that is only on the command line. The other site may have a server of that name, so it gets
   * another (P-19).
   */
  public String primaryConninfo(@Nullable Address source) {
    if (source == null) {
      return "";
    }
    boolean otherSite = remote.has(source);
    return conninfo(
        source,
        otherSite,
        "connect_timeout=2 keepalives_idle=5"
            // The slot sync worker needs a database.
            + (version() >= 17 ? " dbname=postgres" : "")
            + (otherSite ? " application_name=" + Pairing.receiverName(settings.node()) : "")
            + RECEIVER_PARAMETERS);
  }

  /** Returns the application_name under which this server streams from a source. */
  public String receiverName(Address source) {
    return remote.has(source) ? Pairing.receiverName(settings.node()) : settings.node();
  }

  /** Returns a connection string for the replication role, with these further parameters. */
  public String conninfo(Address source, String parameters) {
    return conninfo(source, /* otherSite= */ false, parameters);
  }

  /** Like {@link #conninfo(Address, String)}, or for the sites' login. */
  public String conninfo(Address source, boolean otherSite, String parameters) {
    return "host="
        + source.host()
        + " port="
        + source.port()
        + " "
        + (otherSite
            ? remote.login(version()) + " " + parameters
            : settings.replicationLogin(parameters));
  }

  private Optional<Path> systemConfigurationDirectory() {
    try {
      ProcessBuilder query = inheritingProcess(List.of(program("pg_config"), "--sysconfdir"));
      Runner.Output output = new Runner(this).run(30, query, line -> true);
      return output.succeeded() ? Optional.of(Path.of(output.last())) : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Returns a setting as PostgreSQL reads it from its configuration files. */
  public String configured(String name) throws IOException, OperationException {
    Runner.Output output =
        new Runner(this).run(30, program("postgres"), "-D", data.path().toString(), "-C", name);
    if (!output.succeeded()) {
      throw new OperationException(
          "PostgreSQL could not read its configuration in %s; correct it: %s"
              .formatted(data.path(), String.join(" ", output.lines())));
    }
    return output.last();
  }

  /** Like {@link #configured(String)}, but starts no process if the files can't set it. */
  public String configured(String name, String byDefault) throws IOException, OperationException {
    for (String file : List.of("postgresql.conf", "postgresql.auto.conf")) {
      for (String line : Disk.read(data.file(file)).split("\n")) {
        String text = line.strip().toLowerCase(Locale.ROOT);
        if (text.startsWith(name) || text.startsWith("include")) {
          return configured(name);
        }
      }
    }
    return byDefault;
  }
}
