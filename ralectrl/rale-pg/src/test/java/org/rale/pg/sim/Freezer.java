package org.rale.pg.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.rale.agentkeys.Address;
import org.rale.pg.rules.model.Action;

/** The part of a guard that enforces an {@link Action.ShortLease}. */
final class Freezer {
  private final Machine machine;
  private final World world;
  private final List<Caller> callers = new ArrayList<>();
  private Action.ShortLease lease = Action.ShortLease.NONE;
  private long frozenAt;

  Freezer(Machine machine) {
    this.machine = machine;
    world = machine.world;
  }

  /** Asks the standbys, and freezes, thaws or kills the server. */
  void tick(Postgres postgres) {
    if (lease != machine.shortLease) {
      adopt(machine.shortLease);
    }
    if (!machine.isOnShortLease()) {
      thaw(postgres);
      return;
    }
    long clock = machine.clock();
    int grants = 0;
    for (Caller caller : callers) {
      if (!postgres.isDying()) {
        caller.tick();
      }
      grants += clock < caller.grantedAt + Action.ShortLease.LENGTH_MS ? 1 : 0;
    }
    if (clock < lease.until() || grants >= lease.required()) {
      if (clock >= lease.until()) {
        world.saw(Seen.KEPT_BY_STANDBYS);
      }
      thaw(postgres);
    } else if (!postgres.frozen) {
      world.trace(machine, "is FROZEN on", lease);
      world.saw(Seen.FROZEN);
      postgres.frozen = true;
      frozenAt = clock;
    } else if (clock - frozenAt >= world.plan.ttlMs() && !postgres.isDying()) {
      world.trace(machine, "is killed while frozen", "");
      world.saw(Seen.KILLED_FROZEN);
      postgres.kill();
    } else if (!postgres.isDying()
        && callers.stream().anyMatch(each -> each.promotedAt >= frozenAt)) {
      world.trace(machine, "is killed, because it has a successor", "");
      postgres.kill();
    }
  }

  private void thaw(Postgres postgres) {
    if (postgres.isDying() || !(postgres.frozen || machine.isOnShortLease())) {
      return;
    }
    if (postgres.frozen) {
      world.trace(machine, "is thawed", "");
      world.saw(Seen.THAWED);
    }
    postgres.frozen = false;
    postgres.unguarded = false;
    if (postgres.isWritable()) {
      OneWriter.check(world, machine);
    }
  }

  private void adopt(Action.ShortLease next) {
    if (next.term() != lease.term()) {
      hangUp();
    }
    if (callers.isEmpty() || !next.grantors().equals(lease.grantors())) {
      List<Machine> wanted = new ArrayList<>();
      next.grantors().forEach(address -> wanted.add(world.machineAt(address)));
      callers.forEach(caller -> caller.closed = !wanted.remove(caller.to));
      callers.removeIf(caller -> caller.closed);
      wanted.forEach(standby -> callers.add(new Caller(machine, standby, next.term())));
    }
    lease = next;
  }

  Set<Address> granting() {
    return callers.stream()
        .filter(each -> machine.clock() < each.grantedAt + Action.ShortLease.LENGTH_MS)
        .map(each -> each.to.address())
        .collect(Collectors.toSet());
  }

  void hangUp() {
    callers.forEach(caller -> caller.closed = true);
    callers.clear();
  }
}
