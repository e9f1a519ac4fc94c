package org.rale.pg.supervisor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ArchiveBacklog;
import org.rale.agentkeys.ArchiveRetention;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.NearMisses;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.UnloggedTables;
import org.rale.pg.archive.Archive;
import org.rale.pg.archive.ArchiveLag;
import org.rale.pg.archive.BackgroundArchiving;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.configuration.Configuration;
import org.rale.pg.server.session.LoginRoles;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.server.slots.ArchiveSlot;
import org.rale.pg.server.slots.Slots;
import org.rale.pg.site.SiteLogin;

/** The routine work on one run of PostgreSQL that needs a session. Only the poll thread uses it. */
final class SqlMaintenance {

  /** Lets the guard keep its ten questions a second out of a standby's log. */
  private static final String QUIET_LEASE =
      """
      do $$ begin
        if current_setting('log_replication_commands')::boolean
            and not has_parameter_privilege('%1$s', 'log_replication_commands', 'set') then
          %2$s grant set on parameter log_replication_commands to "%1$s";
        end if;
      end $$
      """;

  /** Whether a statement such as DROP DATABASE waits for the other sessions of this one to end. */
  private static final String IN_THE_WAY =
      """
      select case when exists (select from pg_stat_get_activity(null)
          where state = 'active' and pid <> pg_backend_pid() and query ~* '\\mdatabase\\M')
        then exists (select from pg_lock_status() l, pg_stat_get_activity(pg_backend_pid()) a
          where l.classid = 1262 and l.objid = a.datid and l.mode in ('AccessExclusiveLock', 'ShareLock'))
        end
      """;

  /** A time in the future is from before the clock was set back, and so is the earlier one. */
  private static final String ARCHIVE_FAILURE =
      """
      select last_failed_wal from pg_stat_archiver
        where last_failed_time is not null and (last_archived_time is null
          or (last_failed_time <= clock_timestamp(), last_failed_time)
            > (last_archived_time <= clock_timestamp(), last_archived_time))
      """;

  private static final String ARCHIVER_IDLE_SECONDS =
      """
      select extract(epoch from now() - greatest(last_archived_time, pg_postmaster_start_time()))::int
        from pg_stat_archiver
      """;

  private final Host host;
  private final Monitor monitor;
  private final WalDirectory wal;
  private final Slots slots;
  private final Archive archive;
  private final SiteLogin siteRole;
  private final Executor background;
  private final DamageWatch damage;
  private final Subscriptions subscriptions;
  private final SettingsWatch settingsWatch;
  private final WraparoundWatch wraparound;
  private final ConfigurationSurvey survey;
  private final Interval roleInterval = new Interval(5000);

  /** DROP DATABASE waits for 5 s. */
  private final Interval yieldInterval = new Interval(1000);

  private final Interval archiveInterval = new Interval(500);
  private final Interval retentionInterval = new Interval(2000);
  private final Interval checkInterval = new Interval(5000);
  private final Interval reportInterval = new Interval(20_000);
  private final Map<String, Problem> warnings = new TreeMap<>();
  private @Nullable BackgroundArchiving archiving;
  private long unarchivedSeconds = Text.UNKNOWN;
  private ArchiveRetention retention = ArchiveRetention.UNKNOWN;
  private boolean hasRole;
  private boolean hasAllTablespaces;
  private String reportedLoad = "";
  private String databases = "";
  private String durabilityRisks = "";
  private Inventory inventory = Inventory.NONE;

  /** The revision of the last request for a switchover or a survey. */
  private long listedFor;

  private interface Task {
    void run(SqlSession session) throws IOException, SQLException;
  }

  SqlMaintenance(
      Host host,
      Monitor monitor,
      WalDirectory wal,
      Slots slots,
      Archive archive,
      SiteLogin siteRole,
      Executor background) {
    this.slots = slots;
    this.damage = new DamageWatch(host.data());
    this.subscriptions = new Subscriptions(host, monitor.postmaster()::hasLockedLogin, background);
    this.settingsWatch = new SettingsWatch(host, subscriptions);
    this.wraparound = new WraparoundWatch(host, monitor.postmaster(), background);
    this.survey = new ConfigurationSurvey(host, background);
    this.host = host;
    this.monitor = monitor;
    this.wal = wal;
    this.archive = archive;
    this.siteRole = siteRole;
    this.background = background;
  }

  boolean belongsTo(Monitor other) {
    return monitor.equals(other);
  }

  /** Returns what is known of the archive, if the server is or was the primary in this run. */
  Report.Archived archived(Data data, ClusterState cluster, boolean shutDown) {
    return archiving == null
        ? Report.Archived.UNKNOWN
        : archiving.progress(data.wal(), cluster, unarchivedSeconds, shutDown || !wal.isLarge());
  }

  /** Ends the work in the background, because the server has stopped. */
  void close() {
    siteRole.close();
    if (archiving != null) {
      archiving.close();
    }
  }

  /** Returns the notes for a report, with these warnings added. */
  Report.Notes notes(
      Report.Archived archived, List<Problem> more, int crowding, NearMisses freezes) {
    Configuration configuration = monitor.configuration();
    List<Problem> all = new ArrayList<>(warnings.values());
    all.addAll(more);
    monitor.failure().ifPresent(all::add);
    ConfigurationSurvey.Texts settings = survey.texts();
    return new Report.Notes(
        configuration == null ? List.of() : configuration.pendingRestart(),
        settings.summary(),
        settings.details(),
        archived,
        List.copyOf(all),
        durabilityRisks,
        settingsWatch.durability().awaitsReplay(),
        slots.kept().with(retention),
        crowding,
        inventory,
        freezes);
  }

  /** Returns whether the last check found the directory of each tablespace in the catalog. */
  boolean hasAllTablespaces() {
    return hasAllTablespaces;
  }

  /** Returns {@link SharedCatalogs#databases}; empty before the first check. */
  String databases() {
    return databases;
  }

  /** Does what is due. */
  void run(Report report, ClusterState cluster) {
    Configuration configuration = monitor.configuration();
    boolean primary = report.server() instanceof Server.Primary;
    boolean promoting = !primary && cluster.holder().equals(host.settings().node());
    slots.observe(report, cluster);
    if (promoting) {
      attempt("end the slot sync worker", slots::endSynchronization);
    } else if (!primary && report.server() instanceof Server.Running running) {
      watchSlot(running, cluster);
    }
    if (configuration == null || promoting || !report.server().answers()) {
      return;
    }
    if (primary && !hasRole && roleInterval.due()) {
      attempt("create the replication role", this::createRole);
    }
    if (primary && yieldInterval.due()) {
      attempt("make way for DROP DATABASE", this::makeWay);
    }

    if (monitor.isMaintenanceDeferred() || (!primary && cluster.has(Key.SUSPECT))) {
      return;
    }
    if (siteRole.isDue()) {
      attempt(
          "keep the login of the other site",
          session -> siteRole.maintain(session, primary, cluster));
      warn("remote senders", siteRole.warning());
    }
    if (primary && archiveInterval.due() && !cluster.servers().isEmpty()) {
      attempt("complete the archive", session -> completeArchive(session, report.data(), cluster));
    }
    if (slots.isDue(report, cluster, configuration)) {
      attempt(
          "maintain the replication slots",
          session -> slots.maintain(session, monitor.postmaster(), report, cluster, configuration));
      replaceWarnings("slot ", slots.warnings());
      listSlots(primary);
    }
    if (subscriptions.hasNews()) {
      checkInterval.reset();
    }
    if (checkInterval.due() || !configuration.loadedAt().equals(reportedLoad)) {
      attempt("check the archive", session -> checkArchive(session, configuration, primary));
      attempt("remove the name from postmaster.opts", session -> removeRecordedName());
      attempt("check the tablespaces", session -> checkTablespaces(session, primary));
      attempt(
          "check the databases and their settings",
          session -> checkCatalogs(session, configuration, primary));
      int crashes = ((Server.Running) report.server()).vitals().crashes();
      attempt("look for bad pages", session -> warn("bad pages", damage.check(session, crashes)));
    }
    if (retentionInterval.due()) {
      checkRetention(configuration, primary ? null : ArchiveBacklog.of(cluster));
    }
    if (reportInterval.due() || !configuration.loadedAt().equals(reportedLoad)) {
      reportedLoad = configuration.loadedAt();
      if (primary && hasRole) {
        attempt("restore the rights of the replication role", this::createRole);
      }
      if (primary && hasRole && host.settings().policy().fast() && host.version() >= 15) {
        attempt(
            "keep the short lease out of the log",
            session ->
                session.query(
                    QUIET_LEASE.formatted(host.settings().replicationUser(), SqlSession.AUDITED)));
      }
      attempt("read the settings", session -> survey.ask(session, configuration));
    }
    survey.refresh(cluster);
  }

  /**
   * Watches a standby's slot without a session, because a standby may need WAL before it accepts
   * one.
   */
  private void watchSlot(Server.Running server, ClusterState cluster) {
    if (server instanceof Server.Unavailable state
        && (state.writable() || state.cause() != Server.Cause.STARTING)) {
      return;
    }
    try {
      if (slots.settings().watch(server, monitor.postmaster(), cluster)) {
        monitor.postmaster().reload();
      }
      warnings.remove("primary_slot_name");
    } catch (IOException e) {
      warn(
          "primary_slot_name",
          Problem.taskFailed("set primary_slot_name", OperationException.of(e).text()));
    }
  }

  /**
   * On a snapshot of the data directory, pg_ctl restart would start a second server of this name.
   */
  private void removeRecordedName() throws IOException {
    Path file = host.data().file("postmaster.opts");
    String options = Disk.read(file);
    String name = " \"-c\" \"cluster_name=" + host.settings().node() + "\"";
    if (options.contains(name)) {
      Disk.overwrite(file, options.replace(name, ""));
    }
  }

  /** The next login waits for the statement's lock, and so is not in its way. */
  private void makeWay(SqlSession session) throws SQLException {
    if (session.row(IN_THE_WAY).isTrue()) {
      monitor.session().close();
    }
  }

  private void createRole(SqlSession session) throws SQLException {
    LoginRoles.provide(session, host.settings().replicationUser());
    hasRole = true;
  }

  /** A switchover must also know of a slot that was created just before it was requested. */
  void prepareReport(Server server, ClusterState cluster, UnloggedSurvey unlogged) {
    boolean primary = server instanceof Server.Primary;
    long request =
        Math.max(cluster.get(Key.SWITCHOVER).revision(), cluster.get(Key.SURVEY).revision());
    if (primary && request != 0 && request != listedFor) {
      listedFor = request;
      listSlots(/* primary= */ true);
    }
    if (inventory.version() > 0) {
      inventory = inventory.withUnlogged(primary ? unlogged.poll(cluster) : UnloggedTables.UNASKED);
    }
  }

  private void listSlots(boolean primary) {
    attempt("list the replication slots", session -> inventory = slots.inventory(session, primary));
  }

  /** A standby streams without a tablespace for as long as nothing is written to it. */
  private void checkTablespaces(SqlSession session, boolean primary)
      throws IOException, SQLException {
    List<String> missing = new ArrayList<>();
    for (ResultRow row :
        session.query("select oid, spcname from pg_tablespace where oid >= 16384")) {
      if (!host.data().layout().hasTablespace(row.text("oid"))) {
        missing.add(row.text("spcname"));
      }
    }
    hasAllTablespaces = missing.isEmpty();
    warn(
        "tablespaces",
        missing.isEmpty()
            ? null
            : Problem.of(
                ProblemCode.TABLESPACE_MISSING,
                "the files of tablespace " + String.join(", ", missing) + " are missing",
                "mount or restore them, or run rale-pg "
                    + (primary ? "switchover" : "reinit here")));
  }

  private void checkCatalogs(SqlSession session, Configuration configuration, boolean primary)
      throws SQLException {
    SharedCatalogs catalogs = SharedCatalogs.read(session);
    databases = catalogs.databases();
    replaceWarnings(
        "commits ", settingsWatch.check(session, catalogs, configuration.loadedAt(), primary));
    durabilityRisks = settingsWatch.durability().summary();
    replaceWarnings("age ", primary ? wraparound.check(session, catalogs) : Map.of());
  }

  private void completeArchive(SqlSession session, Data data, ClusterState cluster)
      throws IOException, SQLException {
    if (archiving == null) {
      archiving =
          BackgroundArchiving.of(
              host, session, monitor.postmaster()::wakeArchiver, archive::restore, background);
    }
    warn("archive gap", archiving.advance(session, data, cluster));
  }

  private void checkRetention(Configuration configuration, @Nullable ArchiveBacklog backlog) {
    retention = backlog == null ? ArchiveRetention.UNKNOWN : ArchiveRetention.NONE;
    if (backlog != null && configuration.archives()) {
      attempt(
          "check the slot for the archive",
          session -> retention = ArchiveSlot.retention(session, backlog));
    }
  }

  private void checkArchive(SqlSession session, Configuration configuration, boolean primary)
      throws SQLException {
    Problem warning = null;
    if (!primary && configuration.cleansArchive()) {
      warning =
          Problem.of(
              ProblemCode.ARCHIVE_CLEANUP_UNSAFE,
              "archive_cleanup_command deletes WAL that a backup or another standby may need",
              "remove it, unless only this server uses the archive");
    } else if (primary && configuration.archives()) {
      for (ResultRow failed : session.query(ARCHIVE_FAILURE)) {
        if (Files.exists(wal.status(failed.text() + ".ready"))) {
          List<String> ready = wal.recentlyReady();
          long waiting =
              ready.isEmpty() ? 0 : ready.size() * wal.file(ready.getLast()).toFile().length();
          warning =
              Problem.of(
                  ProblemCode.ARCHIVE_FAILING,
                  "archive_command fails for %s, so WAL accumulates (%s so far)"
                      .formatted(failed.text(), Text.size(waiting)),
                  "correct the error that it writes to PostgreSQL's log; archiving resumes by"
                      + " itself");
        }
      }
    }
    // Without a command, WAL accumulates as well.
    if (primary && archiving != null && archiving.isEnabled()) {
      ArchiveLag lag = ArchiveLag.of(wal, Instant.now());
      unarchivedSeconds = lag.seconds();
      if (warning == null && lag.seconds() > 0) {
        warning = lag.problem(session.row(ARCHIVER_IDLE_SECONDS).number()).orElse(null);
      }
    }
    warn("archive", warning);
  }

  /**
   * A task that fails becomes a warning, unless the session has ended; the next poll shows that. A
   * task that meets a lock keeps its earlier result.
   */
  private void attempt(String purpose, Task task) {
    if (!monitor.session().isOpen()) {
      return;
    }
    try {
      task.run(monitor.session().get());
      warnings.remove(purpose);
    } catch (IOException e) {
      warn(purpose, Problem.taskFailed(purpose, OperationException.of(e).text()));
    } catch (SQLException e) {
      if (SqlSession.endsSession(e)) {
        monitor.session().close();
      } else if (!SqlSession.isLocked(e)) {
        warn(purpose, Problem.taskFailed(purpose, SqlSession.describe(e)));
      }
    }
  }

  /** Replaces the warnings on all topics that have this prefix. */
  private void replaceWarnings(String prefix, Map<String, Problem> found) {
    warnings
        .keySet()
        .removeIf(topic ->
            topic.startsWith(prefix) && !found.containsKey(topic.substring(prefix.length())));
    found.forEach((topic, warning) -> warn(prefix + topic, warning));
  }

  /** Sets the warning on a topic, and logs it if it is new. Null clears it. */
  private void warn(String topic, @Nullable Problem warning) {
    if (warning == null) {
      warnings.remove(topic);
    } else if (warnings.put(topic, warning) == null) {
      host.log().warn(warning.text());
    }
  }
}
