package org.rale.pg.setup;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.config.SettingsFile;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.configuration.ArchiveCommand;
import org.rale.pg.server.configuration.SiteHbaLine;
import org.rale.pg.server.data.RecoveryTarget;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.site.SiteDirectory;
import org.rale.text.Assignments;
import org.slf4j.helpers.NOPLogger;

/** Makes the PostgreSQL of a {@link Release} independent of RALE, once its agent has stopped. */
final class PlainServer {
  private static final List<Sibling> AGENT_FILES =
      List.of(
          Sibling.SERVERS,
          Sibling.BACKUP_SCHEDULE,
          Sibling.INSTANCE,
          Sibling.PROMOTED,
          Sibling.UNMANAGED,
          Sibling.COPIED,
          Sibling.PROBE,
          Sibling.BAD_PAGES,
          Sibling.LOST_SLOTS,
          Sibling.REINIT,
          Sibling.CONF_TESTED,
          Sibling.CONF_STARTED,
          Sibling.LOCK);

  /** The settings that name where PostgreSQL writes, with their defaults. */
  private static final Map<String, String> OUTPUTS =
      Map.of("log_directory", "log", "stats_temp_directory", "pg_stat_tmp");

  private static final String USUAL_SOCKETS = "/var/run/postgresql";
  private static final int START_SECONDS = 86_400;
  private static final Duration STREAM = Duration.ofMinutes(1);

  private final Settings settings;
  private final RetainedFiles files;
  private final SetupListener listener;
  private final Host host;

  /**
   * Call this as the owner of the data.
   *
   * @param retired the name that the agent's settings, formerly {@code config}, have now
   */
  PlainServer(
      Settings settings, Path config, Path retired, RetainedFiles files, SetupListener listener)
      throws Failure, IOException, OperationException {
    this.settings = settings;
    this.files = files;
    this.listener = listener;
    host = new Host(withLastingSocket(config, retired), NOPLogger.NOP_LOGGER);
  }

  /**
   * Starts the server, or reloads one that runs. Returns false if the running server still uses one
   * of RALE's directories.
   *
   * @param follows whether it must be a standby
   * @param detached whether it is to receive no more WAL
   */
  boolean run(boolean primary, boolean follows, boolean detached)
      throws Failure, IOException, OperationException {
    pinArchiveCommand(host.data());
    removeSiteLogin(host.data());
    if (pgCtl("status").succeeded()) {
      // Release 0.4 has left a running server that still depends on them.
      files.copy();
      if (!pgCtl("reload").succeeded()) {
        throw new OperationException("could not reload PostgreSQL");
      }
      return (!movesSocket() || Files.exists(host.socket())) && outputsToMove().isEmpty();
    }
    prepareFiles(primary, detached);
    if (follows) {
      // A former primary that lost power has none.
      host.data().leaveStandbySignal();
    }
    files.copy();
    start();
    if (movesSocket()) {
      listener.warn(
          "PostgreSQL's socket moves from "
              + settings.socketDirectory()
              + " to "
              + host.settings().socketDirectory());
    }
    return true;
  }

  /** Returns the agent's settings, with the socket that the server has from now on. */
  Settings lastingSettings() {
    return host.settings();
  }

  void removeAgentFiles() throws IOException {
    for (Sibling file : AGENT_FILES) {
      Disk.unmark(host.data().beside(file));
    }
    host.data().resetTrace().forget();
    // The mark goes last, because it keeps an agent that is started after all from promoting.
    Disk.delete(host.data().beside(Sibling.SITE));
  }

  private Settings withLastingSocket(Path config, Path retired) throws Failure {
    if (!files.belongsToRale(settings.socketDirectory())) {
      return settings;
    }
    String directory = Files.isWritable(Path.of(USUAL_SOCKETS)) ? USUAL_SOCKETS : "/tmp";
    Map<String, String> values = new TreeMap<>(SettingsFile.read(retired).values());
    values.put("socket_directory", directory);
    return Settings.of(SettingsFile.of(config, values).withoutStoreCredentials());
  }

  private boolean movesSocket() {
    return !host.settings().socketDirectory().equals(settings.socketDirectory());
  }

  private Map<String, String> outputsToMove() {
    Path data = settings.dataDirectory();
    ServerConfiguration present = ServerConfiguration.ofData(data);
    Map<String, String> outputs = new TreeMap<>(OUTPUTS);
    outputs
        .entrySet()
        .removeIf(each -> !files.belongsToRale(present.path(each.getKey(), data, each.getValue())));
    return outputs;
  }

  /** The agent's archive_command depends on DATA.lock, which is about to be removed. */
  private static void pinArchiveCommand(DataDirectory data) throws IOException {
    for (Path file : ServerConfiguration.ofData(data.path()).files()) {
      if (Files.isRegularFile(file)) {
        String text = Files.readString(file, StandardCharsets.ISO_8859_1);
        String pinned = ArchiveCommand.restrictTo(data.path(), text);
        if (!pinned.equals(text) && Files.isWritable(Disk.parent(Disk.real(file)))) {
          Disk.replace(Disk.real(file), pinned.getBytes(StandardCharsets.ISO_8859_1));
        }
      }
    }
  }

  /** A standby can't drop the sites' role, but without its rule that can't log in. */
  private static void removeSiteLogin(DataDirectory data) throws IOException {
    new SiteDirectory(data.path()).removePassword();
    Disk.unmark(data.file(DataDirectory.SITE_REPORT));
    Path rules =
        Disk.real(
            ServerConfiguration.ofData(data.path()).path("hba_file", data.path(), "pg_hba.conf"));
    if (Files.isRegularFile(rules)) {
      String text = Files.readString(rules, StandardCharsets.ISO_8859_1);
      String without = SiteHbaLine.in(text, /* paired= */ false);
      if (!without.equals(text)) {
        Disk.replace(rules, without.getBytes(StandardCharsets.ISO_8859_1));
      }
    }
  }

  private void prepareFiles(boolean primary, boolean detached)
      throws IOException, OperationException {
    DataDirectory data = host.data();
    if (data.has(Sibling.INCOMPLETE) || !data.hasDatabase()) {
      throw new OperationException(
          "a clone or rewind of " + data.path() + " is incomplete, so it can't be started");
    }
    RecoveryTarget.requireNone(data);
    List<String> slots = new ArrayList<>(data.autoConf().ownSlots());
    if (!primary) {
      // Nothing would advance the copies any more.
      slots.addAll(data.autoConf().copiedSlots());
    }
    for (String slot : slots) {
      deleteSlot(data.file("pg_replslot").resolve(slot));
    }
    data.autoConf().release(!primary && !detached);
    // The agent has passed these on the command line.
    Map<String, String> values = new TreeMap<>();
    values.put("port", Integer.toString(settings.address().port()));
    values.put("listen_addresses", settings.listenAddresses());
    values.put("unix_socket_directories", host.settings().socketDirectory().toString());
    values.put("hot_standby", "on");
    values.put("synchronous_standby_names", "");
    RecoveryTarget.SETTINGS.forEach(name -> values.put(name, ""));
    Assignments.forEach(settings.sslOptions(), values::put);
    ServerConfiguration present = ServerConfiguration.ofData(data.path());
    values.putAll(outputsToMove());
    values.entrySet().removeIf(each -> present.unescaped(each.getKey()).equals(each.getValue()));
    for (Map.Entry<String, String> each : values.entrySet()) {
      // ALTER SYSTEM takes precedence over the lines below.
      if (data.autoConf().get(each.getKey()) != null) {
        data.autoConf().set(each.getKey(), each.getValue());
      }
    }
    if (!values.isEmpty()) {
      Path main = Disk.real(data.file("postgresql.conf"));
      String added =
          "\n# Added by rale-pg release.\n"
              + String.join("\n", SharedConfiguration.NONE.with(values, List.of()).settingLines())
              + "\n";
      Disk.replace(
          main,
          (Files.readString(main, StandardCharsets.ISO_8859_1) + added)
              .getBytes(StandardCharsets.ISO_8859_1));
    }
    if (primary) {
      Disk.unmark(data.file("standby.signal"));
    }
    listener.changed("removed rale-pg's settings and replication slots");
  }

  /**
   * PostgreSQL does not start if a slot's directory has lost its file, but it removes a directory
   * whose name ends in ".tmp". It drops a slot in the same way.
   */
  static void deleteSlot(Path slot) throws IOException {
    if (Disk.exists(slot)) {
      Path dropped = Disk.withSuffix(slot, ".tmp");
      Disk.delete(dropped);
      Disk.rename(slot, dropped);
      Disk.delete(dropped);
      Disk.sync(Disk.parent(slot));
    }
  }

  private void start() throws IOException, OperationException {
    Path log = host.data().beside(Sibling.SERVER_LOG);
    listener.waiting("starting PostgreSQL");
    if (!pgCtl("start", "-t", Integer.toString(START_SECONDS), "-l", log.toString()).succeeded()) {
      throw new OperationException("PostgreSQL did not start", "see " + log);
    }
    listener.changed("started PostgreSQL, which logs to " + log);
  }

  private Runner.Output pgCtl(String... arguments) throws IOException {
    List<String> command =
        new ArrayList<>(List.of(host.program("pg_ctl"), "-D", host.data().path().toString()));
    command.addAll(List.of(arguments));
    return new Runner(host)
        .run(START_SECONDS, host.inheritingProcess(command).directory(new File("/")), line -> true);
  }

  /**
   * Waits until the server streams or accepts writes, and returns whether it is a standby.
   *
   * @param detached whether it is enough that it answers
   */
  boolean awaitService(boolean detached) throws OperationException {
    try (SqlSession session = SqlSession.openRegular(host, SqlSession.DATABASE)) {
      Deadline deadline = Deadline.in(STREAM);
      while (true) {
        ResultRow row =
            session.row(
                "select pg_is_in_recovery() as standby, exists (select from pg_stat_wal_receiver"
                    + " where status = 'streaming') as streaming, pg_sleep(0.1)");
        if (detached || !row.isTrue("standby") || row.isTrue("streaming")) {
          return row.isTrue("standby");
        } else if (deadline.isOver()) {
          throw new OperationException(
              "the standby does not stream", "see " + host.data().beside(Sibling.SERVER_LOG));
        }
      }
    } catch (SQLException e) {
      throw new OperationException("could not check the server: " + SqlSession.describe(e));
    }
  }
}
