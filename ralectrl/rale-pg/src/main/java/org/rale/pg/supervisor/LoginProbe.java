package org.rale.pg.supervisor;

import java.nio.file.Files;
import java.sql.SQLException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Uptime;
import org.rale.pg.server.fencing.Postmaster;
import org.rale.pg.server.session.LocalLogin;
import org.rale.pg.server.session.ServerError;
import org.rale.pg.server.session.SqlSession;

/**
 * Logs in now and then, because the agent's persistent session survives much that keeps new ones
 * out. Attempts run in the background, and are rare whenever PostgreSQL would log them.
 */
final class LoginProbe {
  private static final long INTERVAL_MS = 3000;
  private static final long LOGGED_INTERVAL_MS = 30_000;
  private static final long FIRST_RETRY_MS = 500;
  private static final int ENOUGH_FAILURES = 3;
  private static final String UNDEFINED_FILE = "58P01";

  /** The connection limit, or a shutdown. */
  private static final String PASSING = "53300|57...";

  /** Consecutive failures, when the first of them ended, and the last one's error. */
  private record Failures(int count, long since, SQLException error) {}

  private final Host host;
  private final Postmaster postmaster;
  private final Executor background;
  private final Interval memoryInterval = new Interval(INTERVAL_MS);
  private volatile long dueAt = Uptime.now() + INTERVAL_MS;
  private volatile boolean running;
  private volatile @Nullable Failures failures;
  private boolean memoryRemoved;

  /** Whether the last attempt failed. Only then is it worth reading the titles of all processes. */
  private volatile boolean troubled;

  LoginProbe(Host host, Postmaster postmaster, Executor background) {
    this.host = host;
    this.postmaster = postmaster;
    this.background = background;
  }

  /**
   * @param logged whether PostgreSQL logs successful connections too
   */
  void startIfDue(boolean logged) {
    if (running) {
      return;
    }
    if (memoryInterval.due() && memoryRemoved != mapsDeletedSegment()) {
      memoryRemoved = !memoryRemoved;
      dueAt = 0;
    }
    if (Uptime.now() >= dueAt) {
      running = true;
      background.execute(() -> {
        long pauseMs = attempt(logged);
        dueAt = Uptime.now() + pauseMs;
        running = false;
      });
    }
  }

  /**
   * Returns why logins keep failing; empty if they don't, or if a client's has worked meanwhile.
   */
  String errorSince(long lastClientLogin) {
    Failures known = failures;
    return known != null && known.count() >= ENOUGH_FAILURES && known.since() > lastClientLogin
        ? SqlSession.describe(known.error())
        : "";
  }

  boolean lackSharedMemory() {
    Failures known = failures;
    return memoryRemoved && known != null && UNDEFINED_FILE.equals(known.error().getSQLState());
  }

  private boolean mapsDeletedSegment() {
    return Processes.read(Disk.readNumber(host.state("postmaster")), "maps")
        .lines()
        .anyMatch(line -> line.contains("/dev/shm/PostgreSQL.") && line.endsWith("(deleted)"));
  }

  /** Returns the time until the next attempt. */
  private long attempt(boolean logged) {
    SQLException error = logIn(SqlSession.DATABASE);
    if (error == null || !affectsClients(error) || !affectsClients(logIn(PollSession.SUBSTITUTE))) {
      failures = null;
      return error != null || logged ? LOGGED_INTERVAL_MS : INTERVAL_MS;
    }
    Failures earlier = failures;
    Failures all =
        earlier == null
            ? new Failures(1, Uptime.now(), error)
            : new Failures(earlier.count() + 1, earlier.since(), error);
    failures = all;
    return all.count() < ENOUGH_FAILURES
        ? FIRST_RETRY_MS
        : Math.min(LOGGED_INTERVAL_MS, Uptime.now() - all.since());
  }

  /** Clients on the network do not need the socket's file. */
  private boolean affectsClients(@Nullable SQLException error) {
    return error != null
        && !String.valueOf(error.getSQLState()).matches(PASSING)
        && !ServerError.of(error).rejectsRole()
        && Files.isWritable(host.socket());
  }

  private @Nullable SQLException logIn(String database) {
    // A login that waits for a lock keeps its slot, even after the agent has given up on it.
    if (troubled && postmaster.hasLockedLogin(database)) {
      return new SQLException("a system catalog is locked", SqlSession.LOCK_NOT_AVAILABLE);
    }
    try {
      LocalLogin.of(host).probe(database);
      troubled &= !database.equals(SqlSession.DATABASE);
      return null;
    } catch (SQLException e) {
      troubled = true;
      return e;
    }
  }
}
