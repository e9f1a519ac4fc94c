package org.rale.pg.server.session;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Properties;
import org.postgresql.Driver;
import org.rale.pg.host.Host;

/**
 * How the superuser logs in to the local server.
 *
 * @param version PostgreSQL's major version
 */
public record LocalLogin(Path socket, String user, String password, int version) {
  /**
   * These must apply from the first statement on, so that the session leaves nothing in the log,
   * and keeps its rights whatever role a database sets.
   */
  private static final String OPTIONS =
      "-c lc_messages=C -c log_statement=none -c log_duration=off -c log_disconnections=off"
          + " -c log_min_duration_statement=-1 -c log_min_duration_sample=-1 -c role=none";

  public static LocalLogin of(Host host) {
    return new LocalLogin(
        host.socket(),
        host.settings().superuser(),
        Passfile.password(host.settings()),
        host.version());
  }

  /**
   * @param replication libpq's parameter of that name; empty for a regular session
   */
  Connection connect(String application, String database, String replication) throws SQLException {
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
    // A login trigger may fail, or wait for a standby that only the agent can name.
    properties.setProperty("options", OPTIONS + (version >= 17 ? " -c event_triggers=off" : ""));
    if (!replication.isEmpty()) {
      properties.setProperty("replication", replication);
    }
    String url =
        "jdbc:postgresql://localhost/" + URLEncoder.encode(database, StandardCharsets.UTF_8);
    return Objects.requireNonNull(new Driver().connect(url, properties));
  }

  @Override
  public String toString() {
    return user + " at " + socket;
  }
}
