package org.rale.sim;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.ClusterDb;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.Opening;
import org.rale.clusterdb.RewriteLimits;
import org.rale.clusterdb.VirtualStorage;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raft.RaftSettings;
import org.rale.replica.FairnessLimits;
import org.rale.replica.HeapLimits;
import org.rale.replica.ReplicaConfig;

/** A computer with a disk, on which lives of one node follow each other. */
final class Machine {
  private static final String FILE = "cluster.db";

  /** What a node gets to end in good order, as in a real process. */
  private static final long LEAVE_MICROS =
      4L * Plan.ELECTION_TICKS_MAX * Plan.TICK_MS * 1_000 + 200_000;

  /** Some changes. */
  private static final long APPLY_BYTES_A_TURN = 1_000;

  final int id;
  private final World world;
  private final Dice dice;
  private ReplicaConfig config;

  /** Local seconds per true second: any two nodes are up to 5 % apart. */
  final double clockRate;

  /** The addresses that its configuration has had before the present one. */
  private final Set<Location> formerLocations = new HashSet<>();

  /** An address besides the configured one at which it is reached. */
  private @Nullable Location alias;

  private VirtualStorage storage;

  /** The disk that the current one has replaced, whole, as it was then. */
  private @Nullable VirtualStorage retired;

  private @Nullable NodeProcess process;

  /** What the last life's log was. */
  private @Nullable ExpectedLog expectedLog;

  private int lives;

  /** Until when, in virtual time, the process stands still. */
  private long pausedUntil;

  /** How long it ever stood still. */
  private long pausedInAll;

  /** How much longer than usual each sync takes. */
  private long slowSyncMicros;

  /** A start refused the file. */
  private boolean damaged;

  /** Nobody starts it until its disk is replaced. */
  private boolean gone;

  /** Its disk has forgotten something that it once held. */
  private boolean lostDisk;

  Machine(int id, World world, List<Member> founders, Watchers watchers, FairnessLimits share) {
    this.id = id;
    this.world = world;
    this.dice = world.dice.split();
    this.clockRate = 0.975 + dice.below(51) / 1000.0;
    this.storage = new VirtualStorage(dice.generator());
    Plan plan = world.plan;
    RaftSettings raft =
        new RaftSettings(
            Plan.TICK_MS,
            id,
            1 + dice.below(3),
            Plan.ELECTION_TICKS_MIN,
            Plan.ELECTION_TICKS_MAX,
            Plan.HEARTBEAT_TICKS,
            plan.maxAppendBytes(),
            1 + dice.below(8),
            64 << 10,
            plan.trailingBytes(),
            Plan.STEADY_TICKS,
            true);
    this.config =
        new ReplicaConfig(
            member(id),
            raft,
            Plan.TICK_MS,
            plan.maxSizeBytes(),
            64,
            56 << 10,
            new RewriteLimits(plan.compactBytes(), 50, Long.MAX_VALUE),
            watchers.historyLimits(),
            APPLY_BYTES_A_TURN,
            watchers.readBytesATurn(),
            share,
            dice.chance(0.7) ? 128 << 10 : (int) dice.between(60, 600),
            founders.stream().anyMatch(node -> node.id() == id) ? founders : List.of(),
            0,
            HeapLimits.NONE);
  }

  /** Another computer with a copy of the disk, as it is now. */
  Machine(Machine original) {
    this.id = original.id;
    this.world = original.world;
    this.dice = world.dice.split();
    this.clockRate = original.clockRate;
    this.storage = original.copyOfDisk();
    this.config = original.config;
    if (world.network.reportsLocations()) {
      moveTo(new Location("10.9.9." + id, 7400, 7401));
    }
  }

  static Member member(int id) {
    return new Member(id, "node" + id, "10.0.0." + id, 7400, 7401, 0, true);
  }

  int priority() {
    return config.raft().priority();
  }

  ReplicaConfig config() {
    return config;
  }

  /** Sets the limits on memory, from the next start on. */
  void limitHeap(HeapLimits limits) {
    config = config.withHeap(limits);
  }

  /** From its next start on, it has room for requests with the longest values. */
  void admitLongRequests() {
    config =
        new ReplicaConfig(
            config.self(),
            config.raft(),
            config.tickMs(),
            config.maxSizeBytes(),
            config.maxOperations(),
            4 << 20,
            config.rewrite(),
            config.history(),
            config.applyBytesATurn(),
            config.readBytesATurn(),
            config.fairness(),
            128 << 10,
            config.founders(),
            config.foundingWaitMs(),
            config.heap());
  }

  /** Where it is, and is configured to be. */
  Location location() {
    return config.self().location();
  }

  boolean answersAt(Location location) {
    return location.equals(location()) || location.equals(alias);
  }

  void alsoAnswerAt(Location location) {
    alias = location;
  }

  boolean hasBeenAt(Location location) {
    return location.equals(location()) || formerLocations.contains(location);
  }

  /** It gets another address, and its own entries in the configuration do. The machine is down. */
  void moveTo(Location location) {
    world.trace.add("node", id, "moves to", location);
    formerLocations.add(location());
    configure(
        config.self().at(location),
        config.founders().stream()
            .map(node -> node.id() == id ? node.at(location) : node)
            .toList());
  }

  /**
   * From its next start on, its {@code cluster_members} has the addresses that the nodes have now.
   */
  void listPresentLocations() {
    configure(
        config.self(),
        config.founders().stream()
            .map(node -> node.at(world.machine(node.id()).location()))
            .toList());
  }

  private void configure(Member self, List<Member> founders) {
    config =
        new ReplicaConfig(
            self,
            config.raft(),
            config.tickMs(),
            config.maxSizeBytes(),
            config.maxOperations(),
            config.maxOperationBytes(),
            config.rewrite(),
            config.history(),
            config.applyBytesATurn(),
            config.readBytesATurn(),
            config.fairness(),
            config.pieceBytes(),
            founders,
            config.foundingWaitMs(),
            config.heap());
  }

  boolean isFounder() {
    return !config.founders().isEmpty();
  }

  VirtualStorage storage() {
    return storage;
  }

  @Nullable NodeProcess process() {
    return process;
  }

  @Nullable ExpectedLog expectedLog() {
    return expectedLog;
  }

  boolean isUp() {
    return process != null;
  }

  /** It will not start with the disk it has. */
  boolean isBroken() {
    return damaged || gone || storage.isRotten(FILE);
  }

  /** Its disk was emptied, replaced by an older one, or hit by rot, at some time. */
  boolean hasForgotten() {
    return lostDisk;
  }

  boolean isPaused() {
    return world.schedule.now() < pausedUntil;
  }

  long pausedUntil() {
    return pausedUntil;
  }

  /** How long it has stood still so far: its clients wait so much longer. */
  long pausedInAll() {
    return pausedInAll - Math.max(0, pausedUntil - world.schedule.now());
  }

  long slowSyncMicros() {
    return slowSyncMicros;
  }

  /** From now on each sync takes so much longer than usual. */
  void slowSyncs(long micros) {
    if (micros != slowSyncMicros) {
      world.trace.add("node", id, "has syncs that take", micros, "us longer");
    }
    slowSyncMicros = micros;
  }

  void pause(long micros) {
    world.saw(CoveragePoint.PAUSE);
    world.trace.add("node", id, "stands still for", micros, "us");
    long now = world.schedule.now();
    long until = Math.max(pausedUntil, now + micros);
    pausedInAll += until - Math.max(pausedUntil, now);
    pausedUntil = until;
  }

  private void endPause() {
    pausedInAll = pausedInAll();
    pausedUntil = 0;
  }

  void resume() {
    endPause();
    if (process != null) {
      process.wake();
    }
  }

  void startIn(long micros) {
    world.schedule.after(micros, this::start);
  }

  void start() {
    if (process != null || damaged || gone) {
      return;
    }
    lives++;
    try {
      Opening opening = new Opening(config.raft().trailingBytes(), (done, size) -> {});
      ClusterDb.Opened opened = ClusterDb.open(storage, id, dice.generator(), opening);
      storage.keepPower();
      requireNoRot();
      world.trace.add("node", id, "starts, life", lives, opened.recovered().identity());
      if (opened.recovered().cutBytes() > 0) {
        world.saw(CoveragePoint.TORN_TAIL);
      }
      NodeProcess born = new NodeProcess(this, world, opened, dice);
      process = born;
      expectedLog = born.expectedLog();
      born.begin();
    } catch (ClusterDbException e) {
      refused(e);
    } catch (VirtualStorage.PowerLoss e) {
      world.saw(CoveragePoint.CRASH_IN_RECOVERY);
      world.trace.add("node", id, "loses power within its start");
      losePower();
      startIn(dice.latency(200_000));
    } catch (IOException e) {
      world.saw(CoveragePoint.START_FAILED);
      world.trace.add("node", id, "does not start:", e.getMessage());
      storage.processDeath();
      startIn(dice.latency(200_000));
    }
  }

  private void requireNoRot() {
    if (storage.isRotten(FILE)) {
      throw new SimFailure("node " + id + " starts, and its file is rotten");
    }
  }

  private void refused(ClusterDbException e) {
    if (e.kind() != ClusterDbException.Kind.DAMAGED || !storage.isRotten(FILE)) {
      throw new SimFailure("node " + id + " does not start: " + e.getMessage(), e);
    }
    world.saw(CoveragePoint.REFUSED_START);
    world.trace.add("node", id, "refuses to start:", e.getMessage());
    damaged = true;
    storage.processDeath();
  }

  /** The next start loses power within its first calls of the disk. */
  void losePowerInNextStart(int call) {
    if (process == null) {
      storage.losePowerAt(call);
    }
  }

  /** The process dies. With {@code power} the disk forgets some of what was not synced, too. */
  void crash(boolean power) {
    NodeProcess dying = process;
    if (dying == null) {
      return;
    }
    world.saw(power ? CoveragePoint.POWER_LOSS : CoveragePoint.KILL);
    world.trace.add("node", id, power ? "loses power" : "is killed");
    process = null;
    if (power && dice.chance(0.5)) {
      dying.disk().crashWithin(storage, 1 + dice.below(8));
    }
    dying.end();
    if (power) {
      losePower();
    } else {
      storage.processDeath();
    }
    endPause();
  }

  private void losePower() {
    VirtualStorage.Loss lost =
        storage.powerLoss(dice.pick(List.of(VirtualStorage.Survival.values())));
    if (lost.names() > 0) {
      world.saw(CoveragePoint.NAMES_LOST);
    }
    if (lost.writes() > 0) {
      world.saw(CoveragePoint.WRITES_LOST);
    }
  }

  /** The disk failed under the process, which halts (S-03), and is started again. */
  void halt(NodeProcess dying, Exception why) {
    if (dying != process) {
      return;
    }
    world.trace.add("node", id, "halts:", why.getMessage());
    process = null;
    dying.end();
    storage.processDeath();
    endPause();
    startIn(dice.latency(300_000));
  }

  /** The process is asked to end, and started again some time after it has ended. */
  void leave(long micros) {
    NodeProcess leaving = process;
    if (leaving != null) {
      world.saw(CoveragePoint.LEAVE);
      world.trace.add("node", id, "is asked to end");
      leaving.leave();
      world.schedule.after(LEAVE_MICROS, () -> stopped(leaving));
      world.schedule.after(LEAVE_MICROS + micros, this::start);
    }
  }

  /** It has handed over what it had, or its time to do so is up. */
  void stopped(NodeProcess leaving) {
    if (leaving != process) {
      return;
    }
    world.trace.add("node", id, "ends");
    process = null;
    leaving.end();
    storage.processDeath();
    endPause();
    startIn(dice.latency(100_000));
  }

  /** The computer is dead for good; {@link #wipe} puts another one in its place. */
  void die() {
    crash(true);
    gone = true;
  }

  /** A new, empty disk, and the one before is kept. The machine is down. */
  void replaceDisk() {
    VirtualStorage former = damaged || storage.isRotten(FILE) ? null : storage;
    wipe();
    retired = former;
  }

  boolean hasRetiredDisk() {
    return retired != null;
  }

  /** The two disks change places. The machine is down. */
  void swapDisks() {
    VirtualStorage other = retired;
    if (other == null) {
      throw new IllegalStateException("node " + id + " has one disk");
    }
    VirtualStorage current = storage;
    put(other);
    retired = current;
  }

  /** A new, empty disk. The machine is down. */
  void wipe() {
    world.saw(CoveragePoint.EMPTIED_DISK);
    world.trace.add("node", id, "gets an empty disk");
    put(new VirtualStorage(dice.generator()));
    retired = null;
  }

  /** Another disk in the place of this one. The machine is down. */
  void put(VirtualStorage other) {
    if (process != null) {
      throw new IllegalStateException("node " + id + " runs");
    }
    storage = other;
    damaged = false;
    gone = false;
    lostDisk = true;
  }

  /** A copy of what is durable on the disk. */
  VirtualStorage copyOfDisk() {
    return storage.copy(dice.generator());
  }

  /**
   * A bit of the file flips, within what a start is bound to find: before the last batch that was
   * written whole. Returns whether there is such a place.
   */
  boolean rot() {
    NodeProcess running = process;
    long bound = running == null ? 0 : running.disk().startOfLastBatch();
    if (bound <= 0 || storage.isRotten(FILE)) {
      return false;
    }
    int at = (int) dice.between(0, bound - 1);
    world.saw(CoveragePoint.ROT);
    world.trace.add("node", id, "has rot at byte", at);
    storage.flip(FILE, at, 1 << dice.below(8));
    lostDisk = true;
    return true;
  }
}
