package org.rale.pg.sim;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Position;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Server;
import org.rale.sim.SimFailure;

/** A postmaster and its children, from one start to their end. */
final class Postgres {
  private static final long NEVER = Long.MAX_VALUE;

  final Machine machine;
  final Disk disk;
  final Startup recovery;
  final SyncCommit syncCommit;
  final Grantor grantor;
  final AutoConf autoConf;

  /** The WAL senders to other servers. */
  final List<Link> senders = new ArrayList<>();

  /** Whether no process gets anything done. Only a kill helps. */
  boolean hung;

  /** Whether the guard has stopped all processes, because its short lease has run out. */
  boolean frozen;

  /** Until when the agent gets no session, although clients keep theirs. */
  long refusingUntil;

  /** Whether a client of logical decoding is connected that confirms nothing. */
  boolean logicalSender;

  @Nullable Impostor impostor;

  /** Whether faults have left nobody who could fence this server in time. */
  boolean unguarded;

  /** Whether it was started with the settings of a drill. */
  boolean confined;

  long activity;
  long lastAcknowledgedAt = -1;

  private final World world;
  private @Nullable Stint stint;
  private long readyAt;
  private long crashAt = NEVER;
  private long stopAt = NEVER;
  private long deadAt = NEVER;
  private long checkpointAt = NEVER;
  private long archiverStoppedUntil;
  private long batchEndsAt = NEVER;
  private long batchCommit;

  /** The agent that has asked for a shutdown, even if its request was lost. */
  @Nullable AgentProcess stopOrderedBy;

  /** Whether archive_command is running. */
  private boolean archiving;

  private int crashes;
  private Runnable drain = () -> {};

  private final boolean hasNewLibraries;

  /** Whether an agent has had a session in it. */
  boolean hasBeenExaminable;

  Postgres(Machine machine, @Nullable Address source, String syncNames) {
    this.machine = machine;
    world = machine.world;
    disk = machine.disk;
    recovery = new Startup(this, source);
    syncCommit = new SyncCommit(this, syncNames);
    grantor = new Grantor(machine);
    hasNewLibraries = machine.has(Trouble.NEW_LIBRARIES);
    autoConf = new AutoConf(this, source, syncNames);
    readyAt = world.in(50, 400);
    disk.log = disk.log.complete();
  }

  boolean sortsDifferently() {
    return hasNewLibraries && machine.has(Trouble.NEW_LIBRARIES);
  }

  /** Returns whether a client could write now, or as soon as a hang or a crash recovery ends. */
  boolean isWritable() {
    return stint != null && (stopAt == NEVER || hung);
  }

  boolean isStalled() {
    return hung || frozen;
  }

  boolean isInRecovery() {
    return stint == null;
  }

  boolean isPromotedByHand() {
    return stint != null && !stint.managed;
  }

  boolean isDying() {
    return deadAt != NEVER;
  }

  boolean isStopping() {
    return stopAt != NEVER;
  }

  boolean isReady() {
    return world.now() >= readyAt && (stint != null || recovery.isHot());
  }

  boolean acceptsConnections() {
    return isReady() && !isStalled() && !isStopping() && !isDying();
  }

  /** In a drill, pg_hba.conf rejects the other site's replication. */
  boolean sendsWalTo(Machine standby) {
    return !confined || standby.world == world;
  }

  boolean answersAgent() {
    return acceptsConnections()
        && world.now() >= refusingUntil
        && (stint != null || !recovery.locksLogins());
  }

  /**
   * Returns whether it is a consistent standby that admits no new session, and its agent has
   * noticed.
   */
  boolean isWarm() {
    return stint == null && !isStalled() && !isStopping() && !isDying() && recovery.isWarm();
  }

  void beginBatch(boolean locksLogins, long until) {
    write(1);
    stint.batchFrom = stint.end;
    stint.batchTo = NEVER;
    stint.batchLocksLogins = locksLogins;
    batchEndsAt = until;
    batchCommit = 0;
  }

  /** A transaction counts as running until its commit has returned. */
  private void endBatch() {
    if (batchCommit == 0) {
      write(1);
      stint.commit();
      batchCommit = stint.end;
    } else if (stint.acknowledged >= batchCommit) {
      write(1);
      stint.batchTo = stint.end;
      batchEndsAt = NEVER;
    }
  }

  void tick() {
    long now = world.now();
    if (now >= deadAt) {
      if (machine.has(Trouble.DISK_HANGS)) {
        world.saw(Seen.UNKILLABLE);
        frozen = true;
      } else {
        end();
      }
      return;
    }
    if (isStalled() || now < readyAt) {
      return;
    }
    if (machine.has(Trouble.POSTMASTER_CRASHES) || machine.has(Trouble.BACKENDS_CRASH)) {
      crashAt = crashAt == NEVER ? world.in(0, 1500) : crashAt;
      if (now >= crashAt) {
        crash(machine.has(Trouble.POSTMASTER_CRASHES));
        return;
      }
    }
    autoConf.tick();
    syncCommit.tick();
    if (!senders.isEmpty()) {
      senders.removeIf(Link::hasEndedAtSource);
    }
    if (stint != null) {
      archive();
    }
    if (isStopping()) {
      shutDown();
    } else if (stint == null) {
      recovery.tick();
    } else {
      serve();
    }
  }

  private void serve() {

    if (machine.syncs() && (world.clientsAreBusy || world.dice.chance(world.plan.writeChance()))) {
      write(world.dice.between(1, 200));
      if (world.dice.chance(0.9)) {
        stint.commit();
        disk.unloggedRows = true;
      }
    }
    if (world.now() >= batchEndsAt && machine.syncs()) {
      endBatch();
    }
    if (impostor != null) {
      // It is quicker than any standby.
      impostor.tick();
    }
    long safe = stint.lastCommit(syncCommit.released());
    if (safe > stint.acknowledged) {
      stint.acknowledged = safe;
      lastAcknowledgedAt = world.now();
      world.commits.acknowledged(machine, stint, syncCommit.waits());
    }
    if (world.now() >= checkpointAt && machine.syncs()) {
      checkpoint();
    }
  }

  /** Appends records. */
  void write(long records) {
    stint.end += records * Log.RECORD;
    disk.log = stint.upTo(stint.end);
  }

  /** Even seeds run PostgreSQL 16 or later, whose pg_rewind needs no checkpoint on its source. */
  long rewindTimeline() {
    return world.plan.seed() % 2 == 0 ? disk.log.timeline() : disk.checkpointTimeline;
  }

  void checkpoint() {
    if (stint != null) {
      write(1);
      disk.redo = stint.end;
      disk.checkpointTimeline = stint.timeline;
      checkpointAt = world.in(20_000, 60_000);
    }
  }

  private void archive() {
    archiving = archiverHasWork();
    if (archiving
        && !machine.has(Trouble.ARCHIVE_HANGS)
        && (machine.has(Trouble.ARCHIVE_SLOW)
            ? world.now() % 5000 < World.TICK_MS
            : world.dice.chance(0.7))) {
      stint.archived += Log.SEGMENT;
      activity++;
      archiving = world.now() >= archiverStoppedUntil && unarchived() > 0;
    }
  }

  private boolean archiverHasWork() {
    return unarchived() > 0
        && !machine.has(Trouble.ARCHIVE_FAILS)
        && (archiving || world.now() >= archiverStoppedUntil);
  }

  void stopArchiver() {
    archiverStoppedUntil = world.now() + 60_000;
  }

  void restartArchiver() {
    archiverStoppedUntil = 0;
  }

  private boolean hasSentShutdownRecord() {
    return stint != null
        && disk.ending == Server.Ending.CLEAN
        && senders.stream().allMatch(link -> link.flushed >= stint.end);
  }

  /** Makes the server writable, on the timeline of its data or on a new one. */
  void open(long timeline, boolean managed) {
    Log base = disk.log.complete();
    stint = new Stint(machine.name, timeline, base, managed);
    boolean resumed = timeline == base.timeline();
    if (resumed) {
      stint.archived = base.stint().archived;
    } else if (world.plan.archive()
        && base.stint().base != null
        && base.stint().base.timeline() != base.timeline()
        && Log.segmentStart(base.stint().start()) == Log.segmentStart(base.end())) {
      disk.renamedFork = base.stint().start();
    }
    world.trace(machine, resumed ? "RESUMES" : "IS PROMOTED to " + stint + " from", base);
    OneWriter.check(world, machine);
    if (managed) {
      judgeStint();
    }
    world.stints.add(stint);
    // Its agent advances the OID counter beyond them.
    disk.strayFiles = false;
    disk.role = managed ? disk.role : Data.Role.UNMANAGED;
    write(1);
    disk.ending = Server.Ending.CRASHED;
    disk.highestTimeline = Math.max(disk.highestTimeline, timeline);
    // The checkpoint that follows a promotion is spread.
    checkpointAt = world.dice.chance(0.5) ? world.in(100, 2000) : world.in(30_000, 200_000);
    if (managed) {
      world.saw(resumed ? Seen.RESUMED : Seen.PROMOTED);
      world.faults.aim(resumed ? Faults.Moment.RESUMED : Faults.Moment.PROMOTED, machine);
    }
  }

  private void judgeStint() {
    world.timelines.opened(stint);
    if (world.sites != null) {
      world.sites.drills.opened(machine, stint);
      world.sites.writers.opened(machine);
      world.sites.data.opened(machine, stint);
    }
    // After a suspension, a promotion can end while the agent kills the server. It does not replace
    // the primary that took over meanwhile, and its commits are judged against that one.
    boolean overtaken =
        world.stints.stream().anyMatch(s -> s.managed && s.timeline > stint.timeline);
    if (!(overtaken && isDying())) {
      world.commits.opened(machine, stint);
    }
    if (world.plan.archive() && !confined) {
      world.archivedHistories.add(stint.timeline);
    }
  }

  /** An agent has announced the server, so it answers for a promotion by hand as for its own. */
  void announced() {
    if (isPromotedByHand()) {
      stint.managed = true;
      judgeStint();
    }
  }

  /** Ends one WAL sender. Without a fault, it must not be that of a standby. */
  void disconnect(Server.Client client) {
    if (impostor != null) {
      impostor.disconnect(client);
    }
    for (Link link : List.copyOf(senders)) {
      if (link.client.equals(client)) {
        // However slow its agent is, a standby gets time to confirm a new connection.
        boolean disturbed =
            (world.now() < Math.max(machine.disturbedUntil, link.standby.disturbedUntil)
                    && machine.clock() - link.openedAt >= world.plan.ttlMs())
                || (world.plan.translatesPorts() && world.plan.faults().contains(Fault.IMPOSTOR));
        if (!link.isClosed() && !disturbed) {
          throw new SimFailure(link.standby + " is mistaken for an impostor");
        }
        link.close();
        senders.remove(link);
      }
    }
  }

  /** Begins a fast shutdown. */
  void stop() {
    if (!isStopping()) {
      stopAt = machine.has(Trouble.SLOW_CHECKPOINT) ? world.in(1000, 6000) : world.in(50, 400);
      stopAt += machine.dirtyBuffersMs();
      recovery.disconnect();
    }
  }

  /** Ends the shutdown before its checkpoint, if the standby and the archive catch up in time. */
  void drain(Command.Drain command, AgentProcess agent) {
    long deadline = world.now() + 2000;
    stopAt = Math.max(stopAt, deadline);
    drain =
        () -> {
          if (world.now() < deadline
              && machine.agent == agent
              && !agent.isStopped()
              && stint != null
              && (command.waitsForArchive()
                  ? unarchived() == 0
                  : !archiving || world.now() >= deadline - 1000)
              && senders.stream()
                  .anyMatch(
                      link -> link.name.equals(command.standby()) && link.flushed >= stint.end)) {
            Position end = disk.log.position();
            // A background process may write another record.
            write(world.dice.chance(0.8) ? 0 : 1);
            world.saw(Seen.DRAINED);
            end();
            agent.deliver(new AgentInput.Drained(end));
          }
        };
  }

  private void shutDown() {
    if (world.now() < stopAt) {
      activity++;
      drain.run();
    } else if (stint == null) {
      disk.redo = recovery.replayed;
      end();
    } else if (logicalSender) {
      world.saw(Seen.SHUTDOWN_HELD);
    } else if (disk.ending != Server.Ending.CLEAN) {
      if (world.plan.archive()) {
        write((Log.SEGMENT - stint.end % Log.SEGMENT) / Log.RECORD + 1);
      }
      checkpoint();
      disk.ending = Server.Ending.CLEAN;
      stint.batchTo = Math.min(stint.batchTo, stint.end);
      activity++;
    } else if (hasSentShutdownRecord() && !archiverHasWork()) {
      end();
    }
  }

  int unarchived() {
    return world.plan.archive() && !confined ? disk.unarchived() : 0;
  }

  /** Lets the postmaster exit, or reinitialize after the crash of a backend. */
  void crash(boolean postmaster) {
    crashAt = NEVER;
    world.trace(machine, "crash of", postmaster ? "the postmaster" : "a backend");
    if (postmaster || isStopping() || !isReady()) {
      end();
      return;
    }
    crashes++;
    activity++;
    readyAt = world.in(200, 2000);
    senders.forEach(Link::close);
    senders.clear();
    disk.unloggedRows = false;
    if (stint == null) {
      recovery.restart();
    } else {
      syncCommit.abortWaiting(stint.end);
    }
  }

  /** Kills all processes. They go on working until they are gone. */
  void kill() {
    kill(world.plan.marginMs() - 300);
  }

  void kill(long withinMs) {
    long most = world.dice.chance(0.6) ? 100 : withinMs - World.TICK_MS;
    deadAt = Math.min(deadAt, world.in(most / 2, most));
  }

  void end() {
    if (archiving) {
      world.saw(Seen.ARCHIVER_KILLED);
    }
    if (stint != null && disk.ending == Server.Ending.CRASHED && !isStopping()) {
      disk.strayFiles = machine.leavesStrayFiles(stint);
    }
    world.trace(machine, "PostgreSQL has ended:", disk);
    recovery.disconnect();
    senders.forEach(Link::close);
    machine.postgres = null;
    machine.killGuard();
    if (machine.agent != null && world.dice.chance(0.95)) {
      machine.agent.post(new AgentInput.ServerChanged());
    }
    if (stint != null && disk.ending == Server.Ending.CLEAN) {
      world.faults.aim(Faults.Moment.SHUT_DOWN, machine);
    }
  }

  /** Returns what the agent sees. */
  Server look() {
    long silentMs = machine.guard == null ? 0 : machine.guard.silentMs();
    Server.Vitals vitals =
        new Server.Vitals(
            activity,
            recovery.replayed,
            0,
            crashes,
            silentMs,
            recovery.source,
            recovery.receiverPort());
    if (isWarm()) {
      return recovery.lookWithoutSession(vitals);
    }
    boolean timesOut = machine.has(Trouble.POLLS_TIME_OUT) && world.now() % 4000 >= 1200;
    boolean ended = machine.has(Trouble.SESSIONS_ENDED) && world.now() % 4000 < 1200;
    if (!answersAgent() || timesOut || ended) {
      Server.Cause cause = Server.Cause.REFUSING;
      if (isStalled()) {
        cause = Server.Cause.SILENT;
      } else if (isStopping() || isDying()) {
        cause =
            archiving && hasSentShutdownRecord() ? Server.Cause.ARCHIVING : Server.Cause.STOPPING;
      } else if (!isReady() || ended) {
        cause = Server.Cause.STARTING;
      } else if (timesOut) {
        cause = Server.Cause.SILENT;
      }
      long awaited = stint != null && cause == Server.Cause.REFUSING ? syncCommit.awaited() : 0;
      return new Server.Unavailable(vitals, cause, stint != null, "", awaited);
    }
    if (stint == null) {
      return recovery.look(vitals);
    }
    List<Server.Sender> rows = new ArrayList<>();
    for (Link link : senders) {
      String name = link.name;
      rows.add(
          new Server.Sender(
              name, link.client, true, link.flushed, link.replayed, syncCommit.counts(name)));
    }
    syncCommit.standInRow().ifPresent(rows::add);
    if (logicalSender) {
      rows.add(new Server.Sender("decoder", new Server.Client(0, "decoder", 0), true, 0, 0, false));
    }
    if (impostor != null && impostor.row() != null) {
      rows.add(impostor.row());
    }
    // A flush that may end within a record proves nothing to the agent.
    int proofs = 0;
    for (Server.Sender row : rows) {
      if (row.synchronous() && row.flushed() % 1024 != 0 && row.flushed() >= stint.acknowledged) {
        proofs++;
      }
    }
    boolean provable = !syncCommit.waits() || proofs >= syncCommit.required();
    stint.seen.putIfAbsent(stint.end, provable ? stint.acknowledged : 0);
    if (stopOrderedBy != machine.agent) {
      stint.seenUnarchived = unarchived() > 0;
    }
    rows.sort(Comparator.comparingLong(Server.Sender::flushed).reversed());
    return new Server.Primary(
        vitals,
        rewindTimeline(),
        syncCommit.sessionNames(),
        autoConf.syncNames,
        rows,
        unarchived(),
        archiving,
        !machine.syncs() && (world.clientsAreBusy || world.plan.writeChance() > 0.1),
        machine.unreachableStandbys(),
        machine.guard == null ? Set.of() : machine.guard.freezer.granting());
  }
}
