package org.rale.pg.server.session;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Properties;
import org.rale.pg.host.Host;

/**
 * How the superuser logs in to the local server.
 *
 * @param version PostgreSQL's major version
 */
public record LocalLogin(Path socket, String user, String password, int version) {
  /** Polls would flood the server's log. */
  private static final String UNLOGGED =
      " -clog_statement=none -clog_duration=off -clog_disconnections=off"
          + " -clog_min_duration_statement=-1 -clog_min_duration_sample=-1"
          + " -clog_transaction_sample_rate=0";

  public static LocalLogin of(Host host) {
    return new LocalLogin(
        host.socket(),
        host.settings().superuser(),
        Passfile.password(host.settings()),
        host.version());
  }

  /** Logs in with the libraries that an application's session would load, and out again. */
  public void probe(String database) throws SQLException {
    connect(SqlSession.APPLICATION, database, "").close();
  }

  /** Like {@link #connect}, but a library that keeps new sessions out is not loaded. */
  Connection connectDespiteLibraries(String application, String database, String replication)
      throws SQLException {
    try {
      return connect(application, database, replication);
    } catch (SQLException e) {
      if (!ServerError.of(e).mayBeFromLibrary()) {
        throw e;
      }
      return connect(application, database, replication, SessionSettings.NO_LIBRARIES);
    }
  }

  /**
   * @param replication libpq's parameter of that name; empty for a regular session
   */
  Connection connect(String application, String database, String replication) throws SQLException {
    return connect(application, database, replication, "");
  }

  private Connection connect(
      String application, String database, String replication, String options) throws SQLException {
    Properties properties = new Properties();
    properties.setProperty("user", user);
    properties.setProperty("password", password);
    properties.setProperty("socketFactory", UnixSocketFactory.class.getName());
    properties.setProperty("socketFactoryArg", socket.toString());
    properties.setProperty("sslmode", "disable");
    properties.setProperty("gssEncMode", "disable");
    properties.setProperty("preferQueryMode", "simple");
    properties.setProperty("assumeMinServerVersion", "14");
    properties.setProperty("socketTimeout", Integer.toString(SqlSession.TIMEOUT_MS / 1000));
    properties.setProperty("ApplicationName", application);
    properties.setProperty(
        "options", SessionSettings.ofSuperuser(version).loginOptions() + UNLOGGED + options);
    if (!replication.isEmpty()) {
      properties.setProperty("replication", replication);
    }
    String url =
        "jdbc:postgresql://localhost/" + URLEncoder.encode(database, StandardCharsets.UTF_8);
    return PgDriver.connect(url, properties);
  }

  @Override
  public String toString() {
    return user + " at " + socket;
  }
}
