package org.rale.pg.supervisor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Position;
import org.rale.pg.archive.Archive;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.ResetTrace;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.Wal;
import org.rale.pg.server.configuration.Configuration;
import org.rale.pg.server.configuration.ConfigurationKeeper;
import org.rale.pg.server.configuration.LastStart;
import org.rale.pg.server.data.RecoveryTarget;
import org.rale.pg.server.data.Staging;
import org.rale.pg.server.fencing.Guard;

/** Determines the state of the server and its data directory. Only the poll thread uses it. */
final class Observer {
  private static final long ROOM_FOR_RECOVERY = 64 << 20;

  /** How soon the files of the {@code ResetTrace} return if someone removes them. */
  private static final long ARMING_MS = 2000;

  private final Host host;
  private final DataDirectory directory;
  private final Guard guard;
  private final WalDirectory wal;
  private final Archive archive;
  private final ServerLog log;
  private final ConfigurationKeeper files;
  private @Nullable Monitor monitor;
  private @Nullable ControlFile control;
  private @Nullable String diagnosis;
  private boolean hasAnswered;
  private boolean failedToStart;
  private boolean recoveryFailed;
  private @Nullable Boolean archives;
  private boolean unlogged;

  /** The database system that was searched for unlogged relations. */
  private String searched = "";

  /** The state of the data that was last searched for a reset. */
  private @Nullable ControlFile searchedForReset;

  private final Interval arming = new Interval(ARMING_MS);

  /** The parts of a {@link Report} that a poll yields. */
  record Observation(Server server, Data data) {}

  Observer(
      Host host,
      Guard guard,
      WalDirectory wal,
      Archive archive,
      ServerLog log,
      ConfigurationKeeper files) {
    this.host = host;
    this.directory = host.data();
    this.guard = guard;
    this.wal = wal;
    this.archive = archive;
    this.log = log;
    this.files = files;
  }

  /** Returns the monitor of the running server; null if it is stopped. */
  @Nullable Monitor monitor() {
    if (monitor != null && !guard.isRunning()) {
      monitor.session().close();
      Configuration configuration = monitor.configuration();
      archives = configuration == null ? null : configuration.archives();
      diagnosis = guard.postmasterFailed() ? log.diagnose() : null;
      failedToStart = !hasAnswered && (diagnosis != null || files.isBroken());
      if (diagnosis != null) {
        boolean failedInRecovery = hasRecoveryFailed();
        // Some settings, such as max_replication_slots, fail only with this server's data.
        recoveryFailed = failedInRecovery && !LastStart.hadOtherSettings(directory);
        if (failedInRecovery && !recoveryFailed && !hasAnswered) {
          diagnosis +=
              ". Its settings have changed since it last started: undo that or, if the data of a"
                  + " standby is damaged, run rale-pg reinit";
        }
        host.log().warn(diagnosis);
      }
      monitor = null;
    }
    return monitor;
  }

  /**
   * Blames the data for the postmaster's exit if nothing else explains it. The log can't tell,
   * because it may be in any language and place. The postmaster writes postmaster.opts once it has
   * its libraries, memory and sockets.
   */
  private boolean hasRecoveryFailed() {
    return Files.exists(directory.file("postmaster.opts"))
        && !archive.hasFailedFatally()
        && hasRoom()
        && !files.isBroken();
  }

  private boolean hasRoom() {
    try {
      List<Path> places = new ArrayList<>(Disk.list(directory.file("pg_tblspc")));
      places.addAll(List.of(directory.path(), directory.file("pg_wal")));
      return places.stream()
          .filter(Files::exists)
          .allMatch(place -> place.toFile().getUsableSpace() >= ROOM_FOR_RECOVERY);
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns whether the last run of PostgreSQL failed before it admitted the agent. */
  boolean hasFailedToStart() {
    return monitor() == null && failedToStart;
  }

  /** Begins to watch the guard that has just been started or adopted, if there is one. */
  void watch() {
    if (monitor == null && guard.pid() != 0) {
      monitor = new Monitor(host, guard, wal, archive);
      hasAnswered = false;
      arming.reset();
      recoveryFailed = false;
    }
  }

  /** Returns why PostgreSQL last failed, until it has answered again; otherwise empty. */
  String failure() {
    return diagnosis == null ? "" : diagnosis;
  }

  /** Forgets what was known of the data, after a job has changed them. */
  void forget() {
    control = null;
    searchedForReset = null;
    diagnosis = null;
    recoveryFailed = false;
    archives = null;
    unlogged = false;
  }

  /**
   * @param paused whether an administrator may run PostgreSQL by hand
   */
  Observation poll(boolean paused) {
    watch();
    Monitor running = monitor();
    Observation observation;
    if (running != null) {
      ServerSample sample = running.poll();
      observation = new Observation(sample.server(), dataOf(sample));
    } else {
      try {
        observation = stopped(paused);
      } catch (OperationException e) {
        observation = new Observation(new Server.Foreign(e.text()), Data.NONE);
      } catch (IOException e) {
        observation =
            new Observation(new Server.Foreign(OperationException.of(e).text()), Data.NONE);
      }
    }
    return observation;
  }

  private Data dataOf(ServerSample sample) {
    Position end = sample.end();
    if (end == null || control == null) {
      try {
        control = directory.control();
      } catch (IOException | OperationException e) {
        // The read may have been torn. The previous contents serve until the next poll.
      }
    }
    ControlFile known = control;
    if (known == null) {
      return Data.NONE;
    }
    if (end == null) {
      // Recovery changes the control file and backup_label, so they prove nothing while it runs.
      return runningData(known, wal.scanWhileRunning(known), /* primary= */ false);
    }
    diagnosis = null;
    hasAnswered = true;
    searched = known.system();
    if (arming.due()) {
      armResetTrace(known);
    }
    boolean primary = sample.server() instanceof Server.Primary;
    long timeline = primary ? end.timeline() : wal.timelineWhileRunning(known);
    return runningData(known, wal.endingAt(timeline, end.lsn()), primary);
  }

  private void armResetTrace(ControlFile known) {
    try {
      directory.resetTrace().arm(known);
    } catch (IOException e) {
      // A full disk must not disturb a running server. A later poll tries again.
    }
  }

  private boolean wasReset(ControlFile known) throws IOException {
    if (directory.has(Sibling.INCOMPLETE)) {
      return false;
    }
    ResetTrace trace = directory.resetTrace();
    if (!known.equals(searchedForReset) && !trace.isRecorded() && trace.isFound(known)) {
      trace.record(known);
      host.log().warn("pg_resetwal has reset the WAL in " + directory.path());
    }
    // pg_resetwal writes the control file first, and leaves its other traces later.
    searchedForReset = known.minimalWal() ? null : known;
    return trace.isRecorded();
  }

  private Observation stopped(boolean paused) throws IOException, OperationException {
    String undecided = new Staging(host).undecided();
    if (!undecided.isEmpty()) {
      return new Observation(new Server.Undecided(undecided), Data.NONE);
    }
    directory.requireDatabaseOrEmpty();
    if (!directory.hasDatabase()) {
      return new Observation(new Server.Empty(), Data.NONE);
    }
    long pid = Disk.readNumber(directory.file("postmaster.pid"));
    if (!paused && Processes.isPostgres(pid, directory.path())) {
      host.log().warn("stopping a PostgreSQL server that rale-pg did not start, process " + pid);
      Processes.killPostgres(directory.path());
      directory.leaveStandbySignal();
    }
    RecoveryTarget.requireNone(directory);
    ControlFile known;
    try {
      known = directory.control();
    } catch (OperationException e) {
      if (directory.role(false) != Data.Role.HALF_REWOUND) {
        throw e;
      }
      // A clone needs nothing from this directory.
      return new Observation(
          new Server.Stopped(Server.Ending.IN_RECOVERY, false, false, 0),
          new Data(DataDirectory.system(directory.path()), Wal.NONE, 0, Data.Role.HALF_REWOUND));
    }
    control = known;
    if (wasReset(known)) {
      return new Observation(
          new Server.Stopped(Server.Ending.IN_RECOVERY, false, false, 0),
          Data.afterReset(known.system()));
    }
    boolean written = directory.wasWritten(known);
    boolean clean = written && known.state() == ControlFile.State.SHUT_DOWN;
    Data data =
        data(
            known,
            clean ? wal.endingAt(known.timeline(), known.checkpoint()) : wal.scan(known),
            directory.role(known));
    if (clean && !searched.equals(data.system())) {
      searched = data.system();
      unlogged = directory.hasUnloggedRelations();
    }
    Server.Ending ending =
        clean ? Server.Ending.CLEAN : written ? Server.Ending.CRASHED : Server.Ending.IN_RECOVERY;
    int ready = wal.readySegments();
    int unarchived = ready > 0 && archives() ? ready : 0;
    return new Observation(new Server.Stopped(ending, recoveryFailed, unlogged, unarchived), data);
  }

  private Data runningData(ControlFile known, Wal found, boolean primary) {
    Data.Role role = directory.role(primary);
    long highest =
        Math.max(wal.highestTimelineWhileOn(found.end().timeline()), archive.highestTimeline());
    return new Data(known.system(), found, highest, role, !primary && hasCrashed(found, role));
  }

  private Data data(ControlFile known, Wal found, Data.Role role) {
    long highest = Math.max(wal.highestTimeline(), archive.highestTimeline());
    boolean crashed = directory.showsCrash(known) || hasCrashed(found, role);
    return new Data(known.system(), found, highest, role, crashed);
  }

  private boolean hasCrashed(Wal found, Data.Role role) {
    return role != Data.Role.STANDBY && directory.hasCrashedOn(found.end().timeline());
  }

  private boolean archives() throws IOException {
    if (archives == null) {
      try {
        archives =
            !host.configured("archive_mode", "off").equals("off")
                && (!host.configured("archive_command", "").isEmpty()
                    || (host.version() >= 15 && !host.configured("archive_library", "").isEmpty()));
      } catch (OperationException e) {
        archives = false; // The next start reports the broken configuration.
      }
    }
    return archives;
  }
}
