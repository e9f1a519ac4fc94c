package org.rale.pg.server.slots;

import java.sql.SQLException;
import java.util.List;
import org.rale.pg.server.session.Source;
import org.rale.pg.server.session.SqlSession;

/** A permanent replication slot, with the process that uses it. See also {@link SlotPlan.Slot}. */
record SlotRow(
    String name,
    boolean physical,
    long restart,
    boolean active,
    boolean holdsRows,
    String applicationName,
    boolean failover,
    boolean synced,
    long activePid,
    String clientHost,
    boolean hasWalSender,
    boolean invalidated) {
  private static final String QUERY =
      """
      select slot_name as name, slot_type = 'physical' as physical,
        case when wal_status <> 'lost' then restart_lsn - '0/0' end as restart, active,
        coalesce(s.xmin, catalog_xmin) is not null as holds_rows, application_name, %s,
        active_pid, coalesce(host(client_addr), 'localhost') as client_host,
        backend_type = 'walsender' as has_wal_sender, wal_status = 'lost' as invalidated
      from pg_replication_slots s left join pg_stat_get_activity(null) a on a.pid = active_pid
      where not temporary order by slot_name
      """;

  static List<SlotRow> list(SqlSession session, int version) throws SQLException {
    return session.query(
        QUERY.formatted(version >= 17 ? "failover, synced" : "false as failover, false as synced"),
        SlotRow.class);
  }

  SlotPlan.Slot forPlan() {
    return new SlotPlan.Slot(name, restart, active, holdsRows);
  }

  /** Returns whether PostgreSQL made it for itself, as for the first copy of a subscribed table. */
  boolean isInternal() {
    return name.startsWith("pg_")
        && name.matches("pg_([0-9]+_sync_[0-9]+_[0-9]+|conflict_detection)");
  }

  boolean isUsableBy(String node) {
    return physical && restart > 0 && !isTakenFrom(node);
  }

  /** Returns whether a WAL receiver uses it that is neither this server nor its clone. */
  boolean hasIntruder(String node) {
    return physical
        && hasWalSender
        && isTakenFrom(node)
        && !applicationName.equals(Source.applicationName(node));
  }

  private boolean isTakenFrom(String node) {
    return active && !applicationName.equalsIgnoreCase(node);
  }
}
