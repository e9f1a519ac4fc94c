package org.rale.pg.server.session;

import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;
import org.rale.pg.host.Host;

/**
 * A superuser's session with the local server. A statement fails rather than wait for a lock: see
 * {@link #isLocked}. Only {@link #abort} is thread-safe.
 */
public final class SqlSession implements AutoCloseable {
  /** How long to wait for each answer, unless another limit is set. */
  public static final int TIMEOUT_MS = 2000;

  public static final String LOCK_NOT_AVAILABLE = "55P03";

  public static final String UNDEFINED_DATABASE = "3D000";

  public static final String DATABASE = "postgres";

  public static final String TOO_MANY_CONNECTIONS = "53300";

  public static final String CANNOT_CONNECT_NOW = "57P03";

  /**
   * Lets pgaudit see the rest of the transaction. It sees nothing else, since polls would flood it.
   */
  public static final String AUDITED = "set local pgaudit.log to default;";

  /** No node can have this name, so a WAL sender is never mistaken for a standby. */
  public static final String APPLICATION = "rale-pg agent";

  private static final int SSL_REQUEST = 80877103;

  private final Connection connection;
  private final String database;
  private final boolean walSender;

  private SqlSession(Connection connection, int version, String database, boolean walSender)
      throws SQLException {
    this.connection = connection;
    this.database = database;
    this.walSender = walSender;
    try {
      // Without pgaudit, its setting is a placeholder that has no effect.
      query(
          "set pgaudit.log = none;"
              + SessionSettings.ofSuperuser(version).statements()
              + "set lock_timeout = 20");
      prepareForReloads();
    } catch (SQLException e) {
      close();
      throw e;
    }
  }

  /**
   * PostgreSQL inherits PGCLIENTENCODING, and checks it again at each reload. That raises an error
   * in every session that has not used this encoding yet.
   */
  private void prepareForReloads() throws SQLException {
    String encoding = System.getenv("PGCLIENTENCODING");
    if (encoding == null) {
      return;
    }
    try {
      query("set client_encoding = " + literal(encoding) + "; set client_encoding = 'UTF8'");
    } catch (SQLException e) {
      // The database may have no conversion to it.
      if (endsSession(e)) {
        throw e;
      }
    }
  }

  /**
   * Opens a session. If all connection slots are taken, it connects as a WAL sender, which can run
   * SQL and does not count against max_connections. A broken library of session_preload_libraries
   * is left out.
   */
  public static SqlSession open(Host host, String database) throws SQLException {
    try {
      return open(host, database, /* walSender= */ false);
    } catch (SQLException e) {
      if (!TOO_MANY_CONNECTIONS.equals(e.getSQLState())) {
        throw e;
      }
      return open(host, database, /* walSender= */ true);
    }
  }

  private static SqlSession open(Host host, String database, boolean walSender)
      throws SQLException {
    Connection connection =
        LocalLogin.of(host)
            .connectDespiteLibraries(APPLICATION, database, walSender ? "database" : "");
    return new SqlSession(connection, host.version(), database, walSender);
  }

  /** Opens a session that takes a regular connection slot, and loads the usual libraries. */
  public static SqlSession openRegular(Host host, String database) throws SQLException {
    Connection connection = LocalLogin.of(host).connect(APPLICATION, database, "");
    return new SqlSession(connection, host.version(), database, /* walSender= */ false);
  }

  /** Returns whether the postmaster still answers new connections. It takes no slot. */
  public static boolean postmasterAnswers(Host host) {
    try (UnixSocket socket = UnixSocket.open(host.socket())) {
      socket.getOutputStream().write(ByteBuffer.allocate(8).putInt(8).putInt(SSL_REQUEST).array());
      return socket.getInputStream().read() >= 0;
    } catch (IOException e) {
      return !isTimeout(e);
    }
  }

  public String database() {
    return database;
  }

  public boolean isWalSender() {
    return walSender;
  }

  /** Runs statements, and returns the rows of the last one that has a result. */
  public List<ResultRow> query(String sql) throws SQLException {
    List<ResultRow> rows = new ArrayList<>();
    try (Statement statement = connection.createStatement()) {
      statement.setEscapeProcessing(false);
      for (boolean isResult = statement.execute(sql);
          isResult || statement.getUpdateCount() >= 0;
          isResult = statement.getMoreResults()) {
        if (isResult) {
          rows = read(statement.getResultSet());
        }
      }
    }
    return rows;
  }

  /** Like {@link #query(String)}, with each row as a record: see {@link ResultRow#as}. */
  public <T extends Record> List<T> query(String sql, Class<T> type) throws SQLException {
    return query(sql).stream().map(row -> row.as(type)).toList();
  }

  /** Like {@link #query(String)}, for statements that belong in an audit log. */
  public List<ResultRow> change(String sql) throws SQLException {
    return query(AUDITED + sql);
  }

  /** Runs a query that returns exactly one row. */
  public ResultRow row(String sql) throws SQLException {
    List<ResultRow> rows = query(sql);
    if (rows.size() != 1) {
      throw new SQLException("a query returned " + rows.size() + " rows instead of one");
    }
    return rows.getFirst();
  }

  /** Sets how long to wait for each answer. */
  public void setTimeout(int milliseconds) throws SQLException {
    connection.setNetworkTimeout(Runnable::run, milliseconds);
  }

  /** Closes the socket, which makes a running query fail. */
  public void abort() {
    try {
      connection.abort(Runnable::run);
    } catch (SQLException e) {
      // The connection is closed already.
    }
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException e) {
      // The server has closed it.
    }
  }

  /** Returns the text as an SQL literal, whatever standard_conforming_strings is. */
  public static String literal(String text) {
    return "E'" + text.replace("\\", "\\\\").replace("'", "''") + "'";
  }

  /** Returns whether a statement gave up on a lock. The session remains usable. */
  public static boolean isLocked(SQLException e) {
    return LOCK_NOT_AVAILABLE.equals(e.getSQLState());
  }

  /** Returns whether the server failed to answer in time, or to accept the connection at all. */
  public static boolean isTimeout(Throwable error) {
    Throwable cause = error.getCause();
    return error instanceof SocketTimeoutException
        || String.valueOf(error.getMessage()).contains("Resource temporarily unavailable")
        || (cause != null && isTimeout(cause));
  }

  /** Returns PostgreSQL's message, or else the cause of the error. */
  public static String describe(SQLException e) {
    ServerErrorMessage server = e instanceof PSQLException p ? p.getServerErrorMessage() : null;
    Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
    if (server == null
        && cause instanceof SocketException
        && !(cause instanceof ConnectException)
        && "08001".equals(e.getSQLState())) {
      return cause.getMessage()
          + ", without a message from PostgreSQL, as when it is stopping or cannot start another"
          + " process";
    }
    return String.valueOf(server != null ? server.getMessage() : cause.getMessage());
  }

  private static List<ResultRow> read(ResultSet result) throws SQLException {
    List<ResultRow> rows = new ArrayList<>();
    ResultSetMetaData description = result.getMetaData();
    int width = description.getColumnCount();
    List<String> names = new ArrayList<>(width);
    for (int column = 1; column <= width; column++) {
      names.add(description.getColumnLabel(column));
    }
    while (result.next()) {
      List<String> columns = new ArrayList<>(width);
      for (int column = 1; column <= width; column++) {
        columns.add(Objects.requireNonNullElse(result.getString(column), ""));
      }
      rows.add(new ResultRow(names, columns));
    }
    return rows;
  }

  /** Returns whether the session is unusable after this error. */
  public static boolean endsSession(SQLException e) {
    return String.valueOf(e.getSQLState()).matches("08...|57P..|40001");
  }
}
