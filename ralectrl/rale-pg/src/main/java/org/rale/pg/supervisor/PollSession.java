package org.rale.pg.supervisor;

import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.server.fencing.Postmaster;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;

/**
 * The persistent session of the poll thread.
 *
 * <p>Users can lock any catalog, and a standby keeps the locks of a lost primary until it is
 * promoted. Polls and commands therefore use only functions, which a session with warm caches can
 * call without a lock. If it needs a locked catalog after all, it moves to another database.
 *
 * <p>Promotion is by signal for the same reason. If no login is possible, process titles tell a
 * lock from a hang.
 *
 * <p>The session takes a WAL sender if no superuser connection is free, and is given up while its
 * database, {@code postgres}, is dropped.
 */
final class PollSession {
  static final String SUBSTITUTE = "template1";

  private final Host host;
  private final Postmaster postmaster;
  private final String statements;
  private final Runnable onOpen;
  private final Interval regularRetry = new Interval(30_000);
  private @Nullable SqlSession session;

  /**
   * @param statements prepare each new session
   */
  PollSession(Host host, Postmaster postmaster, String statements, Runnable onOpen) {
    this.host = host;
    this.postmaster = postmaster;
    this.statements = statements;
    this.onOpen = onOpen;
  }

  boolean isOpen() {
    return session != null;
  }

  /** Returns the session, and opens it if necessary. */
  SqlSession get() throws SQLException {
    if (session == null) {
      try {
        return open(SqlSession.DATABASE);
      } catch (SQLException e) {
        // The restore of a dump drops the database, and then creates it again.
        if (!SqlSession.UNDEFINED_DATABASE.equals(e.getSQLState())) {
          throw e;
        }
        return open(SUBSTITUTE);
      }
    }
    // A standby may need the slot of the WAL sender.
    if ((session.isWalSender() || isSubstitute()) && regularRetry.due()) {
      try {
        requireUnlocked(SqlSession.DATABASE);
        return adopt(SqlSession.openRegular(host, SqlSession.DATABASE));
      } catch (SQLException e) {
        // The connection slots are still taken, or the catalog is still locked.
      }
    }
    return Objects.requireNonNull(session);
  }

  /** Runs statements. They are repeated in a new session if this one has ended or meets a lock. */
  List<ResultRow> query(String sql) throws SQLException {
    try {
      return queryReconnecting(sql);
    } catch (SQLException locked) {
      if (!SqlSession.isLocked(locked)) {
        throw locked;
      }
      try {
        open(isSubstitute() ? SqlSession.DATABASE : SUBSTITUTE);
      } catch (SQLException e) {
        throw locked;
      }
      return queryReconnecting(sql);
    }
  }

  /** On a primary, a session in template1 would make CREATE DATABASE fail. */
  void leaveSubstitute() {
    if (isSubstitute()) {
      close();
    }
  }

  void close() {
    if (session != null) {
      session.close();
      session = null;
    }
  }

  private List<ResultRow> queryReconnecting(String sql) throws SQLException {
    for (boolean mayRetry = session != null; ; mayRetry = false) {
      try {
        SqlSession current = get();
        current.setTimeout((int) Math.max(SqlSession.TIMEOUT_MS, host.pauseToleranceMs()));
        return current.query(sql);
      } catch (SQLException e) {
        if (SqlSession.isLocked(e)) {
          throw e;
        }
        close();
        if (!mayRetry || SqlSession.isTimeout(e)) {
          throw e;
        }
      }
    }
  }

  private boolean isSubstitute() {
    return session != null && session.database().equals(SUBSTITUTE);
  }

  private SqlSession open(String database) throws SQLException {
    requireUnlocked(database);
    try {
      return adopt(SqlSession.open(host, database));
    } catch (SQLException e) {
      if (SqlSession.isTimeout(e)) {
        requireUnlocked(database);
      }
      throw e;
    }
  }

  /** lock_timeout does not apply to a login, so each attempt would use up a connection slot. */
  private void requireUnlocked(String database) throws SQLException {
    if (postmaster.hasLockedLogin(database)) {
      throw new SQLException("a login is waiting for a lock", SqlSession.LOCK_NOT_AVAILABLE);
    }
  }

  private SqlSession adopt(SqlSession opened) throws SQLException {
    try {
      String name = opened.row(statements + "show cluster_name").text();
      if (!name.equals(host.settings().node())) {
        throw new SQLException(
            ("another PostgreSQL, %s, answers in socket_directory at this port: "
                    + "stop it, or correct %s")
                .formatted(name, host.settings().file()));
      }
    } catch (SQLException e) {
      opened.close();
      throw e;
    }
    close();
    session = opened;
    regularRetry.reset();
    regularRetry.due();
    onOpen.run();
    return opened;
  }
}
