package org.rale.pg.server.session;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.locks.LockSupport;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyDual;
import org.postgresql.replication.LogSequenceNumber;
import org.postgresql.util.PSQLState;
import org.rale.pg.rules.model.Command;

/**
 * A WAL receiver that acknowledges all that the local server sends, and keeps nothing. It never
 * reconnects, so it cannot outlive the run of PostgreSQL that it was started for.
 */
public final class DiscardingReceiver {
  private static final String NO_ACCESS_CLASS = "28";
  private static final int DATA_HEADER_BYTES = 25;
  private static final int STATUS_BYTES = 34;
  private static final long REPEAT_NANOS = 10_000_000;

  private final Connection connection;
  private final CopyDual stream;
  private long received;

  /** Logs in and requests the stream. */
  public DiscardingReceiver(LocalLogin login) throws SQLException {
    connection = connect(login);
    try (Statement statement = connection.createStatement();
        ResultSet system = statement.executeQuery("IDENTIFY_SYSTEM")) {
      system.next();
      // The byte that is left makes the sender speak first, once it heeds replies.
      received = LogSequenceNumber.valueOf(system.getString("xlogpos")).asLong() - 1;
      stream =
          connection
              .unwrap(PGConnection.class)
              .getCopyAPI()
              .copyDual("START_REPLICATION " + LogSequenceNumber.valueOf(received).asString());
      connection.setNetworkTimeout(Runnable::run, 0);
    } catch (SQLException e) {
      abort();
      throw e;
    }
  }

  /**
   * Runs as a process of its own. The arguments are the socket, the user and PostgreSQL's version,
   * and standard input is the password. It prints a line when it has caught up. After an upgrade,
   * the previous release's agent may be the caller.
   */
  public static void main(String[] arguments) throws IOException, SQLException {
    String password = new String(System.in.readAllBytes(), StandardCharsets.UTF_8);
    LocalLogin login =
        new LocalLogin(
            Path.of(arguments[0]), arguments[1], password, Integer.parseInt(arguments[2]));
    new DiscardingReceiver(login).run(System.out::println);
  }

  /** Takes a WAL sender for a moment, by the login that needs no access rule of its own. */
  public static void rehearse(LocalLogin login) throws SQLException {
    login.connect(SqlSession.APPLICATION, SqlSession.DATABASE, "database").close();
  }

  /** A connection to a database needs no rule for replication, but keeps it from being dropped. */
  private static Connection connect(LocalLogin login) throws SQLException {
    try {
      return login.connectDespiteLibraries(Command.STAND_IN, SqlSession.DATABASE, "true");
    } catch (SQLException e) {
      if (!String.valueOf(e.getSQLState()).startsWith(NO_ACCESS_CLASS)
          && !PSQLState.CONNECTION_REJECTED.getState().equals(e.getSQLState())) {
        throw e;
      }
      return login.connectDespiteLibraries(Command.STAND_IN, SqlSession.DATABASE, "database");
    }
  }

  /**
   * Acknowledges WAL until the connection ends.
   *
   * @param caughtUp runs once, when the receiver has begun to release commits
   */
  public void run(Runnable caughtUp) {
    try {
      boolean behind = true;
      for (byte[] bytes; (bytes = stream.readFromCopy()) != null; ) {
        ByteBuffer message = ByteBuffer.wrap(bytes);
        boolean isWal = message.get() == 'w';
        if (isWal) {
          received = message.getLong() + bytes.length - DATA_HEADER_BYTES;
        }
        acknowledge();
        if (behind && isWal && received >= message.getLong()) {
          behind = false;
          // The sender ignores a reply that overtakes the end of its catch-up, and announces
          // neither. Its next keepalive would repair that, but only after seconds.
          LockSupport.parkNanos(REPEAT_NANOS);
          acknowledge();
          caughtUp.run();
        }
      }
    } catch (SQLException e) {
      // The agent sees that the sender has gone, and starts another receiver if it needs one.
    } finally {
      abort();
    }
  }

  /** Reports the WAL as written, flushed and applied, for every level of synchronous_commit. */
  private void acknowledge() throws SQLException {
    ByteBuffer status = ByteBuffer.allocate(STATUS_BYTES).put((byte) 'r');
    status.putLong(received).putLong(received).putLong(received);
    stream.writeToCopy(status.array(), 0, STATUS_BYTES);
    stream.flushCopy();
  }

  /** Closes the connection. Any thread may call it. */
  public void abort() {
    try {
      connection.abort(Runnable::run);
    } catch (SQLException e) {
      // The connection is closed already.
    }
  }
}
