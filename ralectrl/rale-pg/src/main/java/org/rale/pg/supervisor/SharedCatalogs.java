package org.rale.pg.supervisor;

import java.sql.SQLException;
import org.rale.pg.server.session.SqlSession;

/**
 * A cheap summary of the catalogs that all databases share. It tells when a closer look is due.
 *
 * @param databases changes when the creation, change or removal of a database has committed
 * @param settings changes with the settings of roles, databases and subscriptions
 * @param transactionAge the age of the oldest transaction ID that any database may contain
 * @param multixactAge the same for multixact IDs
 * @param freezeAge autovacuum_freeze_max_age
 * @param multixactFreezeAge autovacuum_multixact_freeze_max_age
 */
record SharedCatalogs(
    String databases,
    String settings,
    long transactionAge,
    long multixactAge,
    long freezeAge,
    long multixactFreezeAge) {
  /**
   * VACUUM updates pg_database in place, which leaves xmin as it is. A connection limit of -2 marks
   * a database whose removal was interrupted. Unlike pg_current_xact_id, age assigns no ID.
   */
  private static final String QUERY =
      """
      select sum(hashtextextended(xmin::text, oid::bigint)) as databases,
        concat((select sum(hashtext(concat(s.xmin, s.ctid, pg_get_userbyid(setrole))))
            from pg_db_role_setting s),
          ' ', (select sum(hashtext(concat(s.xmin, s.ctid))) from pg_subscription s)) as settings,
        max(age(datfrozenxid)) as transaction_age, max(mxid_age(datminmxid)) as multixact_age,
        current_setting('autovacuum_freeze_max_age') as freeze_age,
        current_setting('autovacuum_multixact_freeze_max_age') as multixact_freeze_age
      from pg_database where datconnlimit <> -2
      """;

  static SharedCatalogs read(SqlSession session) throws SQLException {
    return session.row(QUERY).as(SharedCatalogs.class);
  }
}
