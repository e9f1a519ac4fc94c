package org.rale.pg.site;

import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Uptime;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;

/**
 * Keeps the other site from taking the WAL senders on which this site's commits and failovers
 * depend. PostgreSQL has no limit on them for a role.
 */
final class RemoteSenders {

  /** The other site tries again every few seconds, and the warning must not come and go. */
  private static final long WARNING_MS = 30_000;

  /**
   * Lists the WAL senders, without the short sessions in which a {@link SiteLink} asks a server
   * that is full.
   */
  private static final String SENDERS =
      """
      select a.pid, usesysid, application_name, current_setting('max_wal_senders') as allowed
        from pg_stat_get_wal_senders() s, pg_stat_get_activity(s.pid) a
        where datid is null or usesysid <> %d order by backend_start desc
      """;

  private long warnsUntil;

  /**
   * Ends the other site's latest WAL senders until one is free for each missing standby, and one
   * more for the stand-in or the short lease.
   *
   * @param role the OID of the sites' role
   * @param standbys the servers of this site that should stream from this one
   */
  void makeRoom(SqlSession session, long role, List<String> standbys) throws SQLException {
    List<ResultRow> senders = session.query(SENDERS.formatted(role));
    List<String> names = senders.stream().map(row -> row.text("application_name")).toList();
    long wanted = senders.size() + 1 + standbys.stream().filter(s -> !names.contains(s)).count();
    for (ResultRow sender : senders) {
      if (sender.number("usesysid") == role && wanted > sender.number("allowed")) {
        session.change("select pg_terminate_backend(" + sender.number("pid") + ")");
        warnsUntil = Uptime.now() + WARNING_MS;
        wanted--;
      }
    }
  }

  void forget() {
    warnsUntil = 0;
  }

  @Nullable Problem warning() {
    return Uptime.now() >= warnsUntil
        ? null
        : Problem.of(
            ProblemCode.SLOT_LIMIT_REACHED,
            "a server of the other site was disconnected, because this site needs its WAL sender",
            "raise max_wal_senders at both sites");
  }
}
