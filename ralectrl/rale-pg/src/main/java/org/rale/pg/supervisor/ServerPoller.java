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
      warnings.add(
          0,
          reinitRequest.warning(last.server() instanceof Server.Primary, host.data().isIntact()));
    }
    String notRecovered =
        last.data().role() == Data.Role.HALF_REWOUND ? host.data().whyNotRecovered() : "";
    if (!notRecovered.isEmpty()) {
      warnings.add(
          0,
          Problem.of(
              ProblemCode.RESTORE_NOT_UNDONE,
              "could not recover the former database: " + notRecovered,
              "correct the cause, and run rale-pg restore --to latest --in-place; while the archive"
                  + " lacks commits, any restore gives them up"));
    }
    if (!observer.failure().isEmpty()) {
      warnings.add(0, Problem.of(ProblemCode.TASK_FAILED, observer.failure()));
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
      if ((command instanceof Command.Start || command instanceof Command.Resume)
          && observer.hasFailedToStart()) {
        configuration.recoverFromFailedStart();
      }
      Monitor monitor = observer.monitor();
      if (command instanceof Command.Follow follow) {
        slots.settings().follow(follow.source(), false, cluster);
      } else if (command instanceof Command.Start start && start.source() != null) {
        slots.settings().follow(start.source(), true, cluster);
      } else if (command instanceof Command.SetSyncNames names
          && monitor != null
          && slots.anticipate(names.name(), cluster)) {
        monitor.postmaster().reload();
      }
      execute(command, monitor, fencesSeen);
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
    boolean reloads =
        command instanceof Command.Follow
            || command instanceof Command.Grant
            || command instanceof Command.Detach
            || command instanceof Command.SetSyncNames;
    if (monitor == null) {
      configuration.ensureLoadable();
    } else if (reloads
        && configuration.ensureReloadable(new ServerCommands(host, monitor)::wouldApplyFiles)) {
      monitor.postmaster().reload();
    }
  }

  private void execute(Command command, @Nullable Monitor monitor, long fencesSeen)
      throws IOException, SQLException, OperationException {
    if (command instanceof Command.Start start) {
      starter.start(start, fencesSeen);
    } else if (command instanceof Command.Resume resume) {
      starter.resume(resume, fencesSeen);
    } else if (command instanceof Command.NoteRebind rebind) {
      listenWatch.noteRebind(rebind.items());
    } else if (command instanceof Command.UseArchive use) {
      archive.use(use.use());
    } else if (command instanceof Command.ScanArchive scan) {
      if (monitor == null) {
        archive.setCommand(host.configured("restore_command", ""));
      }
      archive.scan(scan.from(), background, () -> inputs.accept(new AgentInput.ServerChanged()));
    } else if (command instanceof Command.Confirm confirm) {
      if (confirm.standby()) {
        host.data().markStandby();
      }
      backgroundMaintenance.setConfirmed(true);
    } else if (monitor != null) {
      executeOnRunning(command, monitor, fencesSeen);
    } else if (!(command instanceof Command.Stop
        || command instanceof Command.StopArchiver
        || command instanceof Command.EndSenders)) {
      throw new OperationException("PostgreSQL has exited in the meantime", "see its log");
    }
  }

  private void executeOnRunning(Command command, Monitor monitor, long fencesSeen)
      throws IOException, SQLException, OperationException {
    ServerCommands commands = new ServerCommands(host, monitor);
    monitor.setMaintenanceDeferred(true);
    if (command instanceof Command.Stop) {
      commands.stop();
    } else if (command instanceof Command.StopArchiver) {
      monitor.postmaster().stopArchiver();
    } else if (command instanceof Command.RestartArchiver) {
      monitor.postmaster().restartArchiver();
    } else if (command instanceof Command.Drain drain) {
      new Drain(host, monitor, wal).run(drain).ifPresentOrElse(inputs, commands::stop);
    } else if (command instanceof Command.EndSenders end) {
      monitor.endSenders(end.except());
    } else if (command instanceof Command.Disconnect disconnect) {
      commands.disconnect(disconnect.client());
    } else if (command instanceof Command.Follow follow) {
      commands.set("primary_conninfo", host.primaryConninfo(follow.source()));
    } else if (command instanceof Command.PromptStandbys) {
      commands.promptStandbys();
    } else if (command instanceof Command.Grant grant) {
      commands.grant(grant.term());
    } else if (command instanceof Command.Detach) {
      commands.detach();
    } else if (command instanceof Command.SetSyncNames names) {
      commands.setSyncNames(Starter.syncNames(names.name()));
    } else if (command instanceof Command.StartStandIn) {
      standIn.start();
    } else if (command instanceof Command.StopStandIn) {
      standIn.stop();
    } else if (command instanceof Command.EndReaders) {
      commands.endReaders();
    } else if (command instanceof Command.Promote promote) {
      archive.enforce(monitor.postmaster().startup());
      commands.promote(promote.timeline(), wal, guard, fencesSeen);
    } else {
      throw new IllegalArgumentException("unknown command " + command);
    }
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
