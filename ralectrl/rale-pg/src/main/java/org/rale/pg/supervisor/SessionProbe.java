package org.rale.pg.supervisor;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.host.Uptime;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.SessionState;
import org.rale.pg.server.configuration.Configuration;
import org.rale.pg.server.session.LoginRoles;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;

/** Finds the {@link SessionState} of one run of PostgreSQL. Only the poll thread uses it. */
final class SessionProbe {
  private static final int SAMPLES_AT_LIMIT = 4;
  private static final long RETRY_MS = 5000;

  /**
   * A procedure can commit many times in one statement, and COMMIT PREPARED has no transaction ID
   * of its own, so it takes both to tell one wait from the next.
   */
  private static final String ACTIVITY =
      """
      select string_agg(concat_ws('/', pid, backend_xid, query_start), ',')
            filter (where wait_event = 'SyncRep') as waiting_commits,
          count(*) filter (where backend_type = 'client backend')
            >= current_setting('max_connections')::int
              - current_setting('superuser_reserved_connections')::int
              - coalesce(current_setting('reserved_connections', true)::int, 0) as at_limit,
          (extract(epoch from clock_timestamp() - max(backend_start)
            filter (where backend_type = 'client backend' and state <> 'starting' and application_name <> '%s'
              and backend_start <= clock_timestamp())) * 1000)::bigint as last_login_ms,
          lower(current_setting('log_connections')) not in ('', 'off', 'false', 'no', '0')
            as logs_connections
        from pg_stat_get_activity(null)
      """
          .formatted(SqlSession.APPLICATION);

  private final Host host;
  private final Monitor monitor;
  private final LoginProbe logins;

  /** A little less than the time between the polls of an idle server, so that each takes one. */
  private final Interval sampleInterval = new Interval(900);

  private final Interval roleInterval = new Interval(10_000);
  private String rolesReadAtLoad = "";
  private Map<String, Long> waitingSince = Map.of();
  private int samplesAtLimit;
  private long retryAt;
  private long lastLoginAt;
  private SessionState last = SessionState.UNTROUBLED;

  SessionProbe(Host host, Monitor monitor, Executor background) {
    this.host = host;
    this.monitor = monitor;
    this.logins = new LoginProbe(host, monitor.postmaster(), background);
  }

  SessionState poll(Server server) {
    if (!server.answers() || !monitor.session().isOpen()) {
      last = SessionState.UNTROUBLED;
    } else if (Uptime.now() >= retryAt && sampleInterval.due()) {
      try {
        last = sample();
      } catch (SQLException e) {
        // PostgreSQL logs each error, and the next poll finds out what has become of the session.
        retryAt = Uptime.now() + RETRY_MS;
      }
      readRoles();
    }
    return last;
  }

  private void readRoles() {
    Configuration configuration = monitor.configuration();
    if (configuration == null || monitor.isMaintenanceDeferred() || Uptime.now() < retryAt) {
      return;
    }
    if (roleInterval.due() || !configuration.loadedAt().equals(rolesReadAtLoad)) {
      rolesReadAtLoad = configuration.loadedAt();
      try {
        LoginRoles.read(host, monitor.session().get());
      } catch (SQLException e) {
        // While the catalog is locked, the earlier result stands.
      }
    }
  }

  private SessionState sample() throws SQLException {
    long now = Uptime.now();
    // A locked catalog is no reason for this query to move the session to another database.
    ResultRow row = monitor.session().get().row(ACTIVITY);
    long waitMs = longestWait(row.text("waiting_commits"), now);
    samplesAtLimit = row.isTrue("at_limit") ? samplesAtLimit + 1 : 0;
    if (samplesAtLimit >= SAMPLES_AT_LIMIT) {
      return new SessionState(waitMs, SessionState.Logins.AT_LIMIT, "");
    }
    // The reserved slots are left to administrators.
    if (samplesAtLimit == 0 && !monitor.isMaintenanceDeferred()) {
      logins.startIfDue(row.isTrue("logs_connections"));
    }
    if (!row.text("last_login_ms").isEmpty()) {
      lastLoginAt = Math.max(lastLoginAt, now - row.number("last_login_ms"));
    }
    String error = logins.errorSince(lastLoginAt);
    if (error.isEmpty()) {
      return new SessionState(waitMs, SessionState.Logins.WORK, "");
    }
    return new SessionState(
        waitMs,
        logins.lackSharedMemory()
            ? SessionState.Logins.LACK_SHARED_MEMORY
            : SessionState.Logins.FAIL,
        error);
  }

  private long longestWait(String commits, long now) {
    Map<String, Long> waiting = new HashMap<>();
    if (!commits.isEmpty()) {
      for (String commit : commits.split(",")) {
        waiting.put(commit, waitingSince.getOrDefault(commit, now));
      }
    }
    waitingSince = waiting;
    return now - waiting.values().stream().min(Long::compare).orElse(now);
  }
}
