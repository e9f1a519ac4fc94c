package org.rale.pg.sim;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Answer;
import org.rale.agentkeys.ArchiveBacklog;
import org.rale.agentkeys.KeptSlots;
import org.rale.agentkeys.LsnRanges;
import org.rale.agentkeys.NearMisses;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Confinement;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.SessionState;
import org.rale.pg.rules.model.Wal;

/** Carries out the commands of an agent, and reports on its server. */
final class Polls {
  /** How long a command waits for its setting to appear in the session. */
  private static final long RELOAD_WAIT_MS = 500;

  private static final String BACKLOG = new ArchiveBacklog(1, 0, 0, LsnRanges.ALL).encode();

  private final AgentProcess agent;
  private final Machine machine;
  private final World world;
  private long foundInArchive;
  private long scanFrom;
  private long scanEndsAt;
  private String lastTraced = "";

  /** The run of PostgreSQL whose databases the agent examines, and when that ends. */
  private @Nullable Postgres examining;

  private long examinationEndsAt;

  Polls(AgentProcess agent) {
    this.agent = agent;
    machine = agent.machine;
    world = machine.world;
  }

  void begin(List<Command> commands) {
    next(() -> proceed(commands, 0));
  }

  private void next(Runnable step) {
    if (machine.has(Trouble.POLLS_HANG) && world.dice.chance(0.5)) {
      world.saw(Seen.POLL_HUNG);
      hang(step);
    } else if (machine.has(Trouble.COMMANDS_FAIL) && world.dice.chance(0.1)) {
      agent.after(world.dice.between(100, 2000), step);
    } else if (machine.has(Trouble.POLLS_SLOW)) {
      agent.after(1000, step);
    } else if (isFrozen()) {
      awaitThaw(step, world.now() + 1000);
    } else {
      agent.after(
          machine.postgres != null && machine.postgres.hung ? 1000 : world.dice.latency(6), step);
    }
  }

  private boolean isFrozen() {
    return machine.postgres != null && machine.postgres.frozen;
  }

  private void awaitThaw(Runnable step, long timeoutAt) {
    agent.after(
        World.TICK_MS,
        isFrozen() && world.now() < timeoutAt ? () -> awaitThaw(step, timeoutAt) : step);
  }

  private void hang(Runnable step) {
    agent.after(250, machine.has(Trouble.POLLS_HANG) ? () -> hang(step) : step);
  }

  private void proceed(List<Command> commands, int index) {
    String failure = "";
    if (index < commands.size()) {
      failure = execute(commands.get(index));
      world.trace(machine, commands.get(index), failure);
      if (failure.isEmpty()) {
        Runnable rest = () -> proceed(commands, index + 1);
        if (machine.has(Trouble.RELOADS_IGNORED)
            && machine.postgres != null
            && machine.postgres.autoConf.isUnloaded()) {
          agent.after(RELOAD_WAIT_MS, rest);
        } else {
          next(rest);
        }
        return;
      }
    }
    AgentInput report = new AgentInput.Polled(look(failure));
    next(() -> agent.deliver(report));
  }

  /** Returns why the command failed; empty if it did not. */
  private String execute(Command command) {
    Postgres postgres = machine.postgres;
    Resets.judge(machine, command);
    switch (command) {
      case Command.Start start -> {
        String failure = start(start.source(), start.syncNames(), false, start.confinement());
        if (failure.isEmpty()) {
          machine.postgres.recovery.useArchive = start.usesArchive();
        }
        return failure;
      }
      case Command.Resume resume -> {
        return start(null, resume.syncNames(), true, resume.confinement());
      }
      case Command.Reload _ -> {
        machine.loaded = machine.configured;
        machine.policy = SharedChanges.policy(machine);
        world.saw(Seen.RELOADED);
        agent.deliver(
            new AgentInput.Reloaded(machine.policy, new Answer(Answer.Outcome.DONE, "reloaded")));
      }
      case Command.NoteRebind _ -> machine.addresses.restarts();
      case Command.ScanArchive(long from) -> {
        scanFrom = from;
        world.scannedAt = world.now();
        scanEndsAt = world.in(0, 100);
      }
      case Command.Confirm(boolean standby) -> {
        if (standby && machine.disk != null) {
          machine.disk.role = Data.Role.STANDBY;
          machine.disk.crashedOn = 0;
        }
      }
      case Command.StopArchiver _ -> {
        if (postgres != null) {
          postgres.stopArchiver();
        }
      }
      case Command.Stop _ when postgres == null -> {}
      case Command.Stop _,
          Command.Drain _,
          Command.RestartArchiver _,
          Command.EndSenders _,
          Command.PromptStandbys _,
          Command.Disconnect _,
          Command.Follow _,
          Command.Grant _,
          Command.Detach _,
          Command.SetSyncNames _,
          Command.StartStandIn _,
          Command.StopStandIn _,
          Command.EndReaders _,
          Command.UseArchive _,
          Command.Promote _ -> {
        return postgres == null ? "PostgreSQL is not running" : execute(command, postgres);
      }
    }
    return "";
  }

  private String execute(Command command, Postgres postgres) {
    if (command instanceof Command.Stop || command instanceof Command.Drain) {
      postgres.stopOrderedBy = agent;
    }
    if (machine.has(Trouble.COMMANDS_FAIL) && world.dice.chance(0.5)) {
      return "PostgreSQL refuses the command";
    }
    boolean written = postgres.autoConf.write(command);
    if (machine.has(Trouble.COMMANDS_IGNORED) && world.dice.chance(0.5)) {
      return "";
    }
    if (written) {
      reload(command, postgres);
      return "";
    }
    Startup recovery = postgres.recovery;
    switch (command) {
      case Command.Stop _ -> stop(postgres);
      case Command.Drain drain -> {
        stop(postgres);
        postgres.drain(drain, agent);
      }
      case Command.EndSenders end -> {
        postgres.logicalSender = false;
        for (Link link : List.copyOf(postgres.senders)) {
          if (!end.except().contains(link.name)) {
            link.close();
            postgres.senders.remove(link);
          }
        }
      }
      case Command.RestartArchiver _ -> postgres.restartArchiver();
      case Command.UseArchive(boolean use) -> recovery.useArchive = use;
      case Command _
          when !postgres.answersAgent()
              && !(command instanceof Command.Promote && postgres.isWarm()) -> {
        return "PostgreSQL does not answer";
      }
      case Command.Disconnect disconnect -> postgres.disconnect(disconnect.client());
      case Command.StartStandIn _ -> {
        if (machine.has(Trouble.NO_FREE_SENDER)) {
          return "max_wal_senders is exceeded";
        }
        postgres.syncCommit.startStandIn();
      }
      case Command.StopStandIn _ -> postgres.syncCommit.endStandIn();
      case Command.EndReaders _ -> {
        if (world.now() < recovery.blockedUntil) {
          world.saw(Seen.READERS_ENDED);
        }
        recovery.blockedUntil = 0;
      }
      case Command.PromptStandbys _ -> machine.relieve(Trouble.REPLY_MISSED);
      case Command.Promote(long timeline) -> {
        if (!hasDeadline() || machine.guard == null || machine.guard.isStopped()) {
          return "the guard did not confirm the deadline";
        }
        postgres.disk.role = Data.Role.PRIMARY;
        if (!postgres.isInRecovery()) {
          return "recovery is not in progress";
        }
        recovery.promote(timeline, false);
        world.faults.aim(Faults.Moment.PROMOTING, machine);
      }
      case Command.Start _,
          Command.Resume _,
          Command.Reload _,
          Command.NoteRebind _,
          Command.ScanArchive _,
          Command.Confirm _,
          Command.StopArchiver _,
          Command.Follow _,
          Command.Grant _,
          Command.Detach _,
          Command.SetSyncNames _ ->
          throw new IllegalStateException(command + " has been executed already");
    }
    return "";
  }

  private void stop(Postgres postgres) {
    if (postgres.isWritable()) {
      world.pooler.primaryStops();
    }
    agent.contracts.interrupts(postgres);
    postgres.stop();
  }

  private void reload(Command command, Postgres postgres) {
    if (command instanceof Command.Detach) {
      world.faults.aim(Faults.Moment.DETACHING, machine);
    }
    postgres.autoConf.reload();
    if (command instanceof Command.Follow) {
      postgres.recovery.wake();
    } else if (command instanceof Command.SetSyncNames) {
      world.faults.aim(Faults.Moment.SYNC_NAMES_SET, machine);
    }
  }

  private boolean hasDeadline() {
    return machine.deadline != Action.Deadline.NONE && machine.clock() < machine.deadline;
  }

  private String start(
      @Nullable Address source, String syncNames, boolean resume, Confinement confinement) {
    if (machine.postgres != null) {
      return "PostgreSQL is already running";
    }
    agent.contracts.starts(resume);
    machine.disk.markIfCrashed();
    if (resume) {
      machine.disk.role = Data.Role.PRIMARY;
      machine.disk.crashedOn = 0;
      if (!hasDeadline()) {
        return "the deadline has passed";
      }
    }
    machine.recoveryFailed = false;
    machine.report = null;
    machine.relieve(Trouble.SHARED_MEMORY_REMOVED);
    machine.guard = new Guard(machine);
    machine.postgres = new Postgres(machine, source, syncNames);
    machine.addresses.started();
    machine.postgres.confined = confinement.drill();
    machine.confinement = confinement;
    if (resume && machine.disk.damaged) {
      machine.recoveryFailed = true;
      machine.postgres.end();
    } else if (resume) {
      machine.postgres.open(machine.disk.log.timeline(), true);
    }
    return "";
  }

  private Report look(String failure) {
    Disk disk = machine.disk;
    Postgres postgres = machine.postgres;
    boolean scanning = scan();
    Server server = new Server.Empty();
    Data data = Data.NONE;
    if (disk != null && disk.pending != null) {
      server = new Server.Undecided(disk.pending.id());
    } else if (disk != null && disk.role == Data.Role.RESET && postgres == null) {
      server = new Server.Stopped(Server.Ending.IN_RECOVERY, false, false, 0);
      data = Data.afterReset(disk.system);
    } else if (disk != null) {
      server =
          postgres != null
              ? postgres.look()
              : new Server.Stopped(
                  disk.ending,
                  machine.recoveryFailed,
                  disk.unloggedRows && disk.role == Data.Role.UNMANAGED,
                  world.plan.archive() ? disk.unarchived() : 0);
      long highest = Math.max(disk.highestTimeline, foundInArchive);
      data =
          new Data(
              disk.system,
              wal(server, disk),
              highest,
              disk.role,
              disk.hasCrashed(postgres != null));
    }
    if (world.isTraced()) {
      String summary = (server + " " + data.role()).replaceAll("vitals=Vitals[^]]*], |=\\d+", "");
      if (!summary.equals(lastTraced)) {
        world.trace(machine, "sees " + summary, data.wal().end().encode());
      }
      lastTraced = summary;
    }
    boolean examined = examine(server);
    List<Problem> warnings = world.overwrites.warnings(machine);
    if (examined && postgres.sortsDifferently()) {
      warnings.add(Problem.of(ProblemCode.COLLATION_CHANGED, "a collation has another version"));
    }
    Report.Notes notes =
        new Report.Notes(
            List.of(),
            machine.settings,
            "",
            archived(server),
            warnings,
            "",
            machine.has(Trouble.REMOTE_APPLY),
            new KeptSlots(List.of(), false, true, machine.retention),
            machine.crowding,
            machine.addresses.addTo(machine.inventory),
            NearMisses.NONE);
    return new Report(
        server,
        data,
        sessions(server).with(machine.addresses.look()),
        machine.reinit || (machine.disk != null && machine.disk.overwritten),
        machine.world.overwrites.consent(machine),
        scanning,
        examined,
        failure,
        notes);
  }

  /** Returns whether all databases have been examined. */
  private boolean examine(Server server) {
    if (server.answers() && examining != machine.postgres) {
      examining = machine.postgres;
      // Where the verdict matters, it may come after the server is ready to take the lock.
      long longestMs = examining.sortsDifferently() ? world.plan.ttlMs() / 2 : 300;
      examinationEndsAt = world.now() + 50 + world.now() % longestMs;
      examining.hasBeenExaminable = true;
    }
    return examining != null && examining == machine.postgres && world.now() >= examinationEndsAt;
  }

  /** The rules ask only whether a backlog is on record, so it always lacks the same WAL. */
  private Report.Archived archived(Server server) {
    return world.plan.archive() && server instanceof Server.Primary
        ? new Report.Archived(0, BACKLOG, false, 0)
        : Report.Archived.UNKNOWN;
  }

  private SessionState sessions(Server server) {
    if (!server.answers()) {
      return SessionState.UNTROUBLED;
    }
    SessionState.Logins logins = SessionState.Logins.WORK;
    if (machine.has(Trouble.CONNECTIONS_EXHAUSTED)) {
      logins = SessionState.Logins.AT_LIMIT;
    } else if (machine.has(Trouble.SHARED_MEMORY_REMOVED)) {
      logins = SessionState.Logins.LACK_SHARED_MEMORY;
    } else if (machine.has(Trouble.LOGINS_FAIL)) {
      logins = SessionState.Logins.FAIL;
    }
    long waitMs = server instanceof Server.Primary ? machine.postgres.syncCommit.sampleWaitMs() : 0;
    return new SessionState(waitMs, logins, "");
  }

  private Wal wal(Server server, Disk disk) {
    long end = disk.log.end();
    long lsn =
        switch (server) {
          case Server.Primary _ -> end;
          case Server.Standby _ -> machine.postgres.recovery.visibleEnd();
          case Server.Stopped _ when disk.ending == Server.Ending.CLEAN -> end - Log.RECORD;
          case Server.Stopped _,
              Server.Unavailable _,
              Server.Empty _,
              Server.Foreign _,
              Server.Undecided _ ->
              end - end % Log.PAGE;
        };
    return new Wal(new Position(disk.log.timeline(), lsn), disk.log.stint().forks);
  }

  /** Advances the scan of the archive, and returns whether it is still under way. */
  private boolean scan() {
    if (scanFrom == 0 || !world.plan.archive()) {
      return false;
    }
    if (world.now() < scanEndsAt || machine.has(Trouble.RESTORE_HANGS)) {
      return true;
    }
    for (long timeline = scanFrom; world.archivedHistories.contains(timeline); timeline++) {
      foundInArchive = Math.max(foundInArchive, timeline);
    }
    scanFrom = 0;
    return false;
  }
}
