package org.rale.pg.rules;

import org.rale.postgres.KnownServer;
import org.rale.postgres.Position;

/**
 * Judges the local WAL from the point where the primary's timeline history forks from it (P-07).
 */
final class Forks {
  private Forks() {}

  /** Returns whether the data are as a primary has left them, which only an inspection clears. */
  static boolean endsAsPrimary(Observation seen) {
    return seen.data().crashed()
        || (seen.server() instanceof Server.Stopped stopped
            && stopped.ending() != Server.Ending.IN_RECOVERY);
  }

  /** The histories may look the same although a server wrote its own WAL on a shared number. */
  static boolean isLookalike(Observation seen, Wal primary, Position fork) {
    return (endsAsPrimary(seen) && fork.lsn() == Long.MAX_VALUE)
        || (seen.data().role() == Data.Role.UNMANAGED
            && primary.endOn(seen.position().timeline()) > 0);
  }

  static boolean hasDiverged(Observation seen, Position fork, boolean commits) {
    if (endsAsPrimary(seen)) {
      // Only a shutdown record shows that all changes of the files are in the WAL before it.
      return seen.data().crashed() || !fork.isAfter(seen.position());
    }
    // Only a standby that has replayed all its WAL reports the end of it.
    boolean exact =
        seen.server() instanceof Server.Standby standby && standby.replay() == Server.Replay.IDLE;
    return seen.position().isAfter(fork) || (commits && !exact && fork.lsn() != Long.MAX_VALUE);
  }

  /** Returns whether commits beyond the fork are known, or likely, to have been acknowledged. */
  static boolean mayHoldAcknowledged(Observation seen, Position fork, Position lastFlushed) {
    if (seen.data().role() == Data.Role.UNMANAGED || seen.cluster().isAbandoned(fork.timeline())) {
      return true;
    }
    for (KnownServer server : seen.cluster().servers()) {
      if (isBeyond(seen, server.acknowledged(), fork)) {
        return true;
      }
    }
    return seen.policy().mode() == Policy.Mode.OFF && isBeyond(seen, lastFlushed, fork);
  }

  /** Returns whether the position lies beyond the fork on this server's side of it. */
  private static boolean isBeyond(Observation seen, Position position, Position fork) {
    return position.isAfter(fork) && seen.data().wal().endOn(position.timeline()) > 0;
  }
}
