package org.rale.pg.supervisor;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.rale.agentkeys.Position;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Uptime;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Command;
import org.rale.pg.server.configuration.Configuration;
import org.rale.pg.server.fencing.Postmaster;
import org.rale.pg.server.session.SqlSession;

/**
 * Carries out {@link Command.Drain}. A smart shutdown admits no new session, but goes no further
 * while the agent's own is open, so replication and archiving continue. If the agent dies
 * meanwhile, PostgreSQL completes that shutdown by itself.
 */
final class Drain {
  private static final long STEP_MS = 2000;
  private static final long CHECK_MS = 5;

  /** The processes that commit nothing, and that the server needs. */
  private static final String NEEDED =
      """
      select pid from pg_stat_get_activity(null)
        where pid = pg_backend_pid()
          or backend_type in ('archiver', 'autovacuum launcher', 'background writer', 'checkpointer',
            'io worker', 'walsummarizer', 'walwriter')
      union select pid from pg_stat_get_wal_senders() where state in ('catchup', 'streaming')
      """;

  /**
   * The commit of a transaction with an ID and a record flushes all asynchronous ones before it.
   */
  private static final String FLUSH =
      "select pg_current_xact_id(), pg_create_restore_point('rale-pg switchover')";

  /** The postmaster restarts background workers even during a smart shutdown. */
  private static final String END_LATECOMERS =
      "select pg_terminate_backend(pid) from pg_stat_get_activity(null) where pid not in ("
          + NEEDED
          + ")";

  private static final String PROGRESS =
      """
      select pg_walfile_name(lsn) as segment, lsn - '0/0' as flushed, exists (
          select from pg_stat_get_wal_senders() s, pg_stat_get_activity(s.pid) a
            where application_name = %s and flush_lsn >= lsn) as standby_has_all,
          (select bool_and(sent_lsn >= lsn) from pg_stat_get_wal_senders()) as sent_to_all
        from pg_current_wal_flush_lsn() lsn where lsn = pg_current_wal_insert_lsn()
      """;

  private record Copies(String segment, long flushed, boolean standbyHasAll, boolean sentToAll) {}

  private final Host host;
  private final Monitor monitor;
  private final Postmaster postmaster;
  private final WalDirectory wal;

  Drain(Host host, Monitor monitor, WalDirectory wal) {
    this.host = host;
    this.monitor = monitor;
    this.wal = wal;
    postmaster = monitor.postmaster();
  }

  /** Returns empty if PostgreSQL still runs, and must be shut down in the usual way. */
  Optional<AgentInput.Drained> run(Command.Drain command) {
    String standby = command.standby();
    try {
      monitor.rememberSenders();
      SqlSession session = monitor.session().get();
      require(!session.isWalSender(), "the agent has no regular session");
      endSessions(session);
      Position end = awaitCopies(session, standby, command.waitsForArchive());
      require(postmaster.quit(), "the postmaster could not be signalled");
      host.log()
          .info(
              "skipped the shutdown checkpoint, because it would be slow: {} has all WAL", standby);
      Processes.await(STEP_MS, CHECK_MS, postmaster::hasExited);
      return Optional.of(new AgentInput.Drained(end));
    } catch (SQLException | OperationException e) {
      host.log().warn("clients must wait for a shutdown checkpoint: {}", e.getMessage());
      return Optional.empty();
    }
  }

  private void endSessions(SqlSession session) throws SQLException, OperationException {
    require(postmaster.refuseSessions(STEP_MS), "the postmaster does not respond");
    // SQL would miss the sessions that are still logging in.
    List<Long> ending = postmaster.titled("");
    session.query(NEEDED).forEach(row -> ending.remove(Long.valueOf(row.number())));
    ending.removeIf(postmaster::isLoggerOrCollector);
    ending.forEach(postmaster::terminate);
    require(
        Processes.await(
            STEP_MS,
            CHECK_MS,
            () -> ending.stream().noneMatch(pid -> Processes.status(pid).alive())),
        "a session does not end");
  }

  /** Returns the end of the WAL, once the standby has it and the archiver is idle. */
  private Position awaitCopies(SqlSession session, String standby, boolean waitsForArchive)
      throws SQLException, OperationException {
    Configuration configuration = monitor.configuration();
    boolean archives = waitsForArchive && (configuration == null || configuration.archives());
    long deadline = Uptime.now() + STEP_MS;
    while (true) {
      boolean quiet = session.change(END_LATECOMERS).isEmpty();
      // As in a clean switchover, subscribers, other standbys and the archiver get a moment too.
      boolean othersHadTime = Uptime.now() >= deadline - STEP_MS / 2;
      List<Copies> rows =
          session.query(PROGRESS.formatted(SqlSession.literal(standby)), Copies.class);
      if (rows.isEmpty()) {
        session.change(FLUSH);
      } else if (quiet
          && rows.getFirst().standbyHasAll()
          && (rows.getFirst().sentToAll() || othersHadTime)
          && (archives ? wal.readySegments() == 0 : othersHadTime || !postmaster.isArchiving())) {
        return new Position(
            WalDirectory.timelineOf(rows.getFirst().segment()), rows.getFirst().flushed());
      }
      require(Uptime.now() < deadline, standby + " or the archive lacks WAL");
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(CHECK_MS));
    }
  }

  private static void require(boolean condition, String otherwise) throws OperationException {
    if (!condition) {
      throw new OperationException(otherwise);
    }
  }
}
