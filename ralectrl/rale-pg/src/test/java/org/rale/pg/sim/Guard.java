package org.rale.pg.sim;

import org.rale.pg.rules.model.Action;

/** The postmaster's parent. It lives as long as its PostgreSQL, unless it is killed. */
final class Guard {
  private static final long PERIOD_MS = 200;

  final Freezer freezer;
  long stoppedUntil;
  private final Machine machine;
  private long checkedAt;
  private long agentSeenAt;

  Guard(Machine machine) {
    this.machine = machine;
    freezer = new Freezer(machine);
    checkedAt = machine.world.now();
    agentSeenAt = checkedAt;
  }

  boolean isStopped() {
    return machine.world.now() < stoppedUntil || machine.has(Trouble.SUSPENDED);
  }

  long silentMs() {
    return machine.world.now() - checkedAt;
  }

  void tick() {
    World world = machine.world;
    Postgres postgres = machine.postgres;
    if (machine.agent != null || machine.caretaker != null) {
      agentSeenAt = world.now();
    }
    if (isStopped()) {
      AgentProcess agent = machine.agent;
      postgres.unguarded |=
          agent == null
              || agent.isStopped()
              || postgres.isPromotedByHand()
              || machine.isOnShortLease();
      return;
    }
    freezer.tick(postgres);
    if (machine.isOnShortLease()) {
      checkedAt = world.now();
      return;
    }
    if (silentMs() < PERIOD_MS || postgres.isDying()) {
      return;
    }
    checkedAt = world.now();
    boolean standby = machine.deadline == Action.Deadline.NONE;
    if (standby ? postgres.isWritable() : machine.clock() >= machine.deadline) {
      world.saw(standby ? Seen.HAND_PROMOTION_KILLED : Seen.GUARD_FENCED);
      world.trace(machine, "the guard fences, deadline", machine.deadline);
      // The fence margin includes the time until the guard looks.
      postgres.kill(world.plan.marginMs() - PERIOD_MS - World.TICK_MS);
    } else if (world.now() - agentSeenAt >= world.plan.ttlMs()) {
      world.saw(Seen.GUARD_ORPHANED);
      postgres.kill();
    } else {
      postgres.unguarded = false;
    }
  }
}
