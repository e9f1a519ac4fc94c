package org.rale.pg.host;

import java.util.OptionalLong;
import org.rale.agentkeys.Position;

/**
 * What is known of the WAL that earlier primaries have not archived. One thread searches for it,
 * and another takes the backup that makes it unnecessary. Each fact holds for one timeline of the
 * local primary, and a new agent finds both out again.
 */
public final class InheritedWal {
  private volatile Position lost = Position.ZERO;
  private volatile Position backup = Position.ZERO;

  /**
   * Returns where the WAL ends that can't be archived; 0 if there is none. It is empty while more
   * may yet reach the archive.
   */
  public OptionalLong lostUntil(long timeline) {
    Position known = lost;
    return known.timeline() == timeline ? OptionalLong.of(known.lsn()) : OptionalLong.empty();
  }

  public void setLostUntil(long timeline, OptionalLong lsn) {
    lost = lsn.isPresent() ? new Position(timeline, lsn.getAsLong()) : Position.ZERO;
  }

  /** Returns where the WAL begins that the repository's last backup needs; 0 if that is unknown. */
  public long backupBegin(long timeline) {
    Position known = backup;
    return known.timeline() == timeline ? known.lsn() : 0;
  }

  public void setBackupBegin(long timeline, long lsn) {
    backup = new Position(timeline, lsn);
  }
}
