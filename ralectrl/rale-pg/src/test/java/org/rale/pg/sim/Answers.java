package org.rale.pg.sim;

import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Sorting;
import org.rale.pg.rules.RoleStatus;
import org.rale.sim.SimFailure;

/** Demands that no server is offered to clients while its answers would be wrong (P-22, P-23). */
final class Answers {
  /** The clocks drift, and a poll or a reply may have been under way. */
  private static final long SLACK_MS = 2000;

  private Answers() {}

  static void storeChanged(World world, ClusterState before, ClusterState after) {
    if (after.members().stream().anyMatch(AgentReport::barred)) {
      world.saw(Seen.BARRED);
    }
    Machine taker = world.machine(after.holder());
    KnownServer last = before.server(before.lastHolder());
    if (taker == null
        || before.get(Key.PRIMARY).revision() == after.get(Key.PRIMARY).revision()
        || taker.postgres == null
        || !taker.postgres.sortsDifferently()
        || !taker.postgres.hasBeenExaminable
        || taker.inventory.accepts(ProblemCode.COLLATION_CHANGED.word())
        || last == null
        || last.sorting() != Sorting.SOUND) {
      return;
    }
    KnownServer reporter = before.reporter();
    boolean chosen =
        taker.name.equals(last.name())
            || taker.name.equals(before.handoverTarget())
            || taker.name.equals(before.syncPrimary())
            || (reporter != null && taker.name.equals(reporter.name()));
    if (!chosen && !world.clocksWereWrong) {
      throw new SimFailure(taker + " takes the lock, but sorts differently from " + last.name());
    }
  }

  /** Judges what the agent has just published for its health checks. */
  static void published(Machine machine, RoleStatus status) {
    World world = machine.world;
    if (!status.standby()
        || world.clocksWereWrong
        || machine.cutOffMs() < world.plan.ttlMs() + SLACK_MS) {
      return;
    }
    world.saw(Seen.CUT_OFF_STANDBY);
    if (status.lagBytes() != RoleStatus.UNKNOWN_LAG
        || status.sync() == RoleStatus.Sync.SYNCHRONOUS
        || status.sync() == RoleStatus.Sync.QUORUM) {
      throw new SimFailure(machine + " is cut off, but claims to be current: " + status);
    }
  }
}
