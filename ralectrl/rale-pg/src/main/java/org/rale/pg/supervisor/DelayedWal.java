package org.rale.pg.supervisor;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.host.WalReader;

/**
 * Finds where the WAL of a delayed standby ends, without replaying it. PostgreSQL forgets that at a
 * restart, and an election could otherwise only wait out the delay. Only the poll thread uses it.
 */
final class DelayedWal {
  private static final long BYTES_PER_POLL = 32 << 20;

  private final Host host;
  private final WalDirectory wal;
  private @Nullable WalReader reader;

  /** The result of the last reading that reached the last segment; 0 if none has. */
  private long end;

  /** Whether the startup process is known to start no further WAL receiver. */
  private boolean settled;

  DelayedWal(Host host, WalDirectory wal) {
    this.host = host;
    this.wal = wal;
  }

  /** Notes that the standby has a source again, or no delay. */
  void forget() {
    reader = null;
    end = 0;
    settled = false;
  }

  /**
   * Reads on while the standby has neither a source nor a WAL receiver. Returns the end of the last
   * record, or 0 while that is not known.
   *
   * @param waits whether the startup process waits between two records, where it reads its settings
   */
  long poll(long replayed, boolean waits) {
    settled |= waits;
    if (!settled) {
      return 0;
    }
    try {
      if (reader == null || reader.end().lsn() < replayed) {
        ControlFile control = host.data().control();
        reader = new WalReader(wal, control, wal.timelineWhileRunning(control), replayed);
      }
      if (!reader.advance(BYTES_PER_POLL)) {
        end = 0;
      } else if (reader.end().lsn() != end) {
        // Behind a gap or damage, there may be commits that no other server has.
        end = reader.isInLastSegment() ? reader.end().lsn() : 0;
      }
    } catch (IOException | OperationException e) {
      // An unknown end promises nothing, and the next poll begins again.
      reader = null;
      end = 0;
    }
    return end;
  }
}
