package org.rale.pg.admin;

import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;
import java.util.OptionalLong;
import org.rale.client.output.Failure;
import org.rale.owner.Owner;
import org.rale.owner.Root;
import org.rale.pg.config.Settings;
import org.rale.pg.host.ApplyDelay;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.server.session.SqlSession;
import org.slf4j.helpers.NOPLogger;

/** Overrides the local standby's delay with ALTER SYSTEM, which wins however the delay was set. */
public final class DelayOverride {
  private static final int TIMEOUT_MS = 30_000;

  private DelayOverride() {}

  /**
   * Sets the override, or removes it if there is no value. The process becomes the owner of the
   * data.
   *
   * @return the value that ALTER SYSTEM had set before, if any
   */
  public static Optional<String> run(Settings local, OptionalLong ms) throws Failure {
    try {
      Optional<Owner> owner = Owner.along(local.dataDirectory());
      if (owner.isPresent()) {
        Root.become(owner.get());
      }
      return change(new Host(local, NOPLogger.NOP_LOGGER), ms);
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

  private static Optional<String> change(Host host, OptionalLong ms) throws SQLException, Failure {
    Optional<String> before = ApplyDelay.override(host);
    if (ms.isEmpty() && before.isEmpty()) {
      // RESET would remove the agent's own line, and the reload would then replay everything.
      return before;
    }
    try (SqlSession session = SqlSession.open(host, SqlSession.DATABASE)) {
      session.setTimeout(TIMEOUT_MS);
      if (ms.isPresent() && !session.row("select pg_is_in_recovery()").isTrue()) {
        throw Failure.failed(
            host.settings().node() + " is the primary, whose clones would inherit the delay",
            "Run this on the standby.");
      }
      session.query(
          ms.isPresent()
              ? "alter system set %s = %d".formatted(ApplyDelay.NAME, ms.getAsLong())
              : "alter system reset " + ApplyDelay.NAME);
      // With apply_delay, the agent reloads once its own line is back.
      if (ms.isPresent() || host.settings().applyDelayMs() == 0) {
        session.query("select pg_reload_conf()");
      }
    }
    return before;
  }
}
