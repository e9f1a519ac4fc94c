package org.rale.pg.supervisor;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Host;
import org.rale.pg.server.session.Logins;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;

/**
 * Opens each database, and finds what this machine lacks for it. A finding stands until its
 * database has been examined again. One thread at a time may use it.
 */
final class DatabaseCheck {
  /** Further databases wait for the next round, which follows within seconds. */
  private static final int BATCH = 100;

  private static final int QUERY_TIMEOUT_MS = 30_000;

  /** A session in a template would keep CREATE DATABASE waiting. */
  private static final String DATABASES =
      "select datname from pg_database where datallowconn and not datistemplate and datconnlimit <>"
          + " -2";

  private static final String MISSING_LIBRARIES =
      """
      select string_agg(name, ', ' order by name)
        from (select distinct substr(probin, 9) as name from pg_proc
            where probin ^@ '$libdir/' and current_setting('dynamic_library_path') = '$libdir') l,
          (select setting || '/' as directory from pg_config where name = 'PKGLIBDIR') c
        where (pg_stat_file(directory || name || '.so', true)).size is null
          and (pg_stat_file(directory || name, true)).size is null
      """;

  private static final String DEFAULT_COLLATION =
      """
      select quote_ident(datname) from pg_database
      where datname = current_database() and datcollversion <> pg_database_collation_actual_version(oid)
      """;

  /**
   * An index depends on the collations of its columns, of comparisons in its expressions and its
   * predicate, and of ranges and rows in it. PostgreSQL 14 records no version for a database's own
   * locale, but initdb has made a collation of the same one.
   */
  private static final String INDEXED_COLLATIONS =
      """
      with indexes as (select indexrelid, indcollation, concat(indexprs, indpred) as tree from pg_index where indexrelid >= 16384),
        types as (select distinct atttypid as oid from pg_attribute join indexes on attrelid = indexrelid where atttypid >= 16384),
        used(oid) as (
          select unnest(indcollation) from indexes
          union select (regexp_matches(tree, ':inputcollid ([0-9]+)', 'g'))[1]::oid from indexes
          union select rngcollation from pg_range join types t on t.oid in (rngtypid, rngmultitypid)
          union select attcollation from types join pg_type using (oid) join pg_attribute on attrelid = typrelid),
        versioned as materialized (
          select c.oid, collversion from pg_collation c, pg_database
          where datname = current_database() and collversion is not null
            and (c.oid in (table used) or (current_setting('server_version_num')::int < 150000
              and 100 in (table used) and collprovider = 'c'
              and lower(replace(collname, '-', '')) = lower(replace(datcollate, '-', '')))))
      select oid::regcollation::text from versioned
      where collversion <> pg_collation_actual_version(oid) order by 1
      """;

  private static final String COLLATION_REMEDY =
      "install the same C and ICU libraries on all servers (see \"Upgrade the operating system\" in"
          + " operate/UPGRADE.md); if they have changed on the primary, reindex it"
          + " there and run ";

  private final Host host;
  private final Map<String, List<Problem>> findings = new TreeMap<>();
  private final Set<String> examined = new HashSet<>();
  private final Set<String> skipped = new TreeSet<>();
  private @Nullable Problem loginFailure;
  private boolean unfinished;
  private boolean repeat;

  DatabaseCheck(Host host) {
    this.host = host;
  }

  /** Makes all databases due again, after those that still wait for their turn. */
  void startOver() {
    repeat = true;
  }

  /** Makes all databases due at once, because the server has started and may have new libraries. */
  void forgetExamined() {
    examined.clear();
    unfinished = true;
    repeat = false;
  }

  /** Returns whether the last round has reached every database. */
  boolean isComplete() {
    return !unfinished && !hasSkipped() && loginFailure == null;
  }

  boolean hasNextBatch() {
    return unfinished && loginFailure == null;
  }

  boolean isUnfinished() {
    return unfinished || repeat;
  }

  /** Returns whether a passing condition has left a database for the next round. */
  boolean hasSkipped() {
    return !skipped.isEmpty();
  }

  /** One example of each kind leaves room for the agent's other warnings. */
  List<Problem> findings() {
    Set<ProblemCode> kinds = EnumSet.noneOf(ProblemCode.class);
    return Stream.concat(
            Stream.ofNullable(loginFailure), findings.values().stream().flatMap(List::stream))
        .filter(each -> kinds.add(each.code()))
        .toList();
  }

  /**
   * Examines the next databases, and those with a finding. Returns false if a passing condition,
   * such as a lock, has prevented that.
   *
   * @param lockedLogins looks whether a login to a database waits for a lock
   */
  boolean run(Supplier<Predicate<String>> lockedLogins) {
    List<String> databases;
    try (SqlSession session = SqlSession.openRegular(host, SqlSession.DATABASE)) {
      session.setTimeout(QUERY_TIMEOUT_MS);
      databases = session.query(DATABASES).stream().map(ResultRow::text).sorted().toList();
      loginFailure = null;
    } catch (SQLException e) {
      if (!isPassing(e)) {
        loginFailure = Logins.localFailure(host, e);
      }
      return !isPassing(e);
    }
    if (repeat && !unfinished) {
      repeat = false;
      examined.clear();
    }
    findings.keySet().retainAll(new HashSet<>(databases));
    Set<String> due = new TreeSet<>(findings.keySet().stream().limit(BATCH).toList());
    databases.stream().filter(each -> !examined.contains(each)).limit(BATCH).forEach(due::add);
    skipped.retainAll(new HashSet<>(databases));
    skipped.stream().limit(BATCH).forEach(due::add);
    skipped.removeAll(due);
    Predicate<String> locked = lockedLogins.get();
    for (String database : due) {
      if (locked.test(database)) {
        skipped.add(database);
      } else if (!examine(database)) {
        skipped.add(database);
        locked = lockedLogins.get();
      }
    }
    findings.values().removeIf(List::isEmpty);
    examined.addAll(due);
    unfinished = !examined.containsAll(databases);
    return true;
  }

  private boolean examine(String database) {
    List<Problem> problems = new ArrayList<>();
    try (SqlSession session = SqlSession.openRegular(host, database)) {
      session.setTimeout(QUERY_TIMEOUT_MS);
      String libraries = session.row(MISSING_LIBRARIES).text();
      if (!libraries.isEmpty()) {
        problems.add(
            Problem.of(
                ProblemCode.LIBRARY_MISSING,
                "the database %s needs the missing library %s".formatted(database, libraries),
                "install the extension's package here"));
      }

      checkCollations(session, database).ifPresent(problems::add);
    } catch (SQLException e) {
      if (isPassing(e)) {
        return false;
      }
      // pg_hba.conf may keep the superuser out of an application's database.
      if (String.valueOf(e.getSQLState()).startsWith("28")) {
        return true;
      }
      problems.add(
          Problem.of(
              ProblemCode.DATABASE_UNUSABLE,
              "the database %s cannot be opened (%s)".formatted(database, SqlSession.describe(e)),
              "install what it needs here, such as its locale, and run rale-pg restart"));
    }
    findings.put(database, problems);
    return true;
  }

  private Optional<Problem> checkCollations(SqlSession session, String database)
      throws SQLException {
    List<ResultRow> own = host.version() >= 15 ? session.query(DEFAULT_COLLATION) : List.of();
    if (!own.isEmpty()) {
      return changed(
          "the indexes of the database %s were built with another version of its collation"
              .formatted(database),
          COLLATION_REMEDY
              + "ALTER DATABASE %s REFRESH COLLATION VERSION".formatted(own.getFirst().text()));
    }
    try {
      List<String> names = session.query(INDEXED_COLLATIONS).stream().map(ResultRow::text).toList();
      return names.isEmpty()
          ? Optional.empty()
          : changed(
              "indexes of the database %s may have been built with another version of the collation %s"
                  .formatted(database, String.join(", ", names)),
              COLLATION_REMEDY + "ALTER COLLATION %s REFRESH VERSION".formatted(names.getFirst()));
    } catch (SQLException e) {
      if (isPassing(e)) {
        throw e;
      }
      return Optional.of(
          Problem.taskFailed(
              "check the collations of the indexes in the database " + database,
              SqlSession.describe(e)));
    }
  }

  private static Optional<Problem> changed(String message, String hint) {
    return Optional.of(Problem.of(ProblemCode.COLLATION_CHANGED, message, hint));
  }

  /** A lost connection, a lock, a limit, a conflict with replay, or a database that was dropped. */
  private static boolean isPassing(SQLException e) {
    String state = e.getSQLState();
    return state == null || state.matches("(08|3D|40|53|55|57)...");
  }
}
