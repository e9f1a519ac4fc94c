package org.rale.pg.sim;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.RestoreGoal;
import org.rale.agentkeys.Update;
import org.rale.agentkeys.diagnosis.Successors;
import org.rale.pg.rules.lock.LockUpdates;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;
import org.rale.sim.SimFailure;

/**
 * Does what {@code rale-pg restore} and {@code upgrade} do, and judges the result: an upgrade has
 * every promised commit, and only the database that the store has chosen accepts writes.
 */
final class Cutovers {
  private static final int MOST = 3;

  private final World world;
  private int count;
  private Cutover.Method method = Cutover.Method.BESIDE;

  /** The database that is prepared for the latest cutover. */
  private @Nullable Disk prepared;

  /** The WAL that the latest conversion began with. */
  private @Nullable Log converted;

  /** What every primary must have since the last committed cutover. */
  private @Nullable Log required;

  /** Makes the judges forget the last restore that was committed; null after an upgrade. */
  private @Nullable Runnable undo;

  private boolean restoredSinceCommit;

  /** A database that waits beside the data directory. It is unusable until it is complete. */
  record Pending(String id, Disk disk) {}

  Cutovers(World world) {
    this.world = world;
  }

  void begin(Cutover.Kind kind) {
    ClusterState state = world.store.state();
    Machine machine = world.machine(state.lastHolder());
    if (count == MOST
        || machine == null
        || !state.has(Key.POSITION)
        || world.store.isDown()
        || world.hasNoLeader()
        || Cutover.underWay(state) != null
        || Stream.of(Key.PAUSE, Key.SWITCHOVER, Key.HANDOVER).anyMatch(state::has)
        || (kind == Cutover.Kind.UPGRADE && !state.hasPrimary())
        || !world.machines.stream().allMatch(each -> answersOrders(each, state))) {
      return;
    }
    count++;
    method =
        !world.overwrites.chosen
            ? Cutover.Method.BESIDE
            : kind == Cutover.Kind.UPGRADE
                ? Cutover.Method.IN_PLACE
                : Successors.ready(state).isEmpty()
                    ? Cutover.Method.BESIDE
                    : Cutover.Method.IN_PLACE_WITH_STANDBY;
    prepared =
        kind == Cutover.Kind.UPGRADE
            ? database("8" + world.now(), new Stint(machine.name, 1, null, true))
            : recover(machine, state);
    world.machines.forEach(
        each -> each.disturbedUntil = Math.max(each.disturbedUntil, world.now() + 60_000));
    world.store.write(
        LockUpdates.beginCutover(
            state,
            new Cutover(
                "c" + count,
                kind,
                Cutover.Phase.STOPPING,
                machine.name,
                state.system(),
                "",
                kind == Cutover.Kind.UPGRADE,
                method,
                "",
                kind == Cutover.Kind.UPGRADE
                    ? null
                    : new RestoreGoal(
                        Optional.of(Instant.parse("2027-03-01T14:30:00Z")), 1, "main", "ab"))));
  }

  private static boolean answersOrders(Machine machine, ClusterState state) {
    return machine.agent != null
        && state.member(machine.name) != null
        && machine.disk != null
        && machine.disk.pending == null
        && machine.disk.system.equals(state.system());
  }

  private Disk recover(Machine machine, ClusterState state) {
    long timeline =
        state
            .site()
            .timelineAfter(
                world.archivedHistories.stream()
                    .reduce(state.get(Key.TIMELINE).number(), Math::max));
    world.store.write(Update.NONE.put(Key.TIMELINE, timeline));
    Log all = machine.disk.log;
    Log base = all.cut(world.dice.between(Log.FIRST + Log.RECORD, all.end())).complete();
    return database(state.system(), new Stint(machine.name, timeline, base, true));
  }

  private static Disk database(String system, Stint stint) {
    stint.end += 2 * Log.RECORD;
    Disk disk = new Disk(system, stint.upTo(stint.end), Data.Role.UNMANAGED, Server.Ending.CLEAN);
    disk.damaged = true;
    return disk;
  }

  void cancel() {
    Cutover cutover = Cutover.underWay(world.store.state());
    if (cutover != null) {
      world.store.write(cutover.canceled("on request").replacing(world.store.state()));
    }
  }

  /** Returns false if nothing is prepared for this cutover. */
  boolean beginConversion(Machine machine, String id) {
    if (machine.postgres != null) {
      throw new SimFailure(machine + " converts a database that is running");
    }
    if (!id.equals("c" + count)) {
      return false;
    }
    machine.disk.pending = new Pending(id, prepared);
    converted = machine.disk.log;
    if (method == Cutover.Method.IN_PLACE_WITH_STANDBY) {
      world.overwrites.restores(machine);
    }
    return true;
  }

  Job.Result endConversion(Machine machine) {
    if (machine.has(Trouble.JOBS_FAIL)) {
      return new Job.Result.Failed("pg_upgrade failed");
    }
    Disk disk = machine.disk.pending.disk();
    disk.damaged = false;
    disk.unloggedRows = disk.log.timeline() == 1 && world.plan.seed() % 3 == 0;
    return new Job.Result.Converted(
        disk.system, new Position(disk.log.timeline(), disk.log.end() - Log.RECORD));
  }

  Job.Result conclude(Machine machine, boolean installs) {
    Pending pending = machine.disk.pending;
    if (!installs
        && undo != null
        && restoredSinceCommit
        && !Cutover.isCommitted(world.store.state(), pending.id())
        && world.stints.remove(pending.disk().log.stint())) {
      // The decision was lost with the store, before the new database had any commit (P-11).
      world.timelines.discarded(pending.disk().log.stint());
      undo.run();
    }
    if (installs != world.stints.contains(pending.disk().log.stint())) {
      throw new SimFailure(machine + " keeps another database than the store has chosen");
    } else if (machine.has(Trouble.DISK_FULL)) {
      return new Job.Result.Failed("no space is left");
    }
    machine.disk.pending = null;
    if (installs) {
      machine.disk = pending.disk();
      machine.reinit = false;
    }
    return new Job.Result.Done();
  }

  void storeChanged(ClusterState before, ClusterState after) {
    if (Cutover.underWay(before) != null
        && after.get(Key.PRIMARY).revision() > before.get(Key.PRIMARY).revision()) {
      throw new SimFailure(after.holder() + " takes the lock during a cutover");
    }
    Cutover cutover = Cutover.of(after);
    if (cutover == null || before.get(Key.CUTOVER).equals(after.get(Key.CUTOVER))) {
      return;
    }
    world.faults.aim(Faults.Moment.CUTTING_OVER, world.machine(cutover.node()));
    if (cutover.phase() == Cutover.Phase.CANCELED) {
      world.saw(Seen.CUTOVER_CANCELED);
    } else if (cutover.phase() == Cutover.Phase.COMMITTED) {
      committed(cutover);
    } else if (cutover.phase() == Cutover.Phase.CONVERTING
        && cutover.method() == Cutover.Method.IN_PLACE_WITH_STANDBY) {
      world.overwrites.requireWholeElsewhere(world.machine(cutover.node()));
    }
  }

  private void committed(Cutover cutover) {
    Machine machine = world.machine(cutover.node());
    if (prepared.damaged) {
      throw new SimFailure("an incomplete database is committed");
    }
    undo = cutover.kind() == Cutover.Kind.RESTORE ? rememberPromises() : null;
    required = prepared.log;
    restoredSinceCommit = false;
    if (cutover.kind() == Cutover.Kind.UPGRADE) {
      world.saw(Seen.DATABASE_UPGRADED);
      world.commits.requireLatest(converted);
      world.stints.clear();
      world.archivedHistories.clear();
      world.timelines.startOver();
      world.commits.forget();
      world.machines.forEach(each -> each.reinit |= each != machine);
    } else {
      world.saw(Seen.DATABASE_RESTORED);
      world.timelines.opened(required.stint());
    }
    if (world.sites != null) {
      world.sites.data.restored(world, required);
    }
    if (cutover.method() != Cutover.Method.BESIDE) {
      world.machines.stream()
          .filter(each -> each != machine)
          .forEach(each ->
              world.overwrites.give(each, new Consent.ToCutover(cutover.id()), machine.name));
    }
    world.commits.forced(machine, required);
    world.stints.add(required.stint());
  }

  private Runnable rememberPromises() {
    Log former = required;
    List<Runnable> steps = new ArrayList<>(List.of(() -> required = former));
    for (Stint stint : world.stints) {
      long promised = stint.promised;
      steps.add(() -> stint.promised = promised);
    }
    return () -> steps.forEach(Runnable::run);
  }

  void storeRestored() {
    restoredSinceCommit = true;
  }

  /** The site has followed the other one, whose database counts from now on. */
  void forget() {
    required = null;
  }

  /** Judges a server that an agent has made writable. */
  void opened(Machine machine, Log base) {
    if (required != null && !base.contains(required)) {
      throw new SimFailure(machine + " accepts writes with the database that was replaced");
    }
  }

  /** Returns whether an administrator would regard these data as the cluster's. */
  boolean isCurrent(Disk disk) {
    // The cutover in a restored store is that of the backup.
    return (world.restores.isPending() || Cutover.underWay(world.store.state()) == null)
        && (required == null || disk.log.contains(required));
  }
}
