package org.rale.pg.server.slots;

import java.sql.SQLException;
import org.rale.agentkeys.ArchiveBacklog;
import org.rale.agentkeys.ArchiveRetention;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;

/** Finds out how much unarchived WAL the slot {@link SlotPlan#ARCHIVE} keeps on a standby. */
public final class ArchiveSlot {
  private static final String FACTS =
      """
      select coalesce((select restart_lsn - '0/0' from pg_replication_slots where slot_name = '%s'), 0) as restart,
        pg_size_bytes(current_setting('wal_keep_size')) as keep_size,
        pg_size_bytes(current_setting('wal_segment_size')) as segment_size
      """
          .formatted(SlotPlan.ARCHIVE);

  private ArchiveSlot() {}

  public static ArchiveRetention retention(SqlSession session, ArchiveBacklog backlog)
      throws SQLException {
    ResultRow row = session.row(FACTS);
    long restart = row.number("restart");
    long segment = row.number("segment_size");
    if (restart > 0 && restart - restart % segment <= backlog.retained().firstFrom(0)) {
      return ArchiveRetention.ALL;
    }
    // Without the slot, wal_keep_size must cover the segments that a handover completes.
    return restart > 0 || row.number("keep_size") >= ArchiveRetention.LATEST_SEGMENTS * segment
        ? ArchiveRetention.LATEST
        : ArchiveRetention.NONE;
  }
}
