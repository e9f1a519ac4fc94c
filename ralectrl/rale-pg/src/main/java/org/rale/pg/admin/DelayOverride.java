package org.rale.pg.admin;

import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.client.output.Failure;
import org.rale.owner.Owner;
import org.rale.owner.Root;
import org.rale.pg.config.Settings;
import org.rale.pg.host.ApplyDelay;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;
import org.slf4j.helpers.NOPLogger;

/** Overrides the local standby's delay with ALTER SYSTEM, which wins however the delay was set. */
public final class DelayOverride {
  private static final int TIMEOUT_MS = 30_000;
  private static final Pattern TIME = Pattern.compile("([1-9][0-9]{0,9}) *(ms|s|min|h|d|)");

  /** The value that the other files give, which ALTER SYSTEM RESET uncovers. */
  private static final String UNDERLYING =
      "coalesce((select setting from pg_file_settings where lower(name) = '"
          + ApplyDelay.NAME
          + "' and sourcefile not like '%/postgresql.auto.conf' order by seqno desc limit 1), '0')";

  private DelayOverride() {}

  /** Is asked before the delay shrinks, because replay cannot be undone. */
  public interface Consent {
    void require(long fromMs, long toMs) throws Failure;
  }

  /** Runs a statement, and returns its first value; empty if it has none. */
  interface Sql {
    String run(String statement) throws SQLException;
  }

  /**
   * Sets the override, or removes it if there is no value. The process becomes the owner of the
   * data.
   *
   * @return the value that ALTER SYSTEM had set before, if any
   */
  public static Optional<String> run(Settings local, OptionalLong ms, Consent consent)
      throws Failure {
    try {
      Optional<Owner> owner = Owner.along(local.dataDirectory());
      if (owner.isPresent()) {
        Root.become(owner.get());
      }
      Host host = new Host(local, NOPLogger.NOP_LOGGER);
      try (SqlSession session = SqlSession.open(host, SqlSession.DATABASE)) {
        session.setTimeout(TIMEOUT_MS);
        return change(host, ms, consent, statement -> firstValue(session, statement));
      }
    } catch (IOException e) {
      throw Failure.failed(OperationException.of(e).text(), "Run this as root, on the standby.");
    } catch (OperationException e) {
      throw Failure.failed(e.text(), "Correct that, and repeat the command.");
    } catch (SQLException e) {
      throw Failure.failed(
          "could not change the delay of " + local.node() + ": " + SqlSession.describe(e),
          "See rale-pg list, and run this on the standby while PostgreSQL admits sessions.");
    }
  }

  private static String firstValue(SqlSession session, String statement) throws SQLException {
    return session.query(statement).stream().findFirst().map(ResultRow::text).orElse("");
  }

  static Optional<String> change(Host host, OptionalLong ms, Consent consent, Sql sql)
      throws SQLException, Failure {
    Optional<String> before = ApplyDelay.override(host);
    if (ms.isEmpty() && before.isEmpty()) {
      return before;
    }
    boolean standby = sql.run("select pg_is_in_recovery()::text").equals("true");
    if (ms.isPresent() && !standby) {
      throw Failure.failed(
          host.settings().node() + " is the primary, whose clones would inherit the delay",
          "Run this on the standby.");
    }
    long configuredMs = standby ? host.settings().applyDelayMs() : 0;
    String set = "alter system set " + ApplyDelay.NAME + " = ";
    String statement;
    long toMs;
    if (ms.isPresent()) {
      toMs = ms.getAsLong();
      statement = set + toMs;
    } else if (configuredMs != 0) {
      // RESET would leave a moment in which any reload replays everything.
      toMs = configuredMs;
      statement = set + "'" + ApplyDelay.ownValue(toMs) + "'";
    } else {
      toMs = millis(sql.run("select " + UNDERLYING));
      statement = "alter system reset " + ApplyDelay.NAME;
    }
    long fromMs = millis(sql.run("select current_setting('" + ApplyDelay.NAME + "')"));
    if (standby && toMs < fromMs) {
      consent.require(fromMs, toMs);
    }
    var _ = sql.run(statement);
    var _ = sql.run("select pg_reload_conf()");
    return before;
  }

  /** Reads every value that PostgreSQL shows. A rarer form in a file counts as no delay. */
  private static long millis(String value) {
    Matcher time = TIME.matcher(value.strip());
    if (!time.matches()) {
      return 0;
    }
    return Long.parseLong(time.group(1))
        * switch (time.group(2)) {
          case "s" -> 1000L;
          case "min" -> 60_000L;
          case "h" -> 3_600_000L;
          case "d" -> 86_400_000L;
          default -> 1L;
        };
  }
}
