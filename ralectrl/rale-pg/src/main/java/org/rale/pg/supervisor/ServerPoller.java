package org.rale.pg.supervisor;

import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.archive.Archive;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.SessionState;
import org.rale.pg.server.configuration.ConfigurationKeeper;
import org.rale.pg.server.data.Replacement;
import org.rale.pg.server.data.Staging;
import org.rale.pg.server.fencing.Guard;
import org.rale.pg.server.reload.Reload;
import org.rale.pg.server.reload.SettingsReload;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.server.slots.Slots;
import org.rale.pg.site.SiteWork;

/**
 * Carries out polls: runs the commands, polls the server, and starts maintenance. Only the poll
 * thread uses it.
 */
final class ServerPoller {
  private final Host host;
  private final Guard guard;
  private final Archive archive;
  private final SiteWork sites;
  private final ConfigurationKeeper configuration;
  private final SessionPriority priority;
  private final Executor background;
  private final Consumer<AgentInput> inputs;
  private final WalDirectory wal;
  private final Starter starter;
  private final Observer observer;
  private final BackgroundMaintenance backgroundMaintenance;
  private final Slots slots;
  private final StandInProcess standIn;
  private final ReinitRequest reinitRequest;
  private final Reload reload;
  private final UnloggedSurvey unlogged;
  private final ListenWatch listenWatch;
  private @Nullable SqlMaintenance sqlMaintenance;
  private @Nullable SessionProbe sessionProbe;
  private Observer.@Nullable Observation last;
  private Report.Archived archived = Report.Archived.UNKNOWN;
  private boolean frozen;
  private boolean reinit;
  private Consent requested = Consent.NONE;

  ServerPoller(
      Host host,
      Guard guard,
      Archive archive,
      SiteWork sites,
      Replacement replacement,
      ConfigurationKeeper configuration,
      SessionPriority priority,
      Executor background,
      Consumer<AgentInput> inputs)
      throws IOException {
    this.host = host;
    this.guard = guard;
    this.archive = archive;
    this.sites = sites;
    this.configuration = configuration;
    this.priority = priority;
    this.background = background;
    this.inputs = inputs;
    ServerLog log = new ServerLog(host);
    this.wal = new WalDirectory(host.data().file("pg_wal"), background);
    this.starter = new Starter(host, wal, guard, archive, sites, log, configuration);
    this.observer = new Observer(host, guard, wal, archive, log, configuration);
    this.slots = new Slots(host);
    this.standIn =
        new StandInProcess(host, background, () -> inputs.accept(new AgentInput.ServerChanged()));
    this.reinitRequest = new ReinitRequest(host.settings());
    this.reload = new Reload(host, configuration, background, inputs);
    this.unlogged =
        new UnloggedSurvey(host, background, () -> inputs.accept(new AgentInput.ServerChanged()));
    this.listenWatch = new ListenWatch(host, background);
    this.backgroundMaintenance =
        new BackgroundMaintenance(host, log, replacement, configuration, background);
  }

  /**
   * @param fencesSeen {@link Guard#fences} when the poll was requested
   */
  void poll(
      List<Command> commands, SettingsReload.Reader reader, long fencesSeen, ClusterState cluster) {
    // A fence that was requested earlier comes first, even if its thread is late.
    guard.fence(fencesSeen);
    archive.observeData();
    String failure = "";
    for (Command command : commands) {
      // The rules wait for the result of a reload even if an earlier command has failed.
      if (command instanceof Command.Reload) {
        reload(reader, cluster);
      } else if (failure.isEmpty()) {
        failure = attempt(command, fencesSeen, cluster);
      }
    }
    // Read first, so that the data include all that a finished scan has found.
    boolean scanning = archive.isScanning();
    if (last == null || !frozen) {
      last = observer.poll(cluster.has(Key.PAUSE));
    }
    Monitor monitor = last.server() instanceof Server.Running ? observer.monitor() : null;
    observeArchive(last, cluster);
    if (sqlMaintenance != null && (monitor == null || !sqlMaintenance.belongsTo(monitor))) {
      sqlMaintenance.close();
    }
    if (monitor == null) {
      sqlMaintenance = null;
      sessionProbe = null;
    } else if (sqlMaintenance == null || !sqlMaintenance.belongsTo(monitor)) {
      sqlMaintenance =
          new SqlMaintenance(host, monitor, wal, slots, archive, sites.newRole(), background);
      sessionProbe = new SessionProbe(host, monitor, background);
    }
    // Read first, so that the warnings include all that the examination has found.
    boolean examined = monitor != null && backgroundMaintenance.hasExamined(monitor.postmaster());
    List<Problem> warnings = new ArrayList<>(backgroundMaintenance.warnings());
    warnings.addAll(guard.warnings());
    // A clone may be completing the request at this moment.
    if (!frozen) {
      pollRequest(cluster);
    }
    if (reinit) {
      warnings.addFirst(
          reinitRequest.warning(last.server() instanceof Server.Primary, host.data().isIntact()));
    }
    String notRecovered =
        last.data().role() == Data.Role.HALF_REWOUND ? host.data().whyNotRecovered() : "";
    if (!notRecovered.isEmpty()) {
      warnings.addFirst(
          Problem.of(
              ProblemCode.RESTORE_NOT_UNDONE,
              "could not recover the former database: " + notRecovered,
              "correct the cause, and run rale-pg restore --to latest --in-place; while the archive"
                  + " lacks commits, any restore gives them up"));
    }
    if (!observer.failure().isEmpty()) {
      warnings.addFirst(Problem.of(ProblemCode.TASK_FAILED, observer.failure()));
    }
    if (sqlMaintenance != null) {
      sqlMaintenance.prepareReport(last.server(), cluster, unlogged);
    }
    Report.Notes notes =
        sqlMaintenance == null
            ? new Report.Notes(
                List.of(),
                "",
                "",
                archived,
                warnings,
                "",
                true,
                slots.kept(),
                priority.crowding(),
                Inventory.NONE,
                guard.freezes())
            : sqlMaintenance.notes(archived, warnings, priority.crowding(), guard.freezes());

    SessionState sessions =
        sessionProbe == null ? SessionState.UNTROUBLED : sessionProbe.poll(last.server());
    if (monitor != null) {
      sessions = sessions.with(listenWatch.poll(monitor.postmaster(), last.server()));
    }
    Staging.Plan superseding = new Staging(host).awaitingClone(cluster);
    Consent consent = consent(last.data(), superseding, cluster);
    Report report =
        new Report(
            last.server(),
            last.data(),
            sessions,
            reinit || superseding != null || consent instanceof Consent.Used,
            consent,
            scanning,
            examined,
            failure,
            notes);
    inputs.accept(new AgentInput.Polled(report));
    if (sqlMaintenance != null) {
      sqlMaintenance.run(report, cluster);
    }
    backgroundMaintenance.run(
        report.server(), monitor, sqlMaintenance != null && sqlMaintenance.hasAllTablespaces());
    backgroundMaintenance.passStrayFiles(report.server(), report.data());
    backgroundMaintenance.probeSource(report.server(), cluster);
    if (monitor != null && sqlMaintenance != null) {
      backgroundMaintenance.removeArchived(report.data(), cluster);
      backgroundMaintenance.rehearse(
          report.server(), monitor.postmaster(), cluster, sqlMaintenance.databases());
    }
  }

  private void pollRequest(ClusterState cluster) {
    reinit = reinitRequest.isPending();
    requested = reinit ? reinitRequest.consent() : Consent.NONE;
    if (requested instanceof Consent.ToReinit given
        && cluster.get(Key.LAST).revision() > given.lock()
        && !host.data().isOverwritten()) {
      try {
        // Data that are out of service must not return unasked.
        if (last != null
            && last.server() instanceof Server.Stopped
            && !cluster.lastHolder().equals(host.settings().node())) {
          reinitRequest.revokeConsent();
        } else {
          reinitRequest.complete();
        }
        host.log()
            .warn(
                "the primary has changed, so the data are not overwritten: repeat rale-pg reinit"
                    + " --in-place");
      } catch (IOException e) {
        // The rules ignore the request, and the next poll tries again.
      }
    }
  }

  private Consent consent(Data data, Staging.@Nullable Plan superseding, ClusterState cluster) {
    if (data.role() == Data.Role.HALF_REWOUND && host.data().isOverwritten()) {
      return new Consent.Used();
    }
    // No plan has named the commits of a promotion by hand.
    return superseding != null
            && data.role() != Data.Role.UNMANAGED
            && superseding.allowsOverwriting(cluster)
        ? new Consent.ToCutover(superseding.id())
        : requested;
  }

  /** The result of a clean shutdown stays, so that it can be recorded when the lock is released. */
  private void observeArchive(Observer.Observation seen, ClusterState cluster) {
    boolean shutDown =
        seen.server() instanceof Server.Stopped stopped && stopped.ending() == Server.Ending.CLEAN;
    if (!cluster.holder().equals(host.settings().node())
        || !(shutDown || seen.server() instanceof Server.Primary)) {
      archived = Report.Archived.UNKNOWN;
    } else if (sqlMaintenance != null) {
      archived = sqlMaintenance.archived(seen.data(), cluster, shutDown);
    }
  }

  /** Returns the data as last reported. */
  Data data() {
    return last == null ? Data.NONE : last.data();
  }

  /** Makes polls repeat the last observation while a job changes the data directory. */
  void freeze() {
    frozen = true;
    backgroundMaintenance.setConfirmed(false);
  }

  void thaw() {
    frozen = false;
    slots.forget();
    observer.forget();
    backgroundMaintenance.setConfirmed(false);
  }

  void disconnect() {
    Monitor monitor = observer.monitor();
    if (monitor != null) {
      monitor.session().close();
    }
  }

  /** Returns why the command failed; empty if it did not. */
  private String attempt(Command command, long fencesSeen, ClusterState cluster) {
    try {
      observer.watch();
      clearTheWay(command, observer.monitor());
      execute(command, observer.monitor(), fencesSeen, cluster);
      return "";
    } catch (OperationException e) {
      return e.text();
    } catch (IOException e) {
      return OperationException.of(e).text();
    } catch (SQLException e) {
      return "a command to PostgreSQL failed (" + SqlSession.describe(e) + "): see its log";
    }
  }

  /** Reverts the edits of the configuration that would keep a command from working. */
  private void clearTheWay(Command command, @Nullable Monitor monitor) {
    if (monitor == null) {
      configuration.ensureLoadable();
    } else if (needsReload(command)
        && configuration.ensureReloadable(new ServerCommands(host, monitor)::wouldApplyFiles)) {
      monitor.postmaster().reload();
    }
  }

  /** Returns whether a command takes effect through a reload of PostgreSQL's configuration. */
  private static boolean needsReload(Command command) {
    return switch (command) {
      case Command.Follow _, Command.Grant _, Command.Detach _, Command.SetSyncNames _ -> true;
      case Command.Start _,
          Command.Resume _,
          Command.Stop _,
          Command.Drain _,
          Command.StopArchiver _,
          Command.RestartArchiver _,
          Command.EndSenders _,
          Command.NoteRebind _,
          Command.PromptStandbys _,
          Command.Disconnect _,
          Command.StartStandIn _,
          Command.StopStandIn _,
          Command.EndReaders _,
          Command.UseArchive _,
          Command.ScanArchive _,
          Command.Promote _,
          Command.Confirm _,
          Command.Reload _ ->
          false;
    };
  }

  /**
   * @param monitor null unless PostgreSQL runs
   */
  private void execute(
      Command command, @Nullable Monitor monitor, long fencesSeen, ClusterState cluster)
      throws IOException, SQLException, OperationException {
    switch (command) {
      case Command.Start start -> {
        recoverFromFailedStart();
        if (start.source() != null) {
          slots.settings().follow(start.source(), true, cluster);
        }
        starter.start(start, fencesSeen);
      }
      case Command.Resume resume -> {
        recoverFromFailedStart();
        starter.resume(resume, fencesSeen);
      }
      case Command.NoteRebind(List<String> items) -> listenWatch.noteRebind(items);
      case Command.UseArchive(boolean use) -> archive.use(use);
      case Command.ScanArchive(long from) -> {
        if (monitor == null) {
          archive.setCommand(host.configured("restore_command", ""));
        }
        archive.scan(from, background, () -> inputs.accept(new AgentInput.ServerChanged()));
      }
      case Command.Confirm(boolean standby) -> {
        if (standby) {
          host.data().markStandby();
        }
        backgroundMaintenance.setConfirmed(true);
      }
      case Command.Stop _, Command.StopArchiver _, Command.EndSenders _ when monitor == null -> {
        // What these commands would end has ended with PostgreSQL.
      }
      case Command.Stop _ -> commands(monitor).stop();
      case Command.StopArchiver _ -> occupy(monitor).postmaster().stopArchiver();
      case Command.RestartArchiver _ -> occupy(monitor).postmaster().restartArchiver();
      case Command.Drain drain ->
          new Drain(host, occupy(monitor), wal)
              .run(drain)
              .ifPresentOrElse(inputs, commands(monitor)::stop);
      case Command.EndSenders end -> occupy(monitor).endSenders(end.except());
      case Command.Disconnect(Server.Client client) -> commands(monitor).disconnect(client);
      case Command.Follow follow -> {
        slots.settings().follow(follow.source(), false, cluster);
        commands(monitor).set("primary_conninfo", host.primaryConninfo(follow.source()));
      }
      case Command.PromptStandbys _ -> commands(monitor).promptStandbys();
      case Command.Grant(long term) -> commands(monitor).grant(term);
      case Command.Detach _ -> commands(monitor).detach();
      case Command.SetSyncNames(String names) -> {
        if (monitor != null && slots.anticipate(names, cluster)) {
          monitor.postmaster().reload();
        }
        commands(monitor).setSyncNames(Starter.syncNames(names));
      }
      case Command.StartStandIn _ -> {
        occupy(monitor);
        standIn.start();
      }
      case Command.StopStandIn _ -> {
        occupy(monitor);
        standIn.stop();
      }
      case Command.EndReaders _ -> commands(monitor).endReaders();
      case Command.Promote(long timeline) -> {
        archive.enforce(occupy(monitor).postmaster().startup());
        commands(monitor).promote(timeline, wal, guard, fencesSeen);
      }
      case Command.Reload _ ->
          throw new IllegalArgumentException("the poll itself begins a reload");
    }
  }

  private void recoverFromFailedStart() {
    if (observer.hasFailedToStart()) {
      configuration.recoverFromFailedStart();
    }
  }

  /** Fails unless PostgreSQL runs, and defers its maintenance so that a command need not wait. */
  private static Monitor occupy(@Nullable Monitor monitor) throws OperationException {
    if (monitor == null) {
      throw new OperationException("PostgreSQL has exited in the meantime", "see its log");
    }
    monitor.setMaintenanceDeferred(true);
    return monitor;
  }

  private ServerCommands commands(@Nullable Monitor monitor) throws OperationException {
    return new ServerCommands(host, occupy(monitor));
  }

  private void reload(SettingsReload.Reader reader, ClusterState cluster) {
    observer.watch();
    Monitor monitor = observer.monitor();
    if (monitor != null) {
      monitor.setMaintenanceDeferred(false);
    }
    reload.begin(reader, monitor == null ? null : monitor.postmaster(), cluster);
    backgroundMaintenance.repeatRehearsal();
  }
}
