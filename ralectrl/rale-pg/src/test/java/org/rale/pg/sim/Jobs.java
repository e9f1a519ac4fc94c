package org.rale.pg.sim;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.TaskProgress;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.Wal;
import org.rale.sim.SimFailure;

/** Runs the jobs of an agent. They end with it. */
final class Jobs {
  private static final long BYTES_PER_MS = 100_000;
  private static final long REPORT_MS = 1000;

  private final AgentProcess agent;
  private final Machine machine;
  private final World world;

  /** Counts the jobs that have ended, so that the steps of a cancelled job do nothing. */
  private int ended;

  private @Nullable Job running;

  /** When the last few trial starts were cancelled. */
  private final Deque<Long> cancelledTrials = new ArrayDeque<>();

  Jobs(AgentProcess agent) {
    this.agent = agent;
    machine = agent.machine;
    world = machine.world;
  }

  void begin(Job job) {
    running = job;
    switch (job) {
      case Job.Initdb _ -> then(300, 1500, this::initdb);
      case Job.Checkpoint(int count) -> then(1, 20, () -> checkpoint(machine.postgres, count));
      case Job.TrialStart _ -> then(300, 1500, () -> finish(trialResult()));
      case Job.Inspect inspect -> connect(inspect.source(), this::inspect);
      case Job.SupplyWal supply -> connect(supply.source(), this::supplyWal);
      case Job.Recover recover -> then(100, 2000, () -> recover(recover.fork()));
      case Job.Rewind rewind -> connect(rewind.source(), source -> rewind(source, rewind));
      case Job.CheckClone(Job.Clone clone) ->
          connect(clone.source(), source -> finish(check(source, clone)));
      case Job.Clone clone -> connect(clone.source(), source -> copy(source, clone));
      case Job.Convert(String id) -> then(1, 50, () -> convert(id));
      case Job.Install _ ->
          then(1, 200, () -> finishCutoverStep(world.cutovers.conclude(machine, true)));
      case Job.Revert _ ->
          then(1, 200, () -> finishCutoverStep(world.cutovers.conclude(machine, false)));
    }
  }

  private void convert(String id) {
    if (world.cutovers.beginConversion(machine, id)) {
      then(200, 3000, () -> finishCutoverStep(world.cutovers.endConversion(machine)));
    } else {
      finish(new Job.Result.Refused("nothing is prepared"));
    }
  }

  private void finishCutoverStep(Job.Result result) {
    world.faults.aim(Faults.Moment.CUTTING_OVER, machine);
    finish(result);
  }

  /**
   * Each trial starts a server, so a loop of them would load a machine that may have to take over.
   */
  private void requirePauseBetweenTrials() {
    cancelledTrials.removeIf(time -> world.now() - time > 5000);
    cancelledTrials.add(world.now());
    if (cancelledTrials.size() > 10) {
      throw new SimFailure(machine + " begins and cancels one trial start after another");
    }
  }

  void cancel() {
    if (running instanceof Job.TrialStart) {
      requirePauseBetweenTrials();
    }
    if (running != null) {
      interrupt();
      then(1, 200, () -> finish(new Job.Result.Refused("the job was cancelled")));
    }
  }

  void interrupt() {
    if (running instanceof Job.OfRepair) {
      world.saw(Seen.JOB_INTERRUPTED);
    }
    ended++;
  }

  private void then(long leastMs, long mostMs, Runnable step) {
    int job = ended;
    agent.after(
        world.dice.between(leastMs, mostMs),
        () -> {
          if (job == ended) {
            step.run();
          }
        });
  }

  private void finish(Job.Result result) {
    ended++;
    running = null;
    world.trace(machine, "job ends:", result);
    agent.deliver(new AgentInput.JobEnded(result));
  }

  private Job.Result trialResult() {
    if (machine.has(Trouble.JOBS_FAIL)) {
      return new Job.Result.Refused("there is no room for a scratch cluster");
    }
    return machine.has(Trouble.POSTMASTER_CRASHES)
            || machine.findings.stream()
                .anyMatch(finding -> finding.code() == ProblemCode.CONFIGURATION_INVALID)
        ? new Job.Result.Failed("PostgreSQL would not start")
        : new Job.Result.Done();
  }

  private void initdb() {
    Stint first = new Stint(machine.name, 1, null, true);
    first.end += Log.RECORD;
    world.stints.add(first);
    String system = String.valueOf(7_000_000 + world.now());
    machine.disk =
        new Disk(system, first.upTo(first.end), Data.Role.UNMANAGED, Server.Ending.CLEAN);
    finish(new Job.Result.Done());
  }

  private void checkpoint(@Nullable Postgres postgres, int count) {
    if (postgres == null || postgres != machine.postgres || !postgres.answersAgent()) {
      finish(new Job.Result.Failed("PostgreSQL does not answer"));
    } else if (count == 0) {
      finish(new Job.Result.Done());
    } else if (machine.has(Trouble.CHECKPOINTER_BUSY)) {
      then(100, 100, () -> checkpoint(postgres, count));
    } else {
      long duration =
          world.dice.between(10, machine.has(Trouble.SLOW_CHECKPOINT) ? 6000 : 150)
              + machine.dirtyBuffersMs();
      postgres.syncCommit.beginCheckpoint(duration);
      then(
          duration,
          duration,
          () -> {
            if (postgres == machine.postgres && postgres.acceptsConnections()) {
              postgres.checkpoint();
            }
            checkpoint(postgres, count - 1);
          });
    }
  }

  private void connect(Address address, Consumer<Postgres> work) {
    Machine other = world.machineAt(address);
    boolean mayLogIn = machine.usesSiteLogin(address) == (other.world != world);
    then(
        10,
        machine.reaches(other) ? 100 : 3000,
        () -> {
          Postgres source = other.postgresAt(address);
          if (!isAvailable(source) || source.isInRecovery()) {
            finish(new Job.Result.Refused("the primary does not answer"));
          } else if (machine.has(Trouble.WRONG_PASSWORD) || !mayLogIn) {
            world.saw(Seen.LOGIN_REJECTED);
            finish(new Job.Result.Refused("password authentication failed"));
          } else {
            work.accept(source);
          }
        });
  }

  private boolean isAvailable(@Nullable Postgres source) {
    return source != null
        && source.machine.postgres == source
        && source.acceptsConnections()
        && machine.reaches(source.machine);
  }

  private void inspect(Postgres source) {
    Wal theirs = source.disk.log.wal();
    boolean commits = false;
    if (machine.disk != null) {
      Log own = machine.disk.log;
      boolean sameNumber =
          machine.disk.role == Data.Role.UNMANAGED && theirs.endOn(own.timeline()) != 0;
      commits =
          own.hasCommitAfter(own.wal().forkFrom(theirs).lsn())
              || (sameNumber && own.hasCommitAfter(own.stint().start()));
    }
    boolean endsAtFork = machine.disk != null && endsAtFork(machine.disk, source.disk);
    if (endsAtFork && machine.disk.role == Data.Role.UNMANAGED) {
      machine.disk.role = Data.Role.PRIMARY;
    }
    finish(
        new Job.Result.Inspected(
            theirs,
            source.disk.oldest,
            Math.max(source.disk.streamable(), source.disk.renamedFork),
            commits,
            machine.disk != null && differsBeforeFork(machine.disk, source.disk),
            endsAtFork));
  }

  /** Only where a timeline is in doubt does this see more than the history files. */
  private boolean endsAtFork(Disk own, Disk source) {
    Position fork = own.log.wal().forkFrom(source.log.wal());
    boolean compared =
        own.role == Data.Role.UNMANAGED || world.store.state().isAbandoned(fork.timeline());
    return own.system.equals(source.system)
        && (own.ending != Server.Ending.IN_RECOVERY || hasCrashed())
        && own.log.position().equals(fork)
        && !(hasCrashed() && own.strayFiles)
        && !machine.has(Trouble.JOBS_FAIL)
        && (!compared || (fork.lsn() > source.oldest && source.log.contains(own.log)));
  }

  private boolean hasCrashed() {
    return machine.disk.hasCrashed(machine.postgres != null);
  }

  private void supplyWal(Postgres source) {
    Disk disk = machine.disk;
    if (disk.consistentAt > source.disk.log.end()) {
      source.write(1);
    }
    // The model has not streamed the segments before that one.
    if (Startup.canStream(disk, source.disk) && disk.log.recordEnd() < source.disk.renamedFork) {
      disk.log = source.disk.log.cut(source.disk.renamedFork);
    }
    finish(new Job.Result.Done());
  }

  /** Single-user mode ends with a shutdown record on the old timeline. */
  private void recover(Position fork) {
    Disk disk = machine.disk;
    if (machine.postgres != null
        || !disk.isUsable()
        || fork.isAfter(disk.log.position())
        || machine.has(Trouble.JOBS_FAIL)) {
      finish(new Job.Result.Failed("crash recovery failed"));
      return;
    }
    noteRecovery(disk, fork);
    disk.markIfCrashed();
    Stint ending =
        new Stint(machine.name, disk.log.timeline(), disk.log.complete(), disk.log.stint().managed);
    ending.end += Log.RECORD;
    disk.log = ending.upTo(ending.end);
    disk.redo = ending.end;
    disk.ending = Server.Ending.CLEAN;
    disk.unloggedRows = false;
    finish(new Job.Result.Done());
  }

  private void noteRecovery(Disk disk, Position fork) {
    if (disk.ending == Server.Ending.IN_RECOVERY) {
      world.saw(Seen.STANDBY_RECOVERED);
    }
    if (disk.strayFiles && disk.log.position().equals(fork)) {
      world.saw(Seen.STRAY_FILES_REWOUND);
    }
  }

  /** This needs the segment on both servers, and can't read the last page of a stopped standby. */
  private boolean differsBeforeFork(Disk own, Disk source) {
    Position fork = own.log.wal().forkFrom(source.log.wal());
    long end = own.log.recordEnd();
    if (own.ending == Server.Ending.IN_RECOVERY
        && (machine.postgres == null || !machine.postgres.answersAgent())) {
      end -= end % Log.PAGE;
    }
    end = Math.min(end, fork.lsn());
    return own.system.equals(source.system)
        && world.store.state().isAbandoned(fork.timeline())
        && end > Math.max(own.oldest, source.oldest)
        && end <= source.log.end()
        && own.log.shared(source.log) < end;
  }

  /** Like pg_rewind, this trusts the history files and the source's control file. */
  private void rewind(Postgres source, Job.Rewind job) {
    Disk disk = machine.disk;
    long fork = disk.log.wal().forkFrom(source.disk.log.wal()).lsn();
    boolean recovers = hasCrashed() && disk.ending != Server.Ending.CLEAN;
    boolean idle =
        source.rewindTimeline() == disk.log.timeline()
            || (fork >= disk.log.recordEnd() && !recovers);
    if (machine.postgres != null) {
      finish(new Job.Result.Refused("PostgreSQL is running"));
    } else if (!disk.isUsable()
        || machine.has(Trouble.JOBS_FAIL)
        || fork < disk.oldest
        || (recovers && disk.log.end() < fork)
        || (idle && (recovers || disk.ending != Server.Ending.IN_RECOVERY))) {
      machine.suspect = true;
      finish(new Job.Result.Failed("pg_rewind failed"));
    } else if (idle) {
      finish(new Job.Result.Done());
    } else if (hasCopiedDatabase(source, fork)) {
      refuseToMiscopy();
    } else {
      if (recovers) {
        noteRecovery(disk, job.fork());
      }
      KeptData.rewinds(machine, source.disk.log, job, fork);
      if (world.sites != null) {
        world.sites.data.rewinds(machine, source);
      }
      disk.role = Data.Role.HALF_REWOUND;
      world.faults.aim(Faults.Moment.COPYING, machine);
      transfer(
          TaskProgress.Task.REWIND,
          source,
          () -> {
            if (!isAvailable(source)) {
              finish(new Job.Result.Failed("the connection was lost"));
              return;
            }
            if (hasCopiedDatabase(source, fork)) {
              refuseToMiscopy();
              return;
            }
            install(source, fork);
            // The source's next record may lie behind a page header.
            machine.disk.consistentAt++;
            world.saw(Seen.REWOUND);
            finish(new Job.Result.Done());
          });
    }
  }

  /** A random run decides without its dice, so that a seed's faults don't depend on this. */
  private boolean hasCopiedDatabase(Postgres source, long fork) {
    for (Log part = source.disk.log; part != null && part.end() > fork; part = part.stint().base) {
      if (part.stint().templateChanged > fork) {
        return true;
      }
    }
    return !world.plan.faults().isEmpty() && fork / Log.RECORD % 11 == 0;
  }

  private void refuseToMiscopy() {
    machine.suspect = true;
    finish(new Job.Result.NeedsClone("the primary has copied a database"));
  }

  private Job.Result check(Postgres source, Job.Clone job) {
    if (Overwrites.isRefused(machine, source, job)) {
      return new Job.Result.Refused("it has commits that the primary lacks");
    }
    return machine.halfFull && !job.overwrites()
        ? new Job.Result.NoRoom("the disk is half full")
        : new Job.Result.Done();
  }

  private void copy(Postgres source, Job.Clone job) {
    if (machine.postgres != null) {
      finish(new Job.Result.Refused("PostgreSQL is running"));
      return;
    }
    Job.Result checked = check(source, job);
    if (!(checked instanceof Job.Result.Done)) {
      finish(checked);
      return;
    }
    if (!job.overwrites() || machine.disk == null) {
      KeptData.clones(machine, source.disk, job);
      if (world.sites != null) {
        world.sites.data.replaces(machine, source, job.keep());
      }
    } else if (source.machine.world == world
        && SyncCommit.parse(source.syncCommit.configured()).contains(machine.name)) {
      connect(job.source(), later -> copy(later, job));
      return;
    } else {
      world.overwrites.clones(machine, source);
    }
    long start = source.disk.log.end();
    world.faults.aim(Faults.Moment.COPYING, machine);
    transfer(
        TaskProgress.Task.CLONE,
        source,
        () -> {
          if (!isAvailable(source) || machine.has(Trouble.JOBS_FAIL)) {
            finish(new Job.Result.Failed("pg_basebackup failed"));
            return;
          }
          world.saw(machine.disk == null ? Seen.CLONED : job.keep() ? Seen.KEPT : Seen.RECLONED);
          install(source, start);
          machine.reinit = false;
          finish(new Job.Result.Done());
        });
  }

  /** Copies the data with reports of progress, and ends early if the source has stopped. */
  private void transfer(TaskProgress.Task task, Postgres source, Runnable end) {
    long ms =
        machine.copyMs > 0
            ? machine.copyMs
            : world.dice.between(1, world.dice.chance(0.2) ? 50 : 4000);
    transfer(new TaskProgress(task, 0, ms * BYTES_PER_MS), source, end);
  }

  private void transfer(TaskProgress progress, Postgres source, Runnable end) {
    long left = progress.total() - progress.done();
    if (left == 0 || source.machine.postgres != source) {
      end.run();
      return;
    }
    // Over a slow link, the copy would take up to an hour.
    long rate = machine.has(Trouble.SLOW_LINK) ? BYTES_PER_MS / 1000 : BYTES_PER_MS;
    long bytes = Math.min(left, rate * REPORT_MS);
    then(
        bytes / rate,
        bytes / rate,
        () ->
            transfer(
                new TaskProgress(progress.task(), progress.done() + bytes, progress.total()),
                source,
                end));
    agent.deliver(new AgentInput.JobAdvanced(progress));
  }

  private void install(Postgres source, long redo) {
    Disk disk =
        new Disk(source.disk.system, source.disk.log, Data.Role.STANDBY, Server.Ending.IN_RECOVERY);
    disk.redo = redo;
    disk.oldest = Log.segmentStart(redo);
    disk.highestTimeline = source.disk.highestTimeline;
    machine.disk = disk;
    machine.recoveryFailed = false;
  }
}
