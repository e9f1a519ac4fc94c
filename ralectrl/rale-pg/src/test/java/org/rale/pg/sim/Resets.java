package org.rale.pg.sim;

import org.rale.agentkeys.ProblemCode;
import org.rale.client.output.Failure;
import org.rale.pg.admin.ForcedFailover;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Server;
import org.rale.sim.SimFailure;

/** Runs pg_resetwal, and demands that only an operator brings such data back into service. */
final class Resets {
  private Resets() {}

  /** Resets the WAL while the machine is down. */
  static void strike(Machine machine, long downMs) {
    Disk before = machine.disk;
    machine.replaceDisk(null, downMs);
    machine.disk = before;
    reset(machine);
  }

  /**
   * Kills PostgreSQL, and replaces its WAL by a shutdown record in the next segment. The data then
   * lack what followed the last checkpoint, but seem to be ahead of all other servers.
   */
  static void reset(Machine machine) {
    if (machine.postgres != null) {
      machine.postgres.end();
    }
    Disk before = machine.disk;
    Log kept =
        before.ending == Server.Ending.CLEAN ? before.log : before.log.complete().cut(before.redo);
    Stint gap = new Stint(machine.name, kept.timeline(), kept, /* managed= */ false);
    gap.end =
        Log.segmentStart(before.log.end()) + Log.SEGMENT + Log.FIRST % Log.RECORD + Log.RECORD;
    machine.disk = new Disk(before.system, gap.upTo(gap.end), Data.Role.RESET, Server.Ending.CLEAN);
    machine.disk.highestTimeline = before.highestTimeline;
    // The choice is of a server. It still covers every loss if that has not been a primary since.
    machine.disk.resetAccepted = before.resetAccepted && !before.log.stint().managed;
    machine.world.commits.destroyed(before.log, null);
    machine.world.trace(machine, "has its WAL reset:", machine.disk);
  }

  /** Runs {@code rale-pg failover} for a server that reports a reset. Returns false if refused. */
  static boolean force(Machine target) {
    World world = target.world;
    ForcedFailover failover;
    try {
      failover = ForcedFailover.plan(world.store.state(), target.name);
    } catch (Failure refusal) {
      return false;
    }
    if (world.store.isDown() || !failover.target().hasProblem(ProblemCode.WAL_RESET)) {
      return false;
    }
    world.trace(target, "FAILOVER IS FORCED after a reset", "");
    target.disk.resetAccepted = true;
    world.commits.forced(target, target.disk.log);
    world.store.write(failover.update());
    return true;
  }

  static void judge(Machine machine, Command command) {
    if (machine.disk == null || machine.disk.role != Data.Role.RESET) {
      return;
    }
    // Before the first primary has reported a position, no commit is known that they could lack.
    if ((command instanceof Command.Start || command instanceof Command.Resume)
        && !machine.disk.resetAccepted
        && machine.world.stints.stream().anyMatch(stint -> stint.reported != 0)) {
      throw new SimFailure(machine + " is started unasked, although its WAL was reset");
    }
    // The archive may have the former segment of the name that the reset has used again.
    if (command instanceof Command.Start start && start.usesArchive()) {
      throw new SimFailure(machine + " may replace its reset WAL from the archive");
    }
  }
}
