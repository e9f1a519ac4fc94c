package org.rale.pg.backup;

import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Host;
import org.rale.pg.host.Uptime;
import org.rale.pg.server.session.SqlSession;

/** Asks the primary what it has archived, and notices commits that it is not going to archive. */
final class ArchiverWatch {
  private static final Duration PATIENCE = Duration.ofMinutes(15);

  /** An idle server writes some WAL too, but it ends no transaction. */
  private static final String QUERY =
      """
      select current_setting('archive_mode') <> 'off' as enabled,
          current_setting('archive_timeout')::interval between '1s' and '15min' as timed,
          coalesce(last_archived_wal, '') as archived,
          pg_snapshot_xmax(pg_current_snapshot()) as next_xid
        from pg_stat_archiver
      """;

  record Sample(boolean enabled, boolean timed, String archived, long nextXid) {}

  /** The first sample since a file was archived. */
  private Sample first = new Sample(true, true, "", 0);

  private long completeAt = Long.MAX_VALUE;

  /** Returns the last file for which archive_command has succeeded; empty if none is known. */
  String archived() {
    return first.archived();
  }

  Optional<Problem> poll(Host host) {
    try (SqlSession session = SqlSession.openRegular(host, SqlSession.DATABASE)) {
      return accept(session.row(QUERY).as(Sample.class), Uptime.now());
    } catch (SQLException e) {
      return Optional.empty(); // The agent reports a server that does not answer.
    }
  }

  Optional<Problem> accept(Sample sample, long now) {
    if (first.timed() || sample.timed() || !sample.archived().equals(first.archived())) {
      first = sample;
    }
    if (sample.nextXid() == first.nextXid()) {
      completeAt = now;
    }
    if (!sample.enabled()) {
      return Optional.of(
          Problem.of(
              ProblemCode.ARCHIVE_GAP,
              "backups are enabled, but archive_mode is off",
              "run rale-pg backup enable, and rale-pg backup take"));
    } else if (completeAt < now - PATIENCE.toMillis()) {
      return Optional.of(
          Problem.of(
              ProblemCode.ARCHIVE_LAGGING,
              "commits have waited over 15 minutes for their WAL segment to fill",
              "run rale-pg config set archive_timeout=60"));
    }
    return Optional.empty();
  }
}
