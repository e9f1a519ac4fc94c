package org.rale.pg.server.configuration;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.LibpqEnvironment;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.session.Passfile;
import org.rale.pg.server.session.SessionSettings;

/**
 * Starts a {@link ScratchCluster} with the server's configuration files, and logs in as the agent.
 * Nothing less finds a missing library, an unusable certificate or an empty pg_hba.conf. Exit
 * statuses decide; PostgreSQL's messages only explain.
 *
 * <p>The scratch cluster gets little memory and runs no background workers.
 */
public final class ConfigurationCheck {
  private static final int LIMIT_SECONDS = 60;

  /** PostgreSQL names each faulty line of a file before it gives up. */
  private static final int MAX_MESSAGES = 20;

  /** Only the owner can reach it, and it fits into a socket's address however long DATA is. */
  private static final String SOCKET_DIRECTORY = "/proc/self/cwd";

  private static final String DATA_VARIABLE = "RALE_TRIAL_OF";

  private static final List<String> SCRATCH =
      List.of(
          "port=5432",
          "unix_socket_directories=" + SOCKET_DIRECTORY,
          "cluster_name=rale-pg trial",
          "fsync=off");

  private static final List<String> LITTLE_MEMORY =
      List.of("shared_buffers=16MB", "wal_buffers=1MB", "huge_pages=off");

  private static final String SERVES_STANDBYS =
      "select current_setting('wal_level') <> 'minimal'"
          + " and current_setting('max_wal_senders') <> '0'";

  private static final String TOO_LITTLE_WAL =
      "select name from pg_settings where name in ('min_wal_size', 'max_wal_size') and setting::int"
          + " < ";

  /** A cluster is read-only by default only if somebody wants that. */
  private static final String WRITE =
      "begin read write; create table public.trial (); drop table public.trial; commit";

  private static final Pattern ROUTINE =
      Pattern.compile(
          "starting PostgreSQL|listening on|database system"
              + "|startup process \\(PID|terminating any other|shutting down due|aborting startup"
              + "|too many background workers|Up to 0 background|Consider increasing");

  private final ScratchCluster scratch;
  private final Host host;
  private final Runner runner;
  private final Path directory;
  private final ServerConfiguration configuration;
  private final Path settingsFile;
  private final Path rulesFile;
  private Optional<StartFiles> loaded = Optional.empty();

  record Failure(Part part, String reason) {}

  /** What the files must allow. */
  enum Goal {
    /** A start while the server is stopped, with all the memory that the files ask for. */
    START_ALONE,
    /** A start beside the running server, whose memory is not available. */
    START,
    /**
     * Like {@link #START}, with files under which the real server has admitted the agent. The rules
     * may refuse it here, because they can name roles that the scratch cluster lacks.
     */
    START_AGAIN,
    /** Like {@link #START}, and then commits. */
    WRITES
  }

  ConfigurationCheck(ScratchCluster scratch, ServerConfiguration configuration) {
    this(
        scratch,
        configuration,
        scratch.host.data().file("postgresql.conf"),
        Snapshot.accessFiles(scratch.host.data(), configuration).getFirst());
  }

  /** Tests other files in place of postgresql.conf and pg_hba.conf. */
  ConfigurationCheck(
      ScratchCluster scratch,
      ServerConfiguration configuration,
      Path settingsFile,
      Path rulesFile) {
    this.scratch = scratch;
    this.host = scratch.host;
    this.runner = scratch.runner;
    this.directory = scratch.directory;
    this.configuration = configuration;
    this.settingsFile = settingsFile;
    this.rulesFile = rulesFile;
  }

  /**
   * Returns why a restored database would not start with the server's files, or not admit the
   * agent.
   *
   * @param directory for the scratch cluster; it is deleted
   * @param trustsRules whether to ignore a refused login, as rules may name roles that the trial
   *     lacks
   * @throws OperationException if the trial could not be made
   */
  public static Optional<String> beforeRestore(
      Host host, Runner runner, Path directory, boolean trustsRules)
      throws IOException, OperationException {
    try (ScratchCluster scratch = new ScratchCluster(host, runner, directory, null)) {
      scratch.initdb();
      return new ConfigurationCheck(scratch, ServerConfiguration.ofData(host.data().path()))
          .run(Goal.START)
          .filter(failure -> !trustsRules || failure.part() != Part.ACCESS_RULES)
          .map(failure ->
              failure.reason()
                  + (failure.part() == Part.ACCESS_RULES
                      ? "; --force skips this test of the access rules"
                      : ""));
    }
  }

  /**
   * @throws OperationException if the trial could not be made
   */
  Optional<Failure> run(Goal goal) throws IOException, OperationException {
    if (!canLog(host, configuration)) {
      // The scratch cluster can't show this, because it must not write there.
      return Optional.of(
          new Failure(
              Part.SETTINGS,
              "log_directory, " + logDirectory(host, configuration) + ", is not writable"));
    }
    scratch.prepare();
    relocatePassphraseCommand();
    List<Path> access = Snapshot.accessFiles(host.data(), configuration);
    Optional<String> error = start(goal, rulesFile, access.get(1));
    if (error.isEmpty()) {
      return Optional.empty();
    }
    boolean onlyLoginFailed = loaded.isPresent();
    Optional<String> withoutRules =
        start(goal, directory.resolve("pg_hba.conf"), directory.resolve("pg_ident.conf"));
    if (withoutRules.isPresent()) {
      return Optional.of(new Failure(Part.SETTINGS, withoutRules.get()));
    }
    return onlyLoginFailed && goal == Goal.START_AGAIN
        ? Optional.empty()
        : Optional.of(new Failure(Part.ACCESS_RULES, error.get()));
  }

  /** Returns what the postmaster of {@link #run} has loaded; empty if it did not start. */
  Optional<StartFiles> loaded() {
    return loaded;
  }

  /** Returns false if the logging collector could not create its files. */
  static boolean canLog(Host host, ServerConfiguration configuration) {
    Path logs = logDirectory(host, configuration);
    return !ServerConfiguration.isOn(configuration.value("logging_collector"))
        || Files.isWritable(Files.exists(logs) ? logs : Disk.parent(logs));
  }

  private static Path logDirectory(Host host, ServerConfiguration configuration) {
    return configuration.path("log_directory", host.data().path(), "log");
  }

  /**
   * The command may name files relative to the real data directory. It may also contain the
   * passphrase, and so must stay off the postmaster's command line.
   */
  private void relocatePassphraseCommand() throws IOException {
    String command = configuration.value("ssl_passphrase_command");
    if (!command.isEmpty()) {
      Files.writeString(
          directory.resolve("postgresql.auto.conf"),
          "\nssl_passphrase_command = 'cd \"$" + DATA_VARIABLE + "\"; " + command + "'\n",
          StandardOpenOption.APPEND);
    }
  }

  private List<String> options(Goal goal) {
    Path data = host.data().path();
    List<String> options = new ArrayList<>(Isolation.options(host.version()));
    options.addAll(SCRATCH);
    options.add("config_file=" + settingsFile);
    options.add("data_directory=" + directory);
    if (goal != Goal.START_ALONE) {
      options.addAll(LITTLE_MEMORY);
    }
    options.addAll(Isolation.tls(host, configuration, data));
    return options;
  }

  /** Returns why the start or the login failed. */
  private Optional<String> start(Goal goal, Path hba, Path ident)
      throws IOException, OperationException {
    List<String> command = IsolatedPostmaster.command(host, directory);
    command.addAll(List.of("-c", "hba_file=" + hba, "-c", "ident_file=" + ident));
    options(goal).forEach(option -> command.addAll(List.of("-c", option)));
    Path log = directory.resolve("trial.log");
    ProcessBuilder process = host.inheritingProcess(command);
    process.environment().put(DATA_VARIABLE, host.data().path().toString());
    try (IsolatedPostmaster postmaster = new IsolatedPostmaster(process, runner, directory, log)) {
      if (!postmaster.awaitStart(LIMIT_SECONDS * 1000L, segment -> {}) || runner.cancelled()) {
        throw new OperationException("a trial start of PostgreSQL did not finish");
      }
      if (postmaster.hasEnded()) {
        return Optional.of(explain(Disk.read(log)));
      }
      loaded = Optional.of(StartFiles.loadedBy(postmaster.pid()));
      return logIn(goal);
    }
  }

  private Optional<String> logIn(Goal goal) throws IOException, OperationException {
    long leastWal = 2 * scratch.segmentMegabytes();
    String asAgent = SessionSettings.ofSuperuser(host.version()).options();
    Runner.Output login = psql(asAgent, SERVES_STANDBYS, TOO_LITTLE_WAL + leastWal);
    if (!login.succeeded()) {
      return Optional.of("the agent could not log in: " + login.error());
    } else if (!login.lines().contains("t")) {
      return Optional.of("wal_level or max_wal_senders admits no standby");
    } else if (login.lines().contains("min_wal_size") || login.lines().contains("max_wal_size")) {
      return Optional.of(
          "\"%s\" must be at least %dMB, which is twice wal_segment_size"
              .formatted(login.last(), leastWal));
    } else if (goal != Goal.WRITES) {
      return Optional.empty();
    }
    // This session stands for an application, so it has the settings of the files.
    Runner.Output write = psql("", WRITE);
    return write.succeeded() ? Optional.empty() : Optional.of(write.error());
  }

  private Runner.Output psql(String options, String... statements)
      throws IOException, OperationException {
    List<String> command =
        new ArrayList<>(
            List.of(
                host.program("psql"),
                "-XwqAt",
                "--host=" + SOCKET_DIRECTORY,
                "--port=5432",
                "--username=" + host.settings().superuser(),
                "--dbname=postgres",
                "--set=ON_ERROR_STOP=1"));
    Stream.of(statements).forEach(sql -> command.add("--command=" + sql));
    ProcessBuilder psql = host.process(command);
    // psql gets the agent's password, if there is one, and no other.
    Map<String, String> environment = psql.directory(directory.toFile()).environment();
    environment.put("PGPASSWORD", Passfile.password(host.settings()));
    environment.put("PGPASSFILE", directory.resolve("no-passfile").toString());
    environment.put("PGOPTIONS", options);
    LibpqEnvironment.adjustForSocket(environment);
    Runner.Output output = runner.run(LIMIT_SECONDS, psql, line -> true);
    if (output.code() > 3) {
      throw new OperationException("a trial login did not finish: " + output.error());
    }
    return output;
  }

  /** Returns the messages of a failed start, without the routine ones. */
  private String explain(String log) {
    List<String> messages =
        Isolation.redact(log, configuration, rulesFile)
            .lines()
            .map(line -> line.replaceFirst("^.*?[A-Z]+:  ", "").strip())
            .filter(line -> !line.isEmpty() && !ROUTINE.matcher(line).lookingAt())
            .toList();
    return String.join(
            "; ", messages.subList(Math.max(0, messages.size() - MAX_MESSAGES), messages.size()))
        .replace(directory.toString(), host.data().path().toString());
  }
}
