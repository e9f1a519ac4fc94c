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

/** A machine with a disk, which runs successive processes of one node. */
final class Machine {
  private static final String FILE = "cluster.db";

  /** The time allowed for a graceful shutdown, as in a real process. */
  private static final long LEAVE_MICROS =
      4L * Plan.ELECTION_TICKS_MAX * Plan.TICK_MS * 1_000 + 200_000;

  /** Enough for a few changes. */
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

  /** The previous disk, intact as it was when it was replaced. */
  private @Nullable VirtualStorage retired;

  private @Nullable NodeProcess process;

  /** The log of the latest process. */
  private @Nullable ExpectedLog expectedLog;

  private int lives;

  /** The virtual time until which the process is paused. */
  private long pausedUntil;

  /** The total duration of all pauses. */
  private long pausedInAll;

  /** How much longer than usual each sync takes. */
  private long slowSyncMicros;

  /** Whether the file was rejected at startup. */
  private boolean damaged;

  /** Whether it stays down until its disk is replaced. */
  private boolean gone;

  /** Whether it stays down for the rest of the run. */
  private boolean decommissioned;

  /** Whether its disk has ever lost durable data. */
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

  /** Its actual and configured address. */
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

  /** Changes its address, also in its own configuration. The machine must be down. */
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

  /** Whether it is unable to start with its current disk. */
  boolean isBroken() {
    return damaged || gone || storage.isRotten(FILE);
  }

  /** Whether its disk was ever wiped, replaced by an older one, or corrupted. */
  boolean hasForgotten() {
    return lostDisk;
  }

  boolean isPaused() {
    return world.schedule.now() < pausedUntil;
  }

  long pausedUntil() {
    return pausedUntil;
  }

  /** The total duration of its pauses so far, by which its replies may be late. */
  long pausedInAll() {
    return pausedInAll - Math.max(0, pausedUntil - world.schedule.now());
  }

  long slowSyncMicros() {
    return slowSyncMicros;
  }

  /** Adds this delay to every later sync. */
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
    if (process != null || damaged || gone || decommissioned) {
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

  /** Makes the next start lose power within its first storage calls. */
  void losePowerInNextStart(int call) {
    if (process == null) {
      storage.losePowerAt(call);
    }
  }

  /** Kills the process. With {@code power}, the disk also loses some unsynced writes. */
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

  /** Halts the process after a disk failure (S-03), and restarts it later. */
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

  /** Shuts the process down gracefully, and restarts it later. */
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

  /** Called when a graceful shutdown has completed or timed out. */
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

  /** Fails the machine permanently, until {@link #wipe} replaces it. */
  void die() {
    crash(true);
    gone = true;
  }

  /**
   * Switches the machine off for good. A restart that is already scheduled has no effect, and the
   * operator does not replace it.
   */
  void decommission() {
    crash(true);
    decommissioned = true;
  }

  /** Installs an empty disk, and keeps the old one. The machine must be down. */
  void replaceDisk() {
    VirtualStorage former = damaged || storage.isRotten(FILE) ? null : storage;
    wipe();
    retired = former;
  }

  boolean hasRetiredDisk() {
    return retired != null;
  }

  /** Swaps the current and the retired disk. The machine must be down. */
  void swapDisks() {
    VirtualStorage other = retired;
    if (other == null) {
      throw new IllegalStateException("node " + id + " has one disk");
    }
    VirtualStorage current = storage;
    put(other);
    retired = current;
  }

  /** Installs an empty disk. The machine must be down. */
  void wipe() {
    world.saw(CoveragePoint.EMPTIED_DISK);
    world.trace.add("node", id, "gets an empty disk");
    put(new VirtualStorage(dice.generator()));
    retired = null;
  }

  /** Installs the given disk. The machine must be down. */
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
   * Flips a bit before the last complete batch, where startup must detect it. Returns false if
   * there is no such position.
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
