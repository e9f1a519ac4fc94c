package org.rale.pg.rules.model;

import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Position;

/** The result of asking one server, of either site, for its {@link ServerReport}. */
public sealed interface SiteReply {

  /** A question has its reply within this time. */
  long TIMEOUT_MS = 2000;

  Address address();

  /**
   * The server's report, and what PostgreSQL has said in the same query. The report was checked to
   * be that of the running server and of the expected site.
   *
   * @param writable whether PostgreSQL is not in recovery, whatever the report says
   * @param lsn the end of the WAL that a primary has flushed, or a standby has received or replayed
   * @param replayed the end of the WAL that a standby has replayed; 0 on a primary
   * @param lastCommitMs when the last transaction that a standby has replayed was committed, in
   *     epoch milliseconds; 0 if it has replayed none since its start, and on a primary
   * @param reportAgeMs how long ago the agent wrote the report, by that machine's clock
   * @param replayHeld whether a standby has recovery_min_apply_delay, or its replay is paused
   */
  record Answer(
      Address address,
      ServerReport report,
      boolean writable,
      long lsn,
      long replayed,
      long lastCommitMs,
      long reportAgeMs,
      boolean replayHeld)
      implements SiteReply {

    public String node() {
      return report.node();
    }

    /**
     * Returns the server's WAL. A standby that has restarted shows less than it has until it has
     * replayed everything again, so the report's position counts too.
     */
    public Wal wal() {
      Position reported = report.wal().end();
      return new Wal(
          new Position(reported.timeline(), Math.max(lsn, reported.lsn())), report.wal().forks());
    }

    /** Returns whether this is the primary that its site has elected. */
    public boolean isPrimary() {
      return writable
          && report.site().writes()
          && report.token() != 0
          && report.state() != AgentReport.State.REPLICA;
    }

    /** Returns whether this server accepts writes, or may be elected. A drill does not count. */
    public boolean mayWrite() {
      return (writable && !report.drill()) || report.site().writes();
    }

    /** Returns whether the agent of this server is known to run. */
    public boolean hasAgent() {
      return reportAgeMs < 3 * ServerReport.INTERVAL_MS;
    }
  }

  /** A reply without a report. */
  sealed interface NoAnswer extends SiteReply {
    /** Returns a phrase for people, such as the message of PostgreSQL. */
    String reason();
  }

  /**
   * PostgreSQL has replied with an error. The server is running, and may accept writes.
   *
   * @param rejected whether it has refused the login
   */
  record ErrorReply(Address address, boolean rejected, String reason) implements NoAnswer {}

  /** The connection was refused or has timed out, or the server is not under the site's agent. */
  record Silence(Address address, String reason) implements NoAnswer {}
}
