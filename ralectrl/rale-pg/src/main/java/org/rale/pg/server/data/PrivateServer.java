package org.rale.pg.server.data;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Redaction;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.configuration.IsolatedPostmaster;
import org.rale.pg.server.configuration.Isolation;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.server.session.Tools;

/**
 * A postmaster on a copy of the database, in {@link Isolation}. Only the owner can reach its
 * socket, and it ends with the thread that has started it.
 */
public final class PrivateServer implements AutoCloseable {
  private static final String PORT = "50432";
  private static final Pattern COMPLAINT =
      Pattern.compile(
          "(?:FATAL|PANIC|ERROR): .*|(?:unrecognized|invalid value for) (?:configuration"
              + " )?parameter .*");

  private final Tools tools;
  private final Path configured;
  private final Path log;
  private final IsolatedPostmaster postmaster;

  /**
   * @param configured the directory whose postgresql.conf it reads
   */
  private PrivateServer(Tools tools, Path directory, Path configured, List<String> arguments)
      throws IOException {
    this.tools = tools;
    this.configured = configured;
    Host host = tools.host();
    log = logFile(host);
    List<String> command = IsolatedPostmaster.command(host, directory);
    command.addAll(List.of("-p", PORT, "-k", sockets(host).toString()));
    command.addAll(arguments);
    postmaster = new IsolatedPostmaster(tools.process(command), tools.runner(), directory, log);
  }

  /**
   * Starts it with {@link #arguments} and these further settings. Call {@link #awaitReady} next.
   */
  public static PrivateServer start(
      Tools tools, Path directory, Path configured, List<String> settings) throws IOException {
    return new PrivateServer(
        tools, directory, configured, arguments(tools.host(), directory, configured, settings));
  }

  /**
   * Proves that the database starts with the access rules and certificates of its configuration,
   * and admits the agent. It runs in the mode of pg_upgrade, and changes no table.
   */
  public static void tryStart(Tools tools, Path directory, Path configured, String... more)
      throws IOException, OperationException {
    List<String> settings = ownAccess(tools.host(), configured);
    settings.add("archive_mode=off");
    settings.addAll(List.of(more));
    List<String> arguments = arguments(tools.host(), directory, configured, settings);
    arguments.add("-b");
    try (PrivateServer server = new PrivateServer(tools, directory, configured, arguments)) {
      server.awaitReady(title -> {});
      server.query("select 1");
      server.stop();
    }
  }

  /** Returns the settings that apply the access rules and certificates of a configuration. */
  public static List<String> ownAccess(Host host, Path configured) throws IOException {
    ServerConfiguration files = ServerConfiguration.ofData(configured);
    List<String> settings =
        new ArrayList<>(
            List.of(
                "hba_file=" + files.path("hba_file", configured, "pg_hba.conf"),
                "ident_file=" + files.path("ident_file", configured, "pg_ident.conf"),
                "ssl=" + files.settings().getOrDefault("ssl", "off")));
    settings.addAll(Isolation.tls(host, files, configured));
    return settings;
  }

  /**
   * Returns the postmaster's arguments for a server that needs little memory, and admits the owner
   * without a password.
   */
  public static List<String> arguments(
      Host host, Path directory, Path configured, List<String> more) throws IOException {
    Path rules = sockets(host).resolve("pg_hba.conf");
    Disk.replace(rules, "local all all trust\n");
    List<String> settings = new ArrayList<>(Isolation.options(host.version()));
    settings.addAll(
        List.of(
            "data_directory=" + directory,
            "config_file=" + configured.resolve("postgresql.conf"),
            "hba_file=" + rules,
            "ssl=off",
            "shared_buffers=128MB",
            "huge_pages=off",
            "autovacuum=off",
            "wal_log_hints=on",
            "update_process_title=on"));
    if (host.version() >= 17) {
      // The sessions of pg_upgrade can't set the first two if the earlier version lacks them.
      settings.addAll(
          List.of("event_triggers=off", "transaction_timeout=0", "sync_replication_slots=off"));
    }
    settings.addAll(more);
    List<String> arguments = new ArrayList<>();
    settings.forEach(setting -> arguments.addAll(List.of("-c", setting)));
    return arguments;
  }

  public static Path sockets(Host host) throws IOException {
    Path sockets = host.state("staging");
    Disk.createPrivate(sockets);
    return sockets;
  }

  /** Returns the file with the output of the last private server or pg_upgrade. */
  public static Path logFile(Host host) {
    return host.data().beside(Sibling.STAGING_LOG);
  }

  /**
   * Waits until it accepts writes, however long its recovery takes.
   *
   * @param recovering gets the name of the WAL segment that is being replayed
   */
  public void awaitReady(Consumer<String> recovering) throws OperationException {
    postmaster.awaitStart(Long.MAX_VALUE, recovering);
    if (postmaster.hasEnded()) {
      throw failure();
    }
  }

  /** Returns the command that runs psql on it. */
  public List<String> psql(String... options) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                tools.host().program("psql"),
                "-XwqAt",
                "--host=" + sockets(tools.host()),
                "--port=" + PORT,
                "--dbname=" + SqlSession.DATABASE));
    command.addAll(List.of(options));
    return command;
  }

  /** Returns a line for each row. */
  public List<String> query(String sql) throws IOException, OperationException {
    return tools.require(psql("--command=" + sql));
  }

  /** Shuts it down cleanly. */
  public void stop() throws OperationException {
    if (!postmaster.stop()) {
      throw failure();
    }
  }

  private OperationException failure() {
    String complaints =
        COMPLAINT
            .matcher(Disk.read(log))
            .results()
            .map(MatchResult::group)
            .map(Redaction::ofLine)
            .distinct()
            .limit(10)
            .collect(Collectors.joining("; "));
    return new OperationException(
        "PostgreSQL %s has stopped (%s)"
            .formatted(
                tools.host().version(),
                Isolation.redact(
                    complaints,
                    ServerConfiguration.ofData(configured),
                    configured.resolve("pg_hba.conf"))),
        "see %s".formatted(log));
  }

  @Override
  public void close() {
    postmaster.close();
  }
}
