package org.rale.pg.sim;

import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Position;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.sim.SimFailure;

/**
 * Demands that no rewind or clone destroys acknowledged commits, that no clone is needless, and
 * that no necessary rewind is omitted.
 */
final class KeptData {
  private KeptData() {}

  static void rewinds(Machine machine, Log primary, Job.Rewind job, long fork) {
    requireKept(machine, primary, job.fork());
    if (machine.disk.log.shared(primary) < fork) {
      throw new SimFailure(
          machine
              + " is rewound to "
              + fork
              + ", but its WAL differs from the primary's before that");
    }
  }

  static void follows(Machine machine, Machine source) {
    if (machine.disk.strayFiles) {
      throw new SimFailure(machine + " replays the WAL of " + source + " onto stray files");
    }
  }

  static void clones(Machine machine, Disk primary, Job.Clone job) {
    Disk disk = machine.disk;
    if (disk == null) {
      return;
    }
    if (disk.role == Data.Role.RESET && !job.keep()) {
      throw new SimFailure(machine + " discards its data, although their WAL was reset");
    }
    // The rewind that was interrupted has already been judged.
    if (!job.keep() && disk.role != Data.Role.HALF_REWOUND) {
      requireKept(machine, primary.log, job.fork());
    }
    if (disk.isUsable()
        && disk.role != Data.Role.UNMANAGED
        && Startup.canStream(disk, primary)
        && !disk.strayFiles
        && !machine.lacksWal
        && machine.world.now() >= machine.lackedWalUntil
        && !machine.reinit
        && !machine.suspect) {
      throw new SimFailure(machine + " is cloned, although it could stream from " + disk);
    }
  }

  /**
   * @param fork from where the WAL is copied aside; null if it is not
   */
  private static void requireKept(Machine machine, Log primary, @Nullable Position fork) {
    World world = machine.world;
    Log own = machine.disk.log;
    long shared = own.shared(primary);
    KnownServer server = world.store.state().server(machine.name);
    Log known = server == null ? null : world.logAt(server.acknowledged());
    for (Log part = own; part != null && part.end() > shared; part = part.stint().base) {
      Stint stint = part.stint();
      long last = stint.lastCommit(Math.min(part.end(), stint.acknowledged));
      if (last <= shared) {
        continue;
      }
      String lost = machine + " discards the acknowledged commit at " + stint.upTo(last);
      if (stint.abandoned) {
        throw new SimFailure(lost + ", which a forced failover gave up");
      } else if (known != null && stint.lastCommit(known.shared(part)) > shared) {
        throw new SimFailure(lost + ", although the store knows of commits up to " + known);
      } else if (fork == null || stint.lastCommit(Math.min(last, fork.lsn())) > shared) {
        throw new SimFailure(lost + " without keeping its WAL");
      }
      world.saw(Seen.WAL_KEPT);
    }
  }
}
