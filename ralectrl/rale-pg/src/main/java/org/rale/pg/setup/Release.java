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
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.rale.owner.Owner;
import org.rale.owner.Root;
import org.rale.pg.admin.SiteRefusal;
import org.rale.pg.config.ClientSettings;
import org.rale.pg.config.Settings;
import org.rale.pg.config.SettingsFile;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.rules.Policy;
import org.rale.pg.server.configuration.ArchiveCommand;
import org.rale.pg.server.configuration.SiteRule;
import org.rale.pg.server.data.RecoveryTarget;
import org.rale.pg.server.session.Row;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.server.site.SiteDirectory;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.ConfigurationStore;
import org.rale.pg.store.StoreChannel;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.postgres.SharedConfiguration;
import org.rale.postgres.Update;
import org.rale.ralectrl.client.Deadline;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.tls.TlsFiles;
import org.rale.request.ErrorCode;
import org.slf4j.helpers.NOPLogger;

/**
 * The command release: ends rale-pg's control of one server, and leaves it running with plain
 * streaming replication. The primary comes last, so no agent is left that could promote another.
 */
public final class Release {
  /** Without its file, the agent can't be started by accident. */
  private static final String RETIRED = ".released";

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
          Sibling.REINIT,
          Sibling.CONF_TESTED,
          Sibling.CONF_STARTED,
          Sibling.LOCK);

  /** The settings that name where PostgreSQL writes, with their defaults. */
  private static final Map<String, String> OUTPUTS =
      Map.of("log_directory", "log", "stats_temp_directory", "pg_stat_tmp");

  private static final Path PGBOUNCER = Path.of("/etc/pgbouncer/pgbouncer.ini");
  private static final String USUAL_SOCKETS = "/var/run/postgresql";
  private static final int START_SECONDS = 86_400;
  private static final Duration STREAM = Duration.ofMinutes(1);

  private final Path config;
  private final Settings settings;
  private final ClusterStore store;
  private final ConfigurationStore configuration;
  private final SetupListener listener;
  private final RetainedFiles files;

  /**
   * What the released server is now.
   *
   * @param detached whether it is a standby without a source
   */
  public record Result(String node, boolean standby, boolean detached) {
    public String role() {
      return standby ? "standby" : "primary";
    }

    public String text() {
      if (detached) {
        return """
        %s is a plain standby that accepts only reads, and receives no more WAL. Nothing starts it
        after a reboot. When all servers here are released, run rale-pg site remove at the other site.
        """
            .formatted(node);
      }
      return """

      %s is a plain %s, with asynchronous replication. Nothing starts it after a reboot.
      %s
      """
          .formatted(
              node,
              role(),
              standby
                  ? "Run rale-pg release on any other standby, and then on the primary."
                  : "To hand the servers to Patroni or to systemd, see ADOPTION.md.");
    }
  }

  private Release(Path config, Settings settings, StoreChannel channel, SetupListener listener) {
    this.config = config;
    this.settings = settings;
    this.store = new ClusterStore(channel, settings.cluster());
    this.configuration = new ConfigurationStore(channel, settings.cluster());
    this.listener = listener;
    this.files = new RetainedFiles(settings, listener);
  }

  /**
   * Releases the local server. It can be repeated after an interruption. The process becomes the
   * owner of the data.
   */
  public static Result run(Path named, boolean confirmed, SetupListener listener) throws Failure {
    Path config = named.toAbsolutePath().normalize();
    Path retired = Disk.withSuffix(config, RETIRED);
    Settings settings =
        Settings.read(
            (Files.notExists(config) || DraftSettings.isTemplate(config)) && Files.exists(retired)
                ? retired
                : ClientSettings.read(config).serverFile());
    try (StoreChannel channel = new StoreChannel(settings.storeWithMembers(), listener::warn)) {
      return new Release(config, settings, channel, listener).run(confirmed);
    } catch (IOException e) {
      throw Failure.failed(
          OperationException.of(e).text(), "Correct that, and repeat the command.");
    } catch (OperationException e) {
      throw Failure.failed(e.text(), "Correct that, and repeat the command.");
    }
  }

  private ClusterState readCluster() throws Failure {
    try {
      return store.read();
    } catch (Failure e) {
      throw e.code() != ErrorCode.NO_LEADER
          ? e
          : Failure.of(
              e.exitCode(),
              e.code(),
              e.text(),
              e.details(),
              "Only the store can show that no other server will be promoted. If its machines"
                  + " cannot return, follow \"The majority is lost\" in OPERATIONS.md first.");
    }
  }

  private Result run(boolean confirmed) throws Failure, IOException, OperationException {
    ClusterState planned = readCluster();
    check(planned);
    requireReadable();
    warnOfWhatEnds();
    if (!confirmed) {
      listener.confirm(
          "PostgreSQL on %s will be restarted without rale-pg, and %s."
              .formatted(
                  settings.node(),
                  yieldsToOtherSite(planned)
                      ? "as a standby that receives no more WAL"
                      : "the cluster will have no automatic failover any more"));
    }
    ClusterState state = store.read();
    check(state);
    boolean primary = isPrimary(state);
    boolean detached = yieldsToOtherSite(state);
    // A repetition on the primary finds the keys deleted.
    boolean follows = !primary && state.has(Key.SYSTEM);
    if (state.has(Key.SYSTEM) && !state.has(Key.PAUSE) && !detached) {
      // A released standby would not follow another primary.
      if (!store.write(
          Update.NONE.ifUnchanged(state, Key.PRIMARY, Key.LAST).put(Key.PAUSE, settings.node()))) {
        throw Failure.failed(
            "the primary has just changed, so nothing was done",
            "See rale-pg list, and try again.");
      }
      listener.changed("paused the cluster");
    }
    retireAgent();
    Optional<Owner> owner = Owner.along(settings.dataDirectory());
    if (owner.isPresent()) {
      Root.become(owner.get());
    }
    Host host = new Host(withLastingSocket(), NOPLogger.NOP_LOGGER);
    pinArchiveCommand(host.data());
    removeSiteLogin(host.data());
    if (!pgCtl(host, "status").succeeded()) {
      prepareFiles(host, primary, detached);
      if (follows) {
        // A former primary that lost power has none.
        host.data().leaveStandbySignal();
      }
      files.copy();
      start(host);
      if (movesSocket(host)) {
        listener.warn(
            "PostgreSQL's socket moves from "
                + settings.socketDirectory()
                + " to "
                + host.settings().socketDirectory());
      }
    } else {
      // Release 0.4 has left a running server that still depends on them.
      files.copy();
      if (!pgCtl(host, "reload").succeeded()) {
        throw new OperationException("could not reload PostgreSQL");
      }
      if ((movesSocket(host) && !Files.exists(host.socket())) || !outputsToMove().isEmpty()) {
        throw refusal(
            "PostgreSQL has its socket, log or statistics in a directory that disappears with RALE",
            "Stop PostgreSQL, and repeat the command, which moves them and starts it.");
      }
    }
    files.adaptPooler(PGBOUNCER);
    TlsFiles tls = settings.serverTls();
    if (tls != null && files.credentials().contains(tls.certificate())) {
      listener.warn(
          "PostgreSQL's certificates are no longer renewed: replace them before they expire");
    }
    boolean standby = awaitService(host, detached);
    if (follows && !standby) {
      throw refusal(
          "it accepts writes, but is not the cluster's primary",
          "Stop it at once, and create standby.signal in its data directory.");
    }
    for (Sibling file : AGENT_FILES) {
      Disk.unmark(host.data().beside(file));
    }
    // The mark goes last, because it keeps an agent that is started after all from promoting.
    Disk.delete(host.data().beside(Sibling.SITE));
    if (primary || (detached && others(store.read()).isEmpty())) {
      store.deleteAll();
    } else {
      store.write(Update.NONE.delete(ClusterState.SERVER + settings.node()));
    }
    return new Result(settings.node(), standby, detached);
  }

  /** Comes before the question, because the applications may have to be redirected first. */
  private void warnOfWhatEnds() {
    if (settings.httpPort().number() != 0) {
      listener.warn(
          "the agent's health checks end, so HAProxy or a load balancer that uses them will send no"
              + " client to "
              + settings.node()
              + ": give it the primary's address without them, as \"Leaving rale-pg\" in"
              + " ADOPTION.md shows");
    }
    if (hasBackups()) {
      listener.warn(
          "the daily backups and their expiry end with the primary's agent, but WAL is still"
              + " archived, so the repository keeps growing: schedule pgbackrest backup yourself");
    }
    if (!settings.onPromote().isEmpty() || !settings.onDemote().isEmpty()) {
      listener.warn(
          "on_promote and on_demote no longer run: if they move an address, assign it to the"
              + " primary yourself");
    }
  }

  private boolean hasBackups() {
    try {
      return configuration.instructions().policy() != null;
    } catch (Failure e) {
      // An agent that may not read the schedule takes no backups.
      return false;
    }
  }

  /** The agent's unit may have a group that PostgreSQL's user lacks. */
  private void requireReadable() throws Failure {
    Account owner = Account.owning(settings.dataDirectory());
    for (Path file : files.credentials()) {
      if (!owner.test("-r", file)) {
        throw refusal(
            "the user %s can't read %s, of which PostgreSQL needs a copy"
                .formatted(owner.name(), file),
            "Let that user read it, and repeat the command.");
      }
    }
  }

  private Settings withLastingSocket() throws Failure {
    if (!files.belongsToRale(settings.socketDirectory())) {
      return settings;
    }
    String directory = Files.isWritable(Path.of(USUAL_SOCKETS)) ? USUAL_SOCKETS : "/tmp";
    Map<String, String> values =
        new TreeMap<>(SettingsFile.read(Disk.withSuffix(config, RETIRED)).values());
    values.put("socket_directory", directory);
    return Settings.of(SettingsFile.of(config, values).withoutStoreCredentials());
  }

  private boolean movesSocket(Host host) {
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

  private boolean isPrimary(ClusterState state) {
    return state.lastHolder().equals(settings.node()) && !yieldsToOtherSite(state);
  }

  /** Returns whether even this site's last primary would be a second one if it wrote (P-17). */
  static boolean yieldsToOtherSite(ClusterState state) {
    return state.site().hasNoLeader() || SiteRefusal.staysOut(state);
  }

  private Set<String> others(ClusterState state) {
    Set<String> others = new TreeSet<>(state.missing());
    state.members().forEach(member -> others.add(member.name()));
    others.remove(settings.node());
    return others;
  }

  private void check(ClusterState state) throws Failure {
    Member self = state.member(settings.node());
    Set<String> others = others(state);
    if (yieldsToOtherSite(state) && !state.isRestored()) {
      if (state.has(Key.PRIMARY) || state.site().isChoosing()) {
        throw refusal("the site is changing its role", "Wait until rale-pg list shows the result.");
      } else if (self != null
          && self.state() != Member.State.REPLICA
          && self.state() != Member.State.DEAD) {
        throw refusal("this server is neither a standby nor stopped", "See rale-pg list.");
      }
    } else if (state.site().isPaired() && !state.isRestored()) {
      throw refusal(
          "the cluster has a second site, whose login and slots would stay for ever",
          "Run rale-pg site remove first.");
    } else if (settings.policy().mode() == Policy.Mode.STRICT) {
      throw refusal(
          "in mode strict, commits would wait for the released standbys",
          "Set synchronous_mode = on in rale-pg.conf on every server, and run rale-pg reload"
              + " --all.");
    } else if (isPrimary(state) && !others.isEmpty()) {
      throw refusal(
          "the primary must come last",
          "Run rale-pg release on "
              + String.join(", ", others)
              + " first, or rale-pg forget for a server that is gone.");
    } else if (state.isRestored()
        || (self != null && !(isPrimary(state) ? self.acceptsWrites() : self.streaming()))) {
      throw refusal(
          "this server is neither the running primary nor streaming", "See rale-pg list.");
    }
  }

  private Failure refusal(String reason, String hint) {
    return Failure.failed(settings.node() + " was not released: " + reason, hint);
  }

  private void retireAgent() throws Failure {
    Path data = settings.dataDirectory();
    if (Service.stop(config, data, Account.owning(data))) {
      listener.changed("stopped the agent and PostgreSQL");
    }
    if (settings.file().equals(config)) {
      Account.owning(Disk.parent(config)).rename(config, Disk.withSuffix(config, RETIRED));
      listener.changed("renamed " + config + " to " + Disk.name(config) + RETIRED);
    }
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
      String without = SiteRule.in(text, /* paired= */ false);
      if (!without.equals(text)) {
        Disk.replace(rules, without.getBytes(StandardCharsets.ISO_8859_1));
      }
    }
  }

  private void prepareFiles(Host host, boolean primary, boolean detached)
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
    settings.sslOptions().stream()
        .map(option -> option.split("=", 2))
        .forEach(pair -> values.put(pair[0], pair[1]));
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

  private void start(Host host) throws IOException, OperationException {
    Path log = host.data().beside(Sibling.SERVER_LOG);
    listener.waiting("starting PostgreSQL");
    if (!pgCtl(host, "start", "-t", Integer.toString(START_SECONDS), "-l", log.toString())
        .succeeded()) {
      throw new OperationException("PostgreSQL did not start: see " + log);
    }
    listener.changed("started PostgreSQL, which logs to " + log);
  }

  private static Runner.Output pgCtl(Host host, String... arguments) throws IOException {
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
  private static boolean awaitService(Host host, boolean detached) throws OperationException {
    try (SqlSession session = SqlSession.openRegular(host, SqlSession.DATABASE)) {
      Deadline deadline = Deadline.in(STREAM);
      while (true) {
        Row row =
            session.row(
                "select pg_is_in_recovery() as standby, exists (select from pg_stat_wal_receiver"
                    + " where status = 'streaming') as streaming, pg_sleep(0.1)");
        if (detached || !row.isTrue("standby") || row.isTrue("streaming")) {
          return row.isTrue("standby");
        } else if (deadline.isOver()) {
          throw new OperationException(
              "the standby does not stream: see " + host.data().beside(Sibling.SERVER_LOG));
        }
      }
    } catch (SQLException e) {
      throw new OperationException("could not check the server: " + SqlSession.describe(e));
    }
  }
}
