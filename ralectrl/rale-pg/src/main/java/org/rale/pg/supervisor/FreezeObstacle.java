package org.rale.pg.supervisor;

import java.sql.SQLException;
import java.util.Collection;
import java.util.Optional;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.supervisor.WraparoundWatch.Counter;

/** What keeps old transaction or multixact IDs in use, and how to remove it. */
record FreezeObstacle(String description, String remedy) {
  /**
   * Every snapshot and every standby's feedback is as old as the oldest open transaction, so that
   * comes first among equals. The snapshot of a VACUUM holds nothing back.
   */
  private static final String OLDEST_XMIN =
      """
      select kind, name, quote_literal(name) as literal, place from (
          select 1 as rank, age(transaction), 'prepared' as kind, gid as name, database::text as place
            from pg_prepared_xacts
          union all select 2, age(backend_xid), 'session', pid::text, datname from pg_stat_activity
          union all select 3, greatest(age(xmin), age(catalog_xmin)),
              case when active and slot_type = 'physical' then 'feedback' else 'slot' end,
              slot_name, application_name
            from pg_replication_slots left join pg_stat_replication on pid = active_pid
            where wal_status is distinct from 'lost'
          union all select 4, age(backend_xmin), 'feedback', '', application_name
            from pg_stat_replication
          union all select 5, age(backend_xmin), 'session', pid::text, datname from pg_stat_activity
            where pid <> pg_backend_pid() and backend_type <> 'autovacuum worker'
              and pid not in (select pid from pg_stat_progress_vacuum)) h
        where age > %s
        order by age desc, rank, name limit 1
      """;

  /** PostgreSQL does not show which multixacts a transaction needs, but the oldest needs most. */
  private static final String OLDEST_TRANSACTION =
      """
      select kind, name, quote_literal(name) as literal, place from (
          select prepared as since, 'prepared' as kind, gid as name, database::text as place
            from pg_prepared_xacts where prepared < now() - interval '5 s'
          union all select xact_start, 'session', pid::text, datname from pg_stat_activity
            where backend_type = 'client backend' and xact_start < now() - interval '1 min'
              and pid not in (select pid from pg_stat_progress_vacuum)) h
        order by since limit 1
      """;

  private static final String OLDEST_DATABASE =
      """
      select datname from pg_database where datconnlimit <> -2
        order by %s desc, datallowconn desc, datistemplate, datname limit 1
      """;

  private static final String OLDEST_TABLE =
      """
      select oid::regclass as name, relpersistence = 't' as temporary from pg_class
        where relkind in ('r', 'm', 't') and relfrozenxid <> '0'
        order by %s desc, relkind = 't', oid desc limit 1
      """;

  static Optional<FreezeObstacle> holdingTransactions(
      SqlSession session, long routineAge, Collection<String> ownSlots) throws SQLException {
    return session.query(OLDEST_XMIN.formatted(routineAge)).stream()
        .findFirst()
        .map(row ->
            switch (row.text("kind")) {
              case "slot" -> ofSlot(row, ownSlots.contains(row.text("name")));
              case "feedback" -> ofFeedback(row.text("place"), row.text("name"));
              default -> ofTransaction(row, "holds back VACUUM");
            });
  }

  static Optional<FreezeObstacle> holdingMultixacts(SqlSession session) throws SQLException {
    return session.query(OLDEST_TRANSACTION).stream()
        .findFirst()
        .map(row -> ofTransaction(row, "may hold back VACUUM"));
  }

  private static FreezeObstacle ofTransaction(ResultRow row, String effect) {
    if (row.text("kind").equals("prepared")) {
      return new FreezeObstacle(
          "the prepared transaction %s %s".formatted(row.text("literal"), effect),
          "run COMMIT PREPARED %1$s or ROLLBACK PREPARED %1$s in the database %2$s"
              .formatted(row.text("literal"), row.text("place")));
    }
    return new FreezeObstacle(
        "the open transaction of process %s %s".formatted(row.text("name"), effect),
        "end that transaction, or run select pg_terminate_backend(%s)".formatted(row.text("name")));
  }

  private static FreezeObstacle ofSlot(ResultRow row, boolean own) {
    String drop = "run select pg_drop_replication_slot(%s)".formatted(row.text("literal"));
    return own
        ? new FreezeObstacle(
            "the slot %s, which rale-pg keeps for an absent standby, holds back VACUUM"
                .formatted(row.text("name")),
            "start that standby, or " + drop + ", after which it may need a clone")
        : new FreezeObstacle(
            "the slot %s holds back VACUUM".formatted(row.text("name")),
            "let its client catch up, or stop the client and " + drop);
  }

  private static FreezeObstacle ofFeedback(String standby, String slot) {
    return new FreezeObstacle(
        "hot_standby_feedback from the standby %s holds back VACUUM%s"
            .formatted(standby, slot.isEmpty() ? "" : " through the slot " + slot),
        "on that standby, end the oldest transaction, drop unused slots, and let replay catch up");
  }

  static String oldestDatabase(SqlSession session, Counter counter) throws SQLException {
    String age = counter == Counter.TRANSACTIONS ? "age(datfrozenxid)" : "mxid_age(datminmxid)";
    return session.row(OLDEST_DATABASE.formatted(age)).text();
  }

  static FreezeObstacle ofDatabase(String database) {
    return new FreezeObstacle(
        "the oldest are in the database " + database,
        "run VACUUM as a superuser in the database %s, and correct any error that it or autovacuum reports"
            .formatted(database));
  }

  /** Examines the session's database. */
  static FreezeObstacle oldestTable(SqlSession session, Counter counter) throws SQLException {
    String age = counter == Counter.TRANSACTIONS ? "age(relfrozenxid)" : "mxid_age(relminmxid)";
    ResultRow table = session.row(OLDEST_TABLE.formatted(age));
    String place = "table %s of the database %s".formatted(table.text("name"), session.database());
    String vacuum = ofDatabase(session.database()).remedy();
    return table.isTrue("temporary")
        ? new FreezeObstacle(
            "the oldest are in the temporary " + place,
            "end the session that has this table, which no other can vacuum; then " + vacuum)
        : new FreezeObstacle("the oldest are in the " + place, vacuum);
  }

  /** Combines it with an obstacle that can be removed only afterwards. */
  FreezeObstacle before(FreezeObstacle next) {
    return new FreezeObstacle(
        next.description + ", and " + description, remedy + "; then " + next.remedy);
  }
}
