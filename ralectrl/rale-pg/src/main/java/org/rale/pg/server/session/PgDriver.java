package org.rale.pg.server.session;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Properties;
import org.postgresql.Driver;
import org.rale.pg.config.LocalZone;

/** Opens every connection that rale-pg makes through pgjdbc. */
public final class PgDriver {
  private PgDriver() {}

  /** Logs in with the time zone GMT, whatever the local zone is. */
  public static Connection connect(String url, Properties properties) throws SQLException {
    // pgjdbc sends Java's default zone, and has no option for another. PostgreSQL rejects the login
    // if it does not know that zone's name.
    LocalZone.replaceJavaDefault(SessionSettings.TIME_ZONE);
    return Objects.requireNonNull(new Driver().connect(url, properties));
  }
}
