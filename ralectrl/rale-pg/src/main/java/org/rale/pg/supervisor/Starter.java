package org.rale.pg.supervisor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Text;
import org.rale.pg.archive.Archive;
import org.rale.pg.config.Settings;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.ApplyDelay;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.DrillOptions;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Runner;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rejoin.Divergence;
import org.rale.pg.rejoin.RepeatedReplay;
import org.rale.pg.rejoin.StrayFiles;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Confinement;
import org.rale.pg.rules.model.Data;
import org.rale.pg.server.configuration.ConfigurationKeeper;
import org.rale.pg.server.configuration.OldCron;
import org.rale.pg.server.configuration.SiteHbaLine;
import org.rale.pg.server.data.RecoveryTarget;
import org.rale.pg.server.data.Replacement;
import org.rale.pg.server.data.UnmanagedFiles;
import org.rale.pg.server.fencing.Guard;
import org.rale.pg.site.SiteWork;

/** Starts PostgreSQL below a new guard, whatever an earlier recovery has left in its files. */
final class Starter {
  /** An argument by which a postmaster is recognized as started by rale-pg. */
  static final String SIGNATURE = "recovery_target_action=pause";

  private static final int WAL_READ_SECONDS = 10;

  private final Host host;
  private final DataDirectory data;
  private final WalDirectory wal;
  private final Guard guard;
  private final Archive archive;
  private final SiteWork sites;
  private final ServerLog log;
  private final ConfigurationKeeper configuration;

  /** The state of the data for which a clone was last requested. */
  private @Nullable ControlFile refused;

  Starter(
      Host host,
      WalDirectory wal,
      Guard guard,
      Archive archive,
      SiteWork sites,
      ServerLog log,
      ConfigurationKeeper configuration) {
    this.host = host;
    this.data = host.data();
    this.wal = wal;
    this.guard = guard;
    this.archive = archive;
    this.sites = sites;
    this.log = log;
    this.configuration = configuration;
  }

  /** Returns the value of synchronous_standby_names for a name, a quorum or the empty string. */
  static String syncNames(String name) {
    return name.isEmpty() || name.equals(Command.NOBODY) || name.startsWith("ANY ")
        ? name
        : '"' + name + '"';
  }

  /** Reverses {@link #syncNames}. */
  static String unquoted(String value) {
    boolean single = value.startsWith("\"") && value.indexOf('"', 1) == value.length() - 1;
    return single ? value.substring(1, value.length() - 1) : value;
  }

  void start(Command.Start start, long fencesSeen) throws IOException, OperationException {
    ControlFile control =
        prepare(start.source(), start.syncNames(), start.usesArchive(), start.confinement());
    ApplyDelay.keep(host, /* standby= */ true);
    requireHarmlessReplay(control);
    archive.beginOnOwnTimeline(mayHaveDiverged(control));
    data.markStarting(control);
    keepFromStrayFiles(control);
    if (host.settings().cloneCommand().isEmpty()
        && !new Replacement(host).isRemovable()
        && Disk.read(data.file("backup_label")).contains("\nLABEL: pgBackRest")) {
      host.log()
          .warn(
              "the data is a restored backup, and all later commits will be replayed: to go back to"
                  + " a point in time, use rale-pg restore");
    }
    List<String> overrides = new ArrayList<>();
    // Replay needs at least the values with which the WAL was written.
    for (Map.Entry<String, Long> required : control.required().entrySet()) {
      String name = required.getKey();
      if (Text.number(host.configured(name)) < required.getValue()) {
        overrides.add(name + "=" + required.getValue());
      }
    }
    overrides.add("restore_command=" + archive.wrapper());
    launch(overrides, start.confinement(), fencesSeen);
  }

  /**
   * Requests a clone instead of a recovery that would falsify a database. The rules start such a
   * server again only if it may have the only copy of a commit, or if the request is withdrawn.
   */
  private void requireHarmlessReplay(ControlFile control) throws IOException, OperationException {
    if (control.equals(refused)) {
      return;
    }
    Optional<String> harm = RepeatedReplay.requestClone(host, control);
    if (harm.isPresent()) {
      refused = control;
      throw new OperationException(harm.get(), "wait for the clone");
    }
  }

  /** No primary can be asked yet, and a later timeline could give a stray file to a table. */
  private void keepFromStrayFiles(ControlFile control) throws IOException {
    long timeline = wal.timeline(control);
    if (archive.hasCommand()
        && data.hasCrashedOn(timeline)
        && new StrayFiles(host).mayBeReused(control, timeline)) {
      archive.stayOnOwnTimeline();
      host.log()
          .warn(
              "a crash may have left files whose numbers another server can reuse, so no later"
                  + " timeline is restored from the archive until this server has been rewound");
    }
  }

  /**
   * Returns whether pg_wal may have records that the cluster's timeline lacks. A standby that ends
   * at or before the fork must know that timeline from the start, or it would fetch such records
   * from the archive.
   */
  private boolean mayHaveDiverged(ControlFile control) throws IOException {
    if (data.isFreshCopy(control)) {
      return false;
    }
    if (data.role(control) != Data.Role.STANDBY) {
      return true;
    }
    Position lastPage = wal.scan(control).end();
    long fork = archive.knownSharedUpTo(lastPage.timeline());
    return fork < lastPage.lsn()
        || (fork < lastPage.lsn() + control.pageSize()
            && hasRecordFrom(new Position(lastPage.timeline(), fork), control));
  }

  /**
   * A WAL receiver leaves old bytes in the rest of a page, so it takes a checksum to tell. Returns
   * true if in doubt.
   */
  private boolean hasRecordFrom(Position start, ControlFile control) throws IOException {
    List<String> command = Divergence.dumpCommand(host, start, control.segmentSize(), "--limit=1");
    return !Divergence.hasMetEndOfWal(
        new Runner(host).run(WAL_READ_SECONDS, command.toArray(String[]::new)));
  }

  void resume(Command.Resume resume, long fencesSeen) throws IOException, OperationException {
    ControlFile control =
        prepare(
            null,
            resume.syncNames(),
            /* usesArchive= */ !resume.confinement().drill(),
            resume.confinement());
    if (control.state() != ControlFile.State.SHUT_DOWN || Files.exists(data.file("backup_label"))) {
      throw new OperationException(
          "the database was not shut down cleanly, so it must start in recovery");
    }
    data.markPrimary();
    data.forgetCrash();
    try {
      Disk.deleteEntry(data.file("standby.signal"));
      launch(List.of(), resume.confinement(), fencesSeen);
      if (host.settings().watchdog() != null) {
        guard.awaitArmed(fencesSeen);
      }
    } finally {
      if (guard.pid() == 0) {
        data.leaveStandbySignal();
      }
    }
  }

  private ControlFile prepare(
      @Nullable Address source, String syncNames, boolean usesArchive, Confinement confinement)
      throws IOException, OperationException {
    if (guard.isRunning() || !Processes.killPostgres(data.path())) {
      throw new OperationException(
          "cannot start PostgreSQL while its previous processes are running");
    }
    RecoveryTarget.requireNone(data);
    data.restrictPermissions();
    new UnmanagedFiles(data.path()).putBack();
    ControlFile control = requireStartable();
    host.setConfinement(confinement);
    data.removeLockFiles();
    sites.prepareStart();
    Disk.deleteEntry(data.file("recovery.signal"));
    Disk.deleteEntry(data.file(DataDirectory.REPLACED_MARK));
    Disk.deleteEntry(data.file(DataDirectory.PRECAUTION_MARK));
    // A promotion request that the last postmaster did not act on.
    Disk.deleteEntry(data.file("promote"));
    wal.removeHistoriesAbove(wal.timeline(control));
    AutoConf conf = data.autoConf();
    // The crash recovery that pg_rewind runs reads the files, and not our command line.
    conf.set("wal_log_hints", "on");
    conf.set("full_page_writes", "on");
    conf.set("primary_conninfo", host.primaryConninfo(source));
    conf.set("synchronous_standby_names", syncNames(syncNames));
    if (conf.get(ServerCommands.GRANT) != null) {
      conf.set(ServerCommands.GRANT, "0");
    }
    archive.setCommand(host.configured("restore_command", ""));
    archive.use(usesArchive);
    return control;
  }

  private ControlFile requireStartable() throws IOException, OperationException {
    Settings settings = host.settings();
    if (data.hasOtherVersion()) {
      throw new OperationException(
          "the data directory is for PostgreSQL %s, but bin_directory has %s"
              .formatted(data.version(), host.version()),
          "correct bin_directory in %s; after pg_upgrade of the primary, run rale-pg reinit on each standby"
              .formatted(settings.file()));
    }
    if (data.has(Sibling.INCOMPLETE)) {
      throw new OperationException(
          "a rewind or clone is incomplete", "the data must be cloned from a primary");
    }
    String configured = host.configured("data_directory");
    if (!Disk.real(Path.of(configured)).equals(Disk.real(data.path()))) {
      throw new OperationException(
          "postgresql.conf in %s names another data_directory, %s"
              .formatted(data.path(), configured),
          "remove that line");
    }
    if (data.resetTrace().isRecorded()) {
      ResetStart.prepare(host);
    }
    ControlFile control = data.control();
    if (control.minimalWal() && data.resetTrace().isFound(control)) {
      throw new OperationException("pg_resetwal has just reset the WAL", "see rale-pg list");
    } else if (control.minimalWal()) {
      throw new OperationException(
          "no standby can follow a database that ran with wal_level minimal",
          "set wal_level to replica and max_wal_senders to 10, remove any standby.signal, and run once as %s: %s --single -D %s template1"
              .formatted(Host.user(), host.program("postgres"), data.path()));
    }
    if (!Files.isWritable(settings.socketDirectory())) {
      throw new OperationException(
          "PostgreSQL cannot create its socket in socket_directory, %s"
              .formatted(settings.socketDirectory()),
          "create it, and give %s write permission".formatted(Host.user()));
    }
    return control;
  }

  private void launch(List<String> overrides, Confinement confinement, long fencesSeen)
      throws IOException, OperationException {
    Settings settings = host.settings();
    List<String> options = new ArrayList<>(overrides);
    // A target or trigger left by a restore would promote the server without the lock.
    if (host.version() < 16) {
      options.add("promote_trigger_file=");
    }
    RecoveryTarget.SETTINGS.forEach(name -> options.add(name + "="));
    options.add(SIGNATURE);
    options.addAll(settings.serverOptions(host.version()));
    if (confinement.portShift() != 0) {
      options.addAll(OldCron.options(host));
    }
    options.addAll(DrillOptions.of(confinement, settings.address()));
    if (confinement.drill() || host.remote().own().isPaired()) {
      SiteHbaLine.prepareStart(configuration, confinement.drill());
    }
    List<String> command = new ArrayList<>();
    command.addAll(List.of(host.program("postgres"), "-D", data.path().toString()));
    options.forEach(option -> command.addAll(List.of("-c", option)));
    log.markStart();
    configuration.launching();
    // See Observer.hasRecoveryFailed.
    Disk.deleteEntry(data.file("postmaster.opts"));
    archive.forgetFailure();
    guard.start(command, log.file(), fencesSeen);
  }
}
