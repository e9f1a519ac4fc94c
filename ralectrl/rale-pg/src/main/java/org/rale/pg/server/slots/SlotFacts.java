package org.rale.pg.server.slots;

import java.sql.SQLException;
import org.rale.pg.server.session.SqlSession;

/**
 * The positions and settings of a server that concern its slots. Positions and sizes are in bytes.
 *
 * @param unlimited whether max_slot_wal_keep_size is -1, and not {@code slotKeepBytes}
 */
record SlotFacts(
    long redo,
    long walEnd,
    long keepBytes,
    long maxSlots,
    long slotKeepBytes,
    boolean unlimited,
    boolean logical,
    boolean synchronizing,
    long maxWalBytes,
    long segmentBytes,
    long version,
    boolean feedback,
    long idleTimeoutSeconds,
    String primarySlotName) {
  /**
   * From PostgreSQL 19 on, a logical slot raises the effective level above wal_level. The level
   * falls with the last slot, but only a worker that still runs can drop the copy of that.
   */
  private static final String QUERY =
      """
      select redo_lsn - '0/0' as redo,
        case when pg_is_in_recovery() then pg_last_wal_replay_lsn()
          else pg_current_wal_flush_lsn() end - '0/0' as wal_end,
        pg_size_bytes(current_setting('wal_keep_size')) as keep_bytes,
        current_setting('max_replication_slots') as max_slots,
        slot_keep_bytes, slot_keep_bytes < 0 as unlimited,
        coalesce(current_setting('effective_wal_level', true), current_setting('wal_level'))
          = 'logical' or exists (select from pg_stat_get_activity(null)
            where backend_type = 'slotsync worker') as logical,
        current_setting('sync_replication_slots', true) = 'on' as synchronizing,
        pg_size_bytes(current_setting('max_wal_size')) as max_wal_bytes,
        pg_size_bytes(current_setting('wal_segment_size')) as segment_bytes,
        current_setting('server_version_num') as version,
        current_setting('hot_standby_feedback') = 'on' as feedback,
        extract(epoch from current_setting('idle_replication_slot_timeout', true)::interval)::bigint
          as idle_timeout_seconds,
        current_setting('primary_slot_name') as primary_slot_name
      from pg_control_checkpoint(),
        pg_size_bytes(current_setting('max_slot_wal_keep_size')) slot_keep_bytes
      """;

  static SlotFacts read(SqlSession session) throws SQLException {
    return session.row(QUERY).as(SlotFacts.class);
  }
}
