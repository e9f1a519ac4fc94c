package org.rale.pg.sim;

import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.pg.rules.model.Server;

/** The startup process and the WAL receiver of a standby. */
final class Startup {
  /** wal_retrieve_retry_interval. */
  private static final long RETRY_MS = 5_000;

  /** max_standby_streaming_delay. */
  static final long READER_DELAY_MS = 30_000;

  /** How many records a slow replay applies in a tick. */
  static final long SLOW_RECORDS = 8;

  /** primary_conninfo. */
  @Nullable Address source;

  long replayed;
  long pausedUntil;
  long blockedUntil;
  boolean needsRestart;
  boolean useArchive = true;

  private final Postgres postgres;
  private final Machine machine;
  private final World world;
  private final Disk disk;
  private @Nullable Link link;
  private boolean sourceChanged;
  private boolean hasReceived;
  private boolean begun;
  private boolean hasSnapshot;
  private long warmFrom = Long.MAX_VALUE;
  private boolean restoring;
  private long retryAt;
  private long receiverEndsAt = Long.MAX_VALUE;
  private long progressAt = Long.MIN_VALUE / 2;

  /** The timeline that a requested promotion leads to; 0 if none is requested. */
  private long promoteTo;

  private boolean byHand;

  Startup(Postgres postgres, @Nullable Address source) {
    this.postgres = postgres;
    this.source = source;
    machine = postgres.machine;
    world = machine.world;
    disk = postgres.disk;
    if (disk.ending != Server.Ending.IN_RECOVERY) {
      // Until its first checkpoint, a promoted server keeps the minimum recovery point it had.
      boolean understated = disk.checkpointTimeline != disk.log.timeline();
      disk.consistentAt =
          understated
              ? Math.min(disk.log.recordEnd(), disk.log.stint().start() + Log.RECORD)
              : disk.log.recordEnd();
    }
    replayed = disk.redo;
  }

  boolean isConsistent() {
    return begun && replayed >= disk.consistentAt;
  }

  boolean isHot() {
    return hasSnapshot && isConsistent();
  }

  boolean isWarm() {
    return world.now() >= warmFrom;
  }

  boolean locksLogins() {
    return disk.log.cut(replayed).stint().batchLocksLogins && isWithinBatch();
  }

  private boolean isWithinBatch() {
    Stint stint = disk.log.cut(replayed).stint();
    return stint.batchFrom <= replayed && replayed < stint.batchTo;
  }

  private void admitSessions() {
    hasSnapshot |= isConsistent() && !isWithinBatch();
    if (!isConsistent() || (hasSnapshot && !locksLogins())) {
      warmFrom = Long.MAX_VALUE;
    } else if (link != null || world.now() > progressAt) {
      warmFrom = Math.min(warmFrom, world.now() + 2000);
    }
  }

  boolean isPromoting() {
    return promoteTo != 0;
  }

  boolean isStreaming() {
    return link != null;
  }

  long receiverPort() {
    return link == null ? 0 : link.localPort();
  }

  boolean streamsFrom(Machine other) {
    return link != null && link.source == other.postgres && link.silentMs() < 1000;
  }

  /** Returns whether an agent's promotion is under way, and replay has just advanced. */
  boolean isPromotionAdvancing() {
    return promoteTo != 0 && !byHand && world.now() - progressAt <= 200;
  }

  /** Returns the end of the WAL for a session. The received position is unknown after a start. */
  long visibleEnd() {
    return postgres.isWarm()
        ? disk.log.recordEnd()
        : hasReceived ? disk.log.end() : Math.max(replayed, walEnd());
  }

  void follow(Address address) {
    sourceChanged |= !address.equals(source);
    source = address;
    wake();
  }

  void wake() {
    retryAt = 0;
  }

  /** The receiver goes on acknowledging until the signal has ended it. */
  void detach() {
    source = null;
    if (link != null && receiverEndsAt == Long.MAX_VALUE) {
      world.saw(Seen.DETACHED);
      receiverEndsAt = world.in(0, machine.has(Trouble.SLOW_SIGNALS) ? 1000 : 60);
    }
  }

  private boolean isDetached(Server.Replay replay) {
    return source == null && link == null && replay == Server.Replay.IDLE && world.now() < retryAt;
  }

  void promote(long timeline, boolean manually) {
    if (promoteTo == 0 || !manually) {
      promoteTo = timeline;
      byHand = manually;
    }
    pausedUntil = 0;
  }

  void disconnect() {
    if (link != null) {
      link.close();
      link = null;
      retryAt = 0;
      receiverEndsAt = Long.MAX_VALUE;
    }
  }

  /** Begins again at the last restart point, as after the crash of a backend. */
  void restart() {
    disconnect();
    disk.log = disk.log.complete();
    replayed = disk.redo;
    hasReceived = false;
    promoteTo = 0;
    hasSnapshot = false;
    warmFrom = Long.MAX_VALUE;
  }

  void tick() {
    // Replay pauses for a setting only while the server accepts connections. Otherwise it exits.
    if (disk.damaged || (needsRestart && (promoteTo != 0 || !isConsistent() || isWarm()))) {
      machine.recoveryFailed = disk.damaged;
      postgres.end();
      return;
    }
    if (disk.ending != Server.Ending.IN_RECOVERY) {
      disk.ending = Server.Ending.IN_RECOVERY;
      disk.unloggedRows = false;
    }
    if (link != null && (world.now() >= receiverEndsAt || link.hasEndedAtStandby())) {
      disconnect();
    } else if (link != null) {
      link.transfer(replayed);
    }
    // Until it streams, recovery asks the archive for each file before it looks in pg_wal.
    restoring = !hasReceived && useArchive && isArchiveHanging();
    if (restoring) {
      return;
    }
    begun = true;
    if (replayed < disk.log.recordEnd()) {
      replay();
    }
    admitSessions();
    if (replayed >= disk.log.recordEnd() && !needsRestart && world.now() >= pausedUntil) {
      findMoreWal();
    }
  }

  boolean isHeld() {
    return machine.has(Trouble.APPLY_DELAYED) || needsRestart || world.now() < pausedUntil;
  }

  private boolean isArchiveHanging() {
    return world.plan.archive() && machine.has(Trouble.RESTORE_HANGS);
  }

  private boolean waitsForDelay() {
    return machine.has(Trouble.APPLY_DELAYED) && isConsistent() && promoteTo == 0;
  }

  /** Returns what the agent reads from pg_wal; see {@link Server.Standby#walEnd}. */
  private long walEnd() {
    return waitsForDelay()
            && source == null
            && link == null
            && !restoring
            && replayed < disk.log.recordEnd()
        ? disk.log.recordEnd()
        : 0;
  }

  private void replay() {
    if (waitsForDelay() || needsRestart || world.now() < Math.max(pausedUntil, blockedUntil)) {
      return;
    }
    long records = machine.has(Trouble.SLOW_REPLAY) ? SLOW_RECORDS : 8192;
    replayed = Math.min(disk.log.recordEnd(), replayed + records * Log.RECORD);
    disk.consistentAt = Math.max(disk.consistentAt, replayed - 4 * Log.SEGMENT);
    disk.redo = Math.max(disk.redo, replayed - 8 * Log.SEGMENT);
    postgres.activity++;
    progressAt = world.now();
    if (promoteTo != 0 && replayed < disk.log.recordEnd()) {
      world.saw(Seen.PROMOTION_REPLAYS);
    }
  }

  /** Only here does the startup process act on a new source, or on a request to promote. */
  private void findMoreWal() {
    if (sourceChanged || promoteTo != 0) {
      sourceChanged = false;
      disconnect();
    }
    if (link != null || (promoteTo == 0 && world.now() < retryAt)) {
      return;
    }
    if (useArchive && world.plan.archive()) {
      restoring = isArchiveHanging();
      if (restoring || restore()) {
        return;
      }
    }
    if (promoteTo != 0) {
      // PostgreSQL chooses the number only now, and may have followed a new timeline meanwhile.
      postgres.open(byHand ? Math.max(promoteTo, disk.log.timeline() + 1) : promoteTo, !byHand);
      promoteTo = 0;
    } else {
      retryAt = world.now() + RETRY_MS;
      connect();
    }
  }

  /** Fetches a segment of the newest timeline in the archive that continues the local WAL. */
  private boolean restore() {
    Log local = disk.log.complete();
    for (int index = world.stints.size() - 1; index >= 0; index--) {
      Stint stint = world.stints.get(index);
      if (stint.managed && stint.upTo(stint.end).contains(local)) {
        Log next =
            stint.upTo(stint.end).cut(Log.segmentStart(local.end() + Log.RECORD) + Log.SEGMENT);
        if (next.end() % Log.SEGMENT != 0
            || next.end() > next.stint().archived
            || world.isRemote(next.stint())
            || next.end() <= disk.log.end()
            || (disk.strayFiles && next.timeline() != local.timeline())) {
          return false;
        }
        disk.log = next;
        disk.highestTimeline = Math.max(disk.highestTimeline, next.timeline());
        hasReceived = false;
        world.saw(Seen.RESTORED);
        return true;
      }
    }
    return false;
  }

  private void connect() {
    Machine other = source == null ? null : world.machineAt(source);
    Postgres server = other == null ? null : other.postgresAt(source);
    if (server == null
        || other == machine
        || !server.acceptsConnections()
        || !machine.reaches(other)
        || postgres.autoConf.siteLogin != (other.world != world)
        || !server.sendsWalTo(machine)
        || machine.has(Trouble.WRONG_PASSWORD)) {
      return;
    }
    if (machine.lacksWal) {
      machine.lackedWalUntil = world.now() + 1000;
    }
    machine.lacksWal = !canStream(disk, server.disk);
    if (machine.lacksWal || disk.log.recordEnd() < server.disk.renamedFork) {
      return;
    }
    world.trace(machine, "streams from", other);
    KeptData.follows(machine, other);
    if (server.isInRecovery()) {
      world.saw(Seen.CASCADED);
    }
    disk.log = disk.log.complete();
    link = new Link(server, machine);
    server.senders.add(link);
    hasReceived = true;
  }

  static boolean canStream(Disk standby, Disk source) {
    return source.log.contains(standby.log.complete())
        && standby.log.recordEnd() >= source.streamable();
  }

  /** The agent sees the files, and not what PostgreSQL has loaded. */
  Server.Standby lookWithoutSession(Server.Vitals vitals) {
    AutoConf file = postgres.autoConf;
    boolean delayed = machine.has(Trouble.APPLY_DELAYED);
    boolean disconnected = file.source == null && link == null;
    Server.Replay replay = delayed && file.source != null ? Server.Replay.BUSY : Server.Replay.IDLE;
    return new Server.Standby(
        vitals,
        /* hot= */ false,
        disk.log.recordEnd(),
        link != null,
        0,
        restoring ? Server.Replay.RESTORING : replay,
        delayed,
        file.syncNames.isEmpty(),
        new Server.UpstreamLink(
            file.grant,
            file.grant,
            -1,
            disconnected && !restoring,
            disconnected,
            file.source != null));
  }

  Server.Standby look(Server.Vitals vitals) {
    Server.Replay replay = Server.Replay.IDLE;
    if (needsRestart) {
      replay = Server.Replay.NEEDS_RESTART;
    } else if (world.now() < pausedUntil) {
      replay = Server.Replay.PAUSED;
    } else if (restoring) {
      replay = Server.Replay.RESTORING;
    } else if (replayed < disk.log.recordEnd()) {
      Server.Replay unblocked = waitsForDelay() ? Server.Replay.DELAYED : Server.Replay.BUSY;
      replay = world.now() < blockedUntil ? Server.Replay.BLOCKED : unblocked;
    }
    return new Server.Standby(
        vitals,
        /* hot= */ true,
        replayed,
        link != null,
        link == null ? 0 : link.idleMs(),
        replay,
        machine.has(Trouble.APPLY_DELAYED),
        postgres.syncCommit.sessionNames().isEmpty() || postgres.autoConf.syncNames.isEmpty(),
        new Server.UpstreamLink(
            postgres.grantor.term(),
            postgres.autoConf.grant,
            postgres.grantor.callSilentMs(),
            isDetached(replay),
            source == null && link == null,
            postgres.autoConf.source != null),
        walEnd());
  }
}
