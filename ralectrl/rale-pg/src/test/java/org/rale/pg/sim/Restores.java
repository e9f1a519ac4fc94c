package org.rale.pg.sim;

import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.model.Data;
import org.rale.sim.SimFailure;

/** Restores the store while the agents run, and judges how they get a primary again. */
final class Restores {
  private static final int MOST = 3;

  private final World world;
  private int count;
  private boolean pending;
  private boolean chosen;

  /** How many changes the store had while the first primary ran initdb. */
  private int beforeDatabase;

  Restores(World world) {
    this.world = world;
  }

  /** Returns whether the keys are still those from before the restore. */
  boolean isPending() {
    return pending;
  }

  boolean wasEverRestored() {
    return count > 0;
  }

  boolean isStoreEmpty() {
    return pending && !world.store.state().has(Key.SYSTEM);
  }

  void strike(long downMs) {
    // Two choices that know nothing of each other would skip to the same timeline.
    if (count == MOST || chosen || !world.machines.stream().allMatch(this::knowsAll)) {
      return;
    }

    int all = world.store.changes();
    int kept =
        switch (world.dice.below(4)) {
          case 0 -> 0;
          case 1 -> (int) world.dice.between(Math.max(0, all - 20), all);
          default -> (int) world.dice.between(0, all);
        };
    // Chance alone rarely lets a suspended primary find its first lock when it resumes.
    boolean suspended = world.machines.stream().anyMatch(each -> each.has(Trouble.SUSPENDED));
    restore(count == 0 && suspended ? beforeDatabase : kept, downMs);
  }

  /** Takes the store back to the state after so many changes. */
  void restore(int kept, long downMs) {
    int all = world.store.changes();
    count++;
    pending = true;
    world.commits.forget();
    world.cutovers.storeRestored();
    world.store.restore(kept, Update.NONE, downMs);
    if (world.store.state().has(Key.SYSTEM)) {
      Update update = Update.NONE.put(Key.RESTORED, "restore-" + count);
      // A server may have been added after the backup.
      String added = ClusterState.SERVER + world.dice.pick(world.machines).name;
      world.store.restore(kept, world.dice.chance(0.3) ? update.delete(added) : update, downMs);
    }
    world.saw(isStoreEmpty() ? Seen.STORE_EMPTIED : Seen.STORE_RESTORED);
    world.trace("store", "is restored to change " + kept + " of", all);
  }

  private boolean knowsAll(Machine machine) {
    return machine.disk != null
        && machine.roster.system().equals(machine.disk.system)
        && machine.roster.servers().size() == world.machines.size();
  }

  /** Returns whether a server can't report its WAL, and the operator may choose the primary. */
  boolean needsOperator() {
    if (world.machines.stream().anyMatch(each -> each.isOnShortLease() && each.postgres != null)) {
      // rale-pg failover says to stop such a primary first.
      return false;
    }
    boolean needed = world.machines.stream().anyMatch(this::cannotReport);
    chosen |= needed;
    return needed;
  }

  /** A rewind is complete only once the server has streamed up to its recovery point. */
  private boolean cannotReport(Machine machine) {
    return !machine.hasUsableData()
        || machine.disk.consistentAt > machine.disk.log.end()
        || machine.disk.role == Data.Role.UNMANAGED
        || hasFollowedOtherSite(machine)
        || (world.faults.isActive() && world.store.state().member(machine.name) == null);
  }

  /** Such a server has missed its site's promotion, and its timeline is the higher one. */
  private boolean hasFollowedOtherSite(Machine machine) {
    Log log = machine.disk.log;
    Site site = world.store.state().site();
    return world.isRemote(log.stint())
        && world.machines.stream()
            .filter(Machine::hasUsableData)
            .map(other -> other.disk.log.timeline())
            .anyMatch(timeline -> site.hasBegun(timeline) && timeline < log.timeline());
  }

  void storeChanged(ClusterState before, ClusterState after) {
    if (count == 0 && !after.has(Key.SYSTEM)) {
      beforeDatabase = world.store.changes();
    }
    if (!before.has(Key.RESTORED) || after.has(Key.RESTORED)) {
      return;
    }
    pending = false;
    Machine next = world.machine(after.get(Key.HANDOVER).value());
    if (after.site().hasNoLeader()) {
      world.trace("store", "needs no primary, because the site follows", "");
    } else if (next == null) {
      throw new SimFailure("the keys of the backup are trusted again");
    } else if (next.disk == null) {
      world.trace(next, "was chosen, but has lost its disk", "");
    } else if (after.reporter() == null) {
      world.saw(Seen.RESTORE_FORCED);
      world.operator.acceptLoss(next, after.position());
    } else {
      world.saw(Seen.RESTORE_RESOLVED);
      world.commits.requireLatest(next.disk.log);
    }
  }
}
