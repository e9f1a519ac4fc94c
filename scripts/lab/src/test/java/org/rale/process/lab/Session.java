package org.rale.process.lab;

import static org.rale.process.lab.Unchecked.unchecked;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.rale.pg.server.session.UnixSocketFactory;
import org.rale.process.Until;

/**
 * A session of PostgreSQL. Errors are thrown as IllegalStateException, with the original as cause.
 */
public final class Session implements AutoCloseable {
  private final Connection connection;

  private Session(Connection connection) {
    this.connection = connection;
  }

  static Session local(Server server, int port, String database, String application) {
    Path socket = server.path("/run/postgresql/.s.PGSQL." + port);
    if (!Files.exists(socket)) {
      throw new IllegalStateException("PostgreSQL is not running on " + server);
    }
    Properties properties = new Properties();
    properties.putAll(
        Map.of(
            "user",
            "root",
            "password",
            "",
            "ApplicationName",
            application,
            "sslmode",
            "disable",
            "gssEncMode",
            "disable",
            "assumeMinServerVersion",
            "14",
            "socketTimeout",
            "10",
            "socketFactory",
            UnixSocketFactory.class.getName(),
            "socketFactoryArg",
            socket.toString()));
    return new Session(
            unchecked(() ->
                DriverManager.getConnection("jdbc:postgresql://127.0.0.1/" + database, properties)))
        .timeout(Until.PATIENCE);
  }

  /** Connects over the network as the ordinary user app, whose password is app. */
  public static Session remote(Machine from, String url) {
    return new Session(from.inNetwork(() -> DriverManager.getConnection(url, "app", "app")));
  }

  /** Limits the wait for each reply; zero for no limit. The statement is never canceled. */
  public Session timeout(Duration limit) {
    return unchecked(() -> {
      connection.setNetworkTimeout(Runnable::run, (int) limit.toMillis());
      return this;
    });
  }

  /** Runs statements in turn. Returns the rows of the last as psql -At prints them. */
  public String sql(String... statements) {
    String rows = "";
    for (String text : statements) {
      try (Statement statement = connection.createStatement()) {
        statement.setEscapeProcessing(false);
        rows = statement.execute(text) ? format(statement.getResultSet()) : "";
      } catch (SQLException e) {
        throw new IllegalStateException(text + ": " + e.getMessage(), e);
      }
    }
    return rows;
  }

  private static String format(ResultSet result) throws SQLException {
    List<String> rows = new ArrayList<>();
    while (result.next()) {
      String[] values = new String[result.getMetaData().getColumnCount()];
      for (int column = 0; column < values.length; column++) {
        values[column] = Objects.toString(result.getString(column + 1), "");
      }
      rows.add(String.join("|", values));
    }
    return String.join("\n", rows);
  }

  public Connection jdbc() {
    return connection;
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException e) {
      // A fault has ended the session already.
    }
  }
}
