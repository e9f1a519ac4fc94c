package org.rale.pg.supervisor;

import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.UnloggedTables;
import org.rale.pg.host.Host;
import org.rale.pg.host.Uptime;
import org.rale.pg.server.session.SqlSession;

/**
 * Finds the unlogged tables that have rows, in the background, when a command asks by {@link
 * Key#SURVEY}. What it can't examine counts as having rows.
 */
final class UnloggedSurvey {
  /** No further database or table is examined after this time. */
  private static final long LIMIT_MS = 8000;

  private static final String DATABASES =
      """
      select oid, datname as name, quote_ident(datname) as quoted from pg_database
      where datconnlimit <> -2 order by datname
      """;

  /**
   * Unlike pg_relation_size, pg_stat_file waits for no lock. A sequence that belongs to a column of
   * an unlogged table shares that table's fate.
   */
  private static final String CANDIDATES =
      """
      select oid::regclass as name, relowner::regrole as owner, relkind = 'S' as sequence
      from pg_class c
      where relpersistence = 'u' and relkind in ('r', 'S')
        and (pg_stat_file(pg_relation_filepath(oid), true)).size > 0
        and not (relkind = 'S' and exists (select from pg_depend join pg_class t on t.oid = refobjid
          where classid = 'pg_class'::regclass and objid = c.oid and refclassid = classid
            and t.relpersistence = 'u'))
      order by oid::regclass::text limit 10000
      """;

  /**
   * Planning a query calls the functions in the table's indexes, so it must have no more rights
   * than the table's owner. Unlike SET ROLE, a security definer can't be undone from within.
   */
  private static final String AS_OWNER =
      """
      begin;
      set local statement_timeout = 1500;
      create function pg_temp.has_rows() returns boolean
        language sql security definer set row_security = off as %s;
      alter function pg_temp.has_rows() owner to %s;
      select pg_temp.has_rows()
      """;

  private record Database(String oid, String name, String quoted) {}

  private record Relation(String name, String owner, boolean sequence) {}

  private final Host host;
  private final Executor background;
  private final Runnable onAnswer;
  private final UnloggedFiles files;
  private final AtomicBoolean running = new AtomicBoolean();
  private volatile UnloggedTables last = UnloggedTables.UNASKED;

  UnloggedSurvey(Host host, Executor background, Runnable onAnswer) {
    this.host = host;
    this.background = background;
    this.onAnswer = onAnswer;
    this.files = new UnloggedFiles(host, background);
  }

  /** Returns what a primary reports, and starts a survey if that is not the answer yet. */
  UnloggedTables poll(ClusterState cluster) {
    long request = cluster.get(Key.SURVEY).revision();
    if (request == 0) {
      last = UnloggedTables.UNASKED;
    } else if (request != last.survey() && running.compareAndSet(false, true)) {
      background.execute(() -> {
        last = survey(request);
        running.set(false);
        onAnswer.run();
      });
    }
    return last.withFilled(files.poll(cluster.get(Key.PRIMARY).revision()));
  }

  private UnloggedTables survey(long request) {
    long deadline = Uptime.now() + LIMIT_MS;
    List<String> names = new ArrayList<>();
    List<Database> databases;
    try (SqlSession session = SqlSession.open(host, SqlSession.DATABASE)) {
      databases = session.query(DATABASES, Database.class);
    } catch (SQLException e) {
      names.add(unexamined("any database", SqlSession.describe(e)));
      return new UnloggedTables(request, names, false);
    }
    for (Database database : databases) {
      String place = "the database " + database.quoted();
      try {
        if (host.data().hasUnloggedRelations(database.oid())
            && !examine(database.name(), place, names, deadline)) {
          return new UnloggedTables(request, names, true);
        }
      } catch (SQLException e) {
        names.add(unexamined(place, SqlSession.describe(e)));
      } catch (IOException e) {
        names.add(unexamined(place, "its files cannot be listed"));
      }
    }
    return new UnloggedTables(request, names, false);
  }

  private static String unexamined(String place, String reason) {
    return "those in %s, which could not be examined (%s)".formatted(place, reason);
  }

  /** Adds the database's tables, and returns false if time or room has run out. */
  private boolean examine(String database, String place, List<String> names, long deadline)
      throws SQLException {
    if (Uptime.now() >= deadline) {
      return false;
    }
    try (SqlSession session = SqlSession.open(host, database)) {
      for (Relation relation : session.query(CANDIDATES, Relation.class)) {
        if (Uptime.now() >= deadline || names.size() > UnloggedTables.MAX_NAMES) {
          return false;
        }
        String name = (relation.sequence() ? "the sequence " : "") + relation.name();
        String query =
            relation.sequence()
                ? "select is_called from " + relation.name()
                : "select exists (select from only " + relation.name() + ")";
        try {
          if (session
              .row(AS_OWNER.formatted(SqlSession.literal(query), relation.owner()))
              .isTrue()) {
            names.add(name + " in " + place);
          }
        } catch (SQLException e) {
          names.add(
              "%s in %s, which may have rows (%s)".formatted(name, place, SqlSession.describe(e)));
        }
        session.query("rollback");
      }
    }
    return true;
  }
}
