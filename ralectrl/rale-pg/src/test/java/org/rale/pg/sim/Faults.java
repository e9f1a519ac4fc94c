package org.rale.pg.sim;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Policy;
import org.rale.sim.Dice;

/** Strikes with the faults of the plan, at random times and at delicate moments. */
final class Faults {
  /** How long a caretaker serves at most. */
  private static final long CARETAKER_MS = 60_000;

  enum Moment {
    LOCK_CHANGED,
    SYNC_CHANGED,
    SYNC_NAMES_SET,
    CHALLENGED,
    DETACHING,
    SWITCHING,
    POOLERS,
    SHUT_DOWN,
    PROMOTING,
    PROMOTED,
    RESUMED,
    COPYING,
    CUTTING_OVER
  }

  /** Each fault causes new delicate moments, so their number needs a bound. */
  private static final int MOST_AIMED = 12;

  private final World world;
  private final Dice dice;
  private final Set<Fault> omitted;
  private final FastFaults fastFaults;
  private final Map<Machine, Disk> snapshots = new HashMap<>();
  private boolean active;
  private int aimed;
  private boolean holdsSyncWrite;

  /**
   * @param omitted the kinds that are drawn but not carried out, to shrink a failing run
   */
  Faults(World world, Set<Fault> omitted) {
    this.world = world;
    this.omitted = omitted;
    dice = world.dice.split();
    fastFaults = new FastFaults(world, dice);
  }

  void begin() {
    active = !world.plan.faults().isEmpty();
    world.overwrites.chosen = Plan.overwrites(world.plan.seed());
    for (Fault fault : List.of(Fault.DATABASE_RESTORED, Fault.DATABASE_UPGRADED)) {
      if (world.plan.faults().contains(fault) && !omitted.contains(fault)) {
        strike(fault, world.machines.get(0), 0);
      }
    }
    // This fault needs a whole cluster, which later faults seldom leave.
    if (world.plan.faults().contains(Fault.UNHEARD) && !omitted.contains(Fault.UNHEARD)) {
      strike(Fault.UNHEARD, world.machines.get(0), dice.between(0, 2 * world.plan.ttlMs()));
    }
    world.schedule.after(
        world.plan.faults().contains(Fault.UNHEARD) ? 2000 : 0, this::strikeAtRandom);
  }

  /** Lets the faults of a {@link Scenario} take effect. */
  void beginScript() {
    active = true;
  }

  void end() {
    active = false;
  }

  boolean isActive() {
    return active;
  }

  private void strikeAtRandom() {
    if (active) {
      world.machines.stream()
          .filter(machine -> machine.postgres != null && dice.chance(0.3))
          .forEach(this::takeSnapshot);
      Machine primary = world.primary();
      strike(primary != null && dice.chance(0.4) ? primary : dice.pick(world.machines));
      world.schedule.after(dice.between(0, 2 * world.plan.faultGapMs()), this::strikeAtRandom);
    }
  }

  void storeChanged(ClusterState before, ClusterState after) {
    if (changed(before, after, Key.PRIMARY)) {
      aim(Moment.LOCK_CHANGED, world.machine(after.holder()));
    }
    if (changed(before, after, Key.SYNC)) {
      world.saw(Seen.SYNC_CHANGED);
      if (after.quorum().required() > 1) {
        world.saw(Seen.QUORUM_OF_TWO);
      }
      aim(
          Moment.SYNC_CHANGED,
          world.machine(after.get(Key.SYNC).value().concat(" ").split(" ", -1)[dice.below(2)]));
    }
    if (changed(before, after, Key.SUSPECT) && after.has(Key.SUSPECT)) {
      world.saw(after.hasResigned() ? Seen.RESIGNED : Seen.CHALLENGED);
      aim(Moment.CHALLENGED, dice.pick(world.machines));
    } else if (changed(before, after, Key.SUSPECT) && before.has(Key.PRIMARY)) {
      world.saw(changed(before, after, Key.PRIMARY) ? Seen.PREEMPTED : Seen.OBJECTED);
    }
    if (changed(before, after, Key.SWITCHOVER) || changed(before, after, Key.HANDOVER)) {
      aim(Moment.SWITCHING, world.machine(after.holder()));
    }
    if (changed(before, after, Key.POOLERS)) {
      aim(Moment.POOLERS, world.machine(after.holder()));
    }
    if (changed(before, after, Key.SWITCHOVER_REFUSAL)) {
      world.saw(Seen.SWITCHOVER_REFUSED);
    }
  }

  private static boolean changed(ClusterState before, ClusterState after, Key key) {
    return before.get(key).revision() != after.get(key).revision();
  }

  void aim(Moment moment, @Nullable Machine machine) {
    if (moment == Moment.SHUT_DOWN || (moment == Moment.SYNC_CHANGED && machine != null)) {
      takeSnapshot(machine);
    } else if (moment == Moment.DETACHING) {
      fastFaults.detaching(machine);
    }
    if (active && aimed < MOST_AIMED && dice.chance(world.plan.aim())) {
      aimed++;
      Machine victim = machine != null && dice.chance(0.75) ? machine : dice.pick(world.machines);
      world.schedule.after(
          dice.between(0, dice.pick(List.of(10, 300, 1500))),
          () -> {
            if (active) {
              world.saw(Seen.AIMED);
              strike(victim);
            }
          });
    }
  }

  /**
   * Returns whether this update is held up. The standby that it names is then locked out, and the
   * primary loses power after it has had time to go on alone.
   */
  boolean holds(Machine primary, Update update, Runnable arrival) {
    Machine standby = active && holdsSyncWrite ? namedStandby(update) : null;
    if (standby == null || standby.postgres == null) {
      return false;
    }
    holdsSyncWrite = false;
    world.saw(Seen.SYNC_WRITE_HELD);
    standby.postgres.recovery.disconnect();

    standby.suffer(Trouble.WRONG_PASSWORD, 5000);
    world.after(
        2000,
        4000,
        () -> {
          if (active) {
            strike(Fault.POWER_LOST, primary, 2 * world.plan.ttlMs());
          }
          arrival.run();
        });
    return true;
  }

  private @Nullable Machine namedStandby(Update update) {
    for (Update.Change change : update.changes()) {
      if (change.path().equals(Key.SYNC.path()) && change.value() != null) {
        return world.machine(change.value().substring(change.value().indexOf(' ') + 1));
      }
    }
    return null;
  }

  void takeSnapshot(Machine machine) {
    if (machine.hasUsableData()) {
      snapshots.put(machine, machine.disk.snapshot());
    }
  }

  private void strike(Machine machine) {
    Fault fault = dice.pick(world.plan.faults());
    long ttl = world.plan.ttlMs();
    long forMs =
        dice.between(
            100, dice.pick(List.of(1500L, ttl, 2 * ttl, world.plan.fast() ? 3000L : 40_000L)));
    if (!omitted.contains(fault)) {
      strike(fault, machine, forMs);
    }
  }

  /** Carries out a fault, if the machine is in a state for it. */
  void strike(Fault fault, Machine machine, long forMs) {
    world.trace(machine, "FAULT " + fault, forMs);
    long until = world.now() + forMs;
    fault.troubles.forEach(trouble -> machine.suffer(trouble, forMs));
    machine.suspect |= Fault.SUSPICIOUS.contains(fault);
    for (Machine each : world.machines) {
      if (!Fault.HARMLESS.contains(fault) && (each == machine || Fault.OF_STORE.contains(fault))) {
        each.disturbedUntil = Math.max(each.disturbedUntil, until + world.plan.ttlMs());
      }
    }
    switch (fault) {
      case STORE_OUTAGE -> world.store.fail(forMs);
      case STORE_RESTORED -> world.restores.strike(forMs);
      case DATABASE_RESTORED -> world.cutovers.begin(Cutover.Kind.RESTORE);
      case DATABASE_UPGRADED -> world.cutovers.begin(Cutover.Kind.UPGRADE);
      case CUTOVER_CANCELED -> world.cutovers.cancel();
      case SYNC_WRITE_HELD -> holdsSyncWrite = true;
      case RESTORE_HANGS -> world.timelines.excuseForeign();
      case POWER_LOST -> machine.losePower(forMs);
      case LIBRARIES_UPGRADED -> {
        machine.suffer(Trouble.NEW_LIBRARIES, forMs + 2 * world.plan.ttlMs());
        machine.losePower(500);
      }
      case ADDRESS_LATE -> {
        machine.suffer(Trouble.ADDRESS_ABSENT, forMs + 2000);
        machine.losePower(500);
      }
      case SNAPSHOT_RESTORED -> restoreSnapshot(machine, forMs);
      case DISK_WIPED, DATA_DAMAGED -> destroyData(machine, fault == Fault.DISK_WIPED, forMs);
      case WAL_RESET -> resetWal(machine, forMs);
      case IMPOSTOR -> addImpostor(machine.name, until);
      case FOREIGN_HISTORY -> addForeignHistory();
      case SWITCHOVER -> {
        if (world.primary() != null && world.plan.faults().contains(Fault.DIRTY_BUFFERS)) {
          world.primary().suffer(Trouble.DIRTY_BUFFERS, 10_000);
        }
        world.operator.switchover(dice.chance(0.3) ? "any" : machine.name);
      }
      case RESTART -> world.operator.request("restart", machine);
      case MODE_CHANGED -> world.operator.changeMode(dice.pick(List.of(Policy.Mode.values())));
      case STAND_IN_SWITCHED -> world.operator.switchStandIn(machine);
      case MAY_LEAD_CHANGED ->
          world.operator.configure(
              machine, machine.configured.mode(), !machine.configured.mayLead());
      case PAUSE -> world.operator.pause(forMs);
      case REINIT -> world.overwrites.reinit(machine);
      case FORCED_FAILOVER -> watchForDeadlock(until + world.plan.ttlMs());
      default -> {
        fastFaults.strike(fault, machine, forMs);
        if (machine.agent != null) {
          strikeAgent(fault, machine.agent, forMs);
        }
        if (machine.postgres != null) {
          strikePostgres(fault, machine.postgres, until);
        }
      }
    }
  }

  private void addImpostor(String name, long until) {
    Machine primary = world.primary();
    if (primary != null && primary.postgres.impostor == null) {
      primary.postgres.impostor = new Impostor(primary.postgres, name, until);
    }
  }

  private void watchForDeadlock(long until) {
    if (active && world.now() < until) {
      world.operator.forceIfStuck(dice.pick(world.machines));
      world.after(200, 1000, () -> watchForDeadlock(until));
    }
  }

  private void strikeAgent(Fault fault, AgentProcess agent, long forMs) {
    switch (fault) {
      case AGENT_KILLED -> agent.machine.endAgent(forMs);
      case AGENT_RESTARTED -> {
        long downMs = dice.between(300, 1200);
        // An agent of release 0.4 leaves no caretaker, and on a busy machine a start takes long.
        if (downMs % 2 == 0) {
          agent.machine.endAgent(downMs);
        } else {
          agent.machine.restartAgent(forMs < CARETAKER_MS ? forMs : downMs);
        }
      }
      case AGENT_STOPPED -> agent.stoppedUntil = world.now() + forMs;
      case SERVICE_STOPPED -> {
        agent.stopRequested = true;
        agent.downMs = forMs;
        agent.post(new AgentInput.StopRequested());
      }
      default -> {}
    }
  }

  private void strikePostgres(Fault fault, Postgres postgres, long until) {
    Machine machine = postgres.machine;
    Startup recovery = postgres.recovery;
    boolean standby = postgres.isInRecovery() && postgres.acceptsConnections();
    boolean primary = !postgres.isInRecovery() && postgres.acceptsConnections();
    switch (fault) {
      case POSTGRES_KILLED -> postgres.crash(dice.chance(0.6));
      case POSTGRES_HANGS -> {
        postgres.hung = true;
        if (dice.chance(0.5)) {
          world.schedule.after(until - world.now(), () -> postgres.hung = false);
        }
      }
      case STAND_IN_KILLED -> postgres.syncCommit.endStandIn();
      case STAND_IN_HANGS -> postgres.syncCommit.standInHangs = true;
      case SESSIONS_REFUSED -> postgres.refusingUntil = until;
      case REPLAY_BLOCKED ->
          recovery.blockedUntil = standby ? world.now() + Startup.READER_DELAY_MS : 0;
      case REPLAY_PAUSED -> recovery.pausedUntil = standby && !recovery.isPromoting() ? until : 0;
      case SETTING_TOO_LOW -> recovery.needsRestart |= standby && recovery.isStreaming();
      case SAVEPOINTS, LOGINS_LOCKED -> {
        if (primary) {
          postgres.beginBatch(fault == Fault.LOGINS_LOCKED, until);
        }
      }
      case LOGICAL_SENDER -> postgres.logicalSender |= primary;
      case BULK_LOAD -> {
        if (primary) {
          postgres.write(dice.between(1, 12) * Log.SEGMENT / Log.RECORD);
        }
      }
      case WAL_REMOVED -> {
        if (primary) {
          postgres.checkpoint();
          postgres.disk.oldest = Log.segmentStart(postgres.disk.redo);
        }
      }
      case PROMOTED_BY_HAND -> {
        // A documented limit: on an old snapshot, the last primary would repeat its own timeline.
        ClusterState store = world.store.state();
        if (standby
            && !(store.lastHolder().equals(machine.name)
                && postgres.disk.highestTimeline < store.position().timeline())) {
          recovery.promote(postgres.disk.highestTimeline + 1, true);
        }
      }
      case GUARD_STOPPED -> {
        if (machine.guard != null) {
          machine.guard.stoppedUntil = until;
        }
      }
      case GUARD_KILLED -> {
        machine.killGuard();
        postgres.kill();
      }
      default -> {}
    }
  }

  private void restoreSnapshot(Machine machine, long downMs) {
    Disk snapshot = snapshots.get(machine);
    if (snapshot != null) {
      world.saw(Seen.SNAPSHOT_RESTORED);
      machine.replaceDisk(snapshot.snapshot(), downMs);
      // A restored standby is most dangerous if the primary never sees it again.
      Machine primary = world.primary();
      if (primary != null && !world.plan.faults().isEmpty() && dice.chance(0.3)) {
        strike(Fault.POWER_LOST, primary, downMs + 2 * world.plan.ttlMs());
      }
    }
  }

  /** Leaves at least one usable copy of the database. */
  private void destroyData(Machine machine, boolean wipe, long downMs) {
    if (machine.disk == null || world.restores.isStoreEmpty() || isLastCopy(machine)) {
      return;
    }
    Disk disk = machine.disk;
    world.saw(Seen.DATA_DESTROYED);
    machine.replaceDisk(null, downMs);
    if (!wipe) {
      disk.damaged = true;
      machine.disk = disk;
    }
  }

  private boolean isLastCopy(Machine machine) {
    return world.machines.stream().noneMatch(other -> other != machine && other.isSafeCopy());
  }

  /** A random run leaves a sound copy, and its operator sometimes prefers the reset server. */
  private void resetWal(Machine machine, long downMs) {
    boolean random = !world.plan.faults().isEmpty();
    if (!machine.hasUsableData() || (random && isLastCopy(machine))) {
      return;
    }
    Resets.strike(machine, downMs);
    if (random && dice.chance(0.3)) {
      world.schedule.after(
          downMs + dice.between(500, 2 * world.plan.ttlMs()),
          () -> {
            if (active) {
              Resets.force(machine);
            }
          });
    }
  }

  private boolean follows(Machine standby, Machine primary) {
    AgentReport member = world.store.state().member(standby.name);
    return member != null
        && member.streaming()
        && standby.postgres != null
        && standby.postgres.recovery.streamsFrom(primary);
  }

  /** Another cluster that shares the archive takes the next numbers, while ours is whole. */
  private void addForeignHistory() {
    Machine primary = world.primary();
    if (primary == null
        || !world.plan.archive()
        || world.restores.isPending()
        || world.now() - world.scannedAt < 3000
        || world.store.state().has(Key.SWITCHOVER)
        || world.store.state().get(Key.TIMELINE).number() != primary.disk.log.timeline()
        || !world.store.state().holder().equals(primary.name)
        || world.machines.stream()
            .anyMatch(machine ->
                machine.has(Trouble.RESTORE_HANGS)
                    || (machine != primary && !follows(machine, primary)))) {
      return;
    }
    world.saw(Seen.FOREIGN_HISTORY);
    for (int count = 1 + dice.below(3); count > 0; count--) {
      world.timelines.addForeign(primary.disk.log.timeline() + count);
    }
  }
}
