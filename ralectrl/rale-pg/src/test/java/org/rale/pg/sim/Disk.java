package org.rale.pg.sim;

import org.jspecify.annotations.Nullable;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Server;

/** A data directory that contains a database. */
final class Disk {
  final String system;
  Log log;
  Data.Role role;
  Server.Ending ending;

  /** Where the next recovery begins. */
  long redo;

  /** How far the next recovery must replay before it accepts sessions. */
  long consistentAt;

  /** The start of the oldest segment in pg_wal. */
  long oldest;

  /** A fork that no WAL sender can cross, because its segment is missing; 0 if there is none. */
  long missingFork;

  /** The same for a segment that a second promotion has renamed. A later file has its WAL. */
  long renamedFork;

  long checkpointTimeline;
  long highestTimeline;

  /** The timeline that DATA/rale-pg.crashed names; 0 if there is no such file. */
  long crashedOn;

  /** Whether a crash has left files that the WAL does not account for. */
  boolean strayFiles;

  /** Whether recovery fails on these data. */
  boolean damaged;

  /** Whether an operator has forced a failover to these data since their WAL was reset. */
  boolean resetAccepted;

  /** Whether a job in place has begun on them. */
  boolean overwritten;

  /** Whether the unlogged table has rows. */
  boolean unloggedRows;

  /** Null unless the server is {@link Server.Undecided}. */
  Cutovers.@Nullable Pending pending;

  Disk(String system, Log log, Data.Role role, Server.Ending ending) {
    this.system = system;
    this.log = log;
    this.role = role;
    this.ending = ending;
    redo = log.recordEnd();
    consistentAt = redo;
    oldest = Log.segmentStart(redo);
    checkpointTimeline = log.timeline();
    highestTimeline = log.timeline();
  }

  Disk snapshot() {
    Disk copy = new Disk(system, log, role, ending);
    copy.redo = redo;
    copy.consistentAt = consistentAt;
    copy.oldest = oldest;
    copy.renamedFork = renamedFork;
    copy.missingFork = missingFork;
    copy.checkpointTimeline = checkpointTimeline;
    copy.highestTimeline = highestTimeline;
    copy.crashedOn = crashedOn;
    copy.strayFiles = strayFiles;
    copy.damaged = damaged;
    copy.overwritten = overwritten;
    copy.unloggedRows = unloggedRows;
    return copy;
  }

  /** Notes a crash before a recovery hides it. */
  void markIfCrashed() {
    if (ending == Server.Ending.CRASHED) {
      crashedOn = log.timeline();
    }
  }

  /** See {@link Data#crashed}. */
  boolean hasCrashed(boolean running) {
    return (!running && ending == Server.Ending.CRASHED)
        || (role != Data.Role.STANDBY && crashedOn == log.timeline());
  }

  long streamable() {
    return Math.max(oldest, missingFork);
  }

  boolean isUsable() {
    return !damaged && pending == null && role != Data.Role.HALF_REWOUND && role != Data.Role.RESET;
  }

  /** Returns how many complete segments of the server's own WAL are not in the archive. */
  int unarchived() {
    long waiting = Log.segmentStart(log.end()) - log.stint().archived;
    return ending == Server.Ending.IN_RECOVERY ? 0 : (int) Math.max(0, waiting / Log.SEGMENT);
  }

  @Override
  public String toString() {
    return log
        + " "
        + role
        + " "
        + ending
        + (damaged ? " damaged" : "")
        + (strayFiles ? " with stray files" : "");
  }
}
