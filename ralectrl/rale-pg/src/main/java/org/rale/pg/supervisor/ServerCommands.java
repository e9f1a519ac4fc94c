package org.rale.pg.supervisor;

import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import org.rale.pg.archive.AbandonedSegments;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Segments;
import org.rale.pg.host.Signal;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.fencing.Guard;
import org.rale.pg.server.fencing.Postmaster;
import org.rale.pg.server.session.SqlSession;

/** Carries out the commands that act on a running server. Only the poll thread uses it. */
final class ServerCommands {
  /** The setting that a primary's guard asks a standby for. */
  static final String GRANT = "rale.term";

  private static final long RELOAD_MS = 500;

  private final Host host;
  private final Monitor monitor;

  ServerCommands(Host host, Monitor monitor) {
    this.host = host;
    this.monitor = monitor;
  }

  void stop() {
    monitor.rememberSenders();
    monitor.session().close();
    monitor.postmaster().stop();
  }

  /**
   * Sets synchronous_standby_names. A promotion may be waiting, so needless reloads are avoided.
   */
  void setSyncNames(String value) throws IOException {
    String name = "synchronous_standby_names";
    if (!value.equals(host.data().autoConf().get(name)) || !holds(isSet(name, value))) {
      set(name, value);
    }
  }

  /** Changes a setting. The reload also wakes a startup process that waits to reconnect. */
  void set(String name, String value) throws IOException {
    host.data().autoConf().set(name, value);
    monitor.postmaster().reload();
    await(isSet(name, value));
  }

  /** Once the session shows a grant as withdrawn, no WAL sender may still give it. */
  void grant(long term) throws IOException {
    Postmaster postmaster = monitor.postmaster();
    setFirstIn(term == 0 ? postmaster.walSenders() : List.of(), GRANT, Long.toString(term));
  }

  /** The startup process would end the WAL receiver only after it has replayed everything. */
  void detach() throws IOException {
    Postmaster postmaster = monitor.postmaster();
    setFirstIn(postmaster.titled("startup"), "primary_conninfo", "");
    Signal.TERM.send(postmaster.titled("walreceiver"));
  }

  /** Like {@link #set}, but these processes are signalled before the session is. */
  private void setFirstIn(List<Long> pids, String name, String value) throws IOException {
    host.data().autoConf().set(name, value);
    if (!Signal.HUP.send(pids)) {
      throw new IOException("no permission to signal PostgreSQL");
    }
    set(name, value);
  }

  /**
   * Returns whether a reload would apply the files; false without a session. After a syntax error
   * or an unknown name, no line counts as applied.
   */
  boolean wouldApplyFiles() {
    return holds("bool_or(applied) from pg_show_all_file_settings()");
  }

  void disconnect(Server.Client client) {
    if (monitor.postmaster().walSenders().contains(client.pid())) {
      monitor.postmaster().terminate(client.pid());
    }
  }

  /** A transaction that has an ID writes a commit record. */
  void promptStandbys() throws SQLException {
    monitor.session().get().query("select pg_current_xact_id()");
  }

  /** An idle session holds neither a snapshot nor a lock that replay waits for. */
  void endReaders() throws SQLException {
    monitor
        .session()
        .query(
            SqlSession.AUDITED
                + """
                select pg_terminate_backend(pid) from pg_stat_get_activity(null)
                  where backend_type = 'client backend' and pid <> pg_backend_pid() and pg_is_in_recovery()
                    and (state <> 'idle' or backend_xmin is not null)
                """);
  }

  void promote(long timeline, WalDirectory wal, Guard guard, long fencesSeen)
      throws IOException, OperationException {
    ControlFile control = host.data().control();
    long current = wal.timeline(control);
    wal.reserve(current, timeline);
    try {
      // The checkpoint that follows a promotion may come before the first step of Archiving.
      AbandonedSegments.withhold(
          wal, new Segments(wal.endingAt(current, 0), control.segmentSize()));
    } catch (IOException e) {
      // The cluster needs a primary more, and Archiving tries again.
      host.log().warn("could not mark a WAL segment: " + OperationException.of(e).text());
    }
    // After a crash during the promotion, the control file would still be a standby's.
    host.data().markPrimary();
    guard.awaitArmed(fencesSeen);
    if (!monitor.postmaster().promote()) {
      throw new OperationException("PostgreSQL did not accept the promotion", "see its log");
    }
  }

  /** Waits briefly until the session sees a condition, so that the next poll does too. */
  private void await(String condition) {
    Processes.await(RELOAD_MS, 2, () -> holds(condition) || !monitor.session().isOpen());
  }

  private boolean holds(String condition) {
    try {
      return monitor.session().isOpen()
          && monitor.session().query("select " + condition).getFirst().isTrue();
    } catch (SQLException e) {
      return false;
    }
  }

  private static String isSet(String name, String value) {
    return "current_setting('" + name + "', true) = " + SqlSession.literal(value);
  }
}
