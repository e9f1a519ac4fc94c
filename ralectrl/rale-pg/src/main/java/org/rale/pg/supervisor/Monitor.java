package org.rale.pg.supervisor;

import java.io.EOFException;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.pg.archive.Archive;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Signal;
import org.rale.pg.host.Uptime;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.configuration.Configuration;
import org.rale.pg.server.fencing.Guard;
import org.rale.pg.server.fencing.LeaseFiles;
import org.rale.pg.server.fencing.Postmaster;
import org.rale.pg.server.session.Logins;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.ServerError;
import org.rale.pg.server.session.SqlSession;

/** Watches one run of PostgreSQL through a persistent session. Only the poll thread uses it. */
final class Monitor {
  private static final long DEFERRAL_MS = 500;

  /** PostgreSQL 19 has renamed the wait for a buffer that a reader has pinned. */
  private static final Set<String> BUFFER_PIN_EVENTS = Set.of("bufferpin", "buffercleanup");

  private static final String IS_CALLER =
      "backend_type = 'walsender' and application_name = '" + LeaseFiles.CALLER + "'";

  /** The connection of a lost machine would occupy a WAL sender until TCP gives up. */
  private static final String CALLER_GONE = "clock_timestamp() - interval '5 s'";

  private static final String END_CALLERS =
      "select pg_terminate_backend(pid) from pg_stat_get_activity(null) where " + IS_CALLER;

  /** Prepares the queries of a poll, which use no view or table: see {@link PollSession}. */
  private static final String PREPARE =
      """
      prepare standby as select pg_is_in_recovery() as in_recovery, %1$s as loaded_at,
          current_setting('primary_conninfo') as conninfo,
          pg_last_wal_receive_lsn() - '0/0' as received, pg_last_wal_replay_lsn() - '0/0' as replayed,
          case when pg_is_in_recovery() then pg_get_wal_replay_pause_state() end as pause_state,
          r.status = 'streaming' as streaming,
          (extract(epoch from clock_timestamp() - r.last_msg_receipt_time) * 1000)::bigint
            as source_silent_ms,
          a.wait_type, a.wait as wait_event, current_setting('%2$s', true) as term, a.receivers,
          (extract(epoch from clock_timestamp() - a.last_call) * 1000)::bigint as call_silent_ms,
          a.last_call is not null as called, a.lost_caller, r.pid as receiver_pid,
          current_setting('recovery_min_apply_delay') <> '0' as delayed,
          current_setting('synchronous_standby_names') as sync_names
        from (select min(wait_event_type) filter (where backend_type = 'startup') as wait_type,
              min(wait_event) filter (where backend_type = 'startup') as wait,
              count(*) filter (where backend_type = 'walreceiver') as receivers,
              max(state_change) filter (where %3$s) as last_call,
              min(pid) filter (where %3$s and state_change < %4$s) as lost_caller
            from pg_stat_get_activity(null)) a
          left join pg_stat_get_wal_receiver() r on true;
      prepare leader as select pg_walfile_name(lsn) as segment, %1$s as loaded_at,
          current_setting('primary_conninfo') as conninfo, lsn - '0/0' as flushed,
          (pg_control_checkpoint()).timeline_id as checkpoint_timeline,
          current_setting('synchronous_standby_names') as sync_names,
          (select string_agg(concat_ws(' ', application_name, coalesce(flush_lsn - '0/0', 0),
              coalesce(replay_lsn - '0/0', 0), sync_priority, s.state, s.pid,
              coalesce(host(client_addr), 'localhost'), coalesce(client_port, 0)),
              ',' order by flush_lsn desc nulls last)
            from pg_stat_get_wal_senders() s, pg_stat_get_activity(s.pid) a
            where s.state in ('catchup', 'streaming') and application_name ~ '^[A-Za-z0-9_:-]+$')
            as senders,
          (select bool_or(wait_event ~* '^(WAL(Init)?(Write|Sync)|DataFile(Extend|Write))$')
            from pg_stat_get_activity(null) where backend_type = 'client backend') as waits_for_disk
        from pg_current_wal_flush_lsn() lsn;
      """
          .formatted(Configuration.LOADED_AT, ServerCommands.GRANT, IS_CALLER, CALLER_GONE);

  /**
   * @param term the value of {@link ServerCommands#GRANT}
   */
  private record StandbyRow(
      boolean inRecovery,
      String loadedAt,
      String conninfo,
      long received,
      long replayed,
      String pauseState,
      boolean streaming,
      long sourceSilentMs,
      String waitType,
      String waitEvent,
      String term,
      long receivers,
      long callSilentMs,
      boolean called,
      long lostCaller,
      long receiverPid,
      boolean delayed,
      String syncNames) {
    boolean isDisconnected() {
      return conninfo.isEmpty() && receivers == 0;
    }
  }

  /**
   * @param senders the {@link #SENDER_FIELDS} of each, with blanks between the fields and commas
   *     between the senders
   */
  private record LeaderRow(
      String segment,
      String loadedAt,
      String conninfo,
      long flushed,
      long checkpointTimeline,
      String syncNames,
      String senders,
      boolean waitsForDisk) {}

  private static final List<String> SENDER_FIELDS =
      List.of("name", "flushed", "replayed", "priority", "state", "pid", "host", "port");

  private static final String SENDER_NAMES =
      "select pid, application_name from pg_stat_get_activity(null) where backend_type ="
          + " 'walsender'";

  private final Host host;
  private final Guard guard;
  private final WalDirectory wal;
  private final Archive archive;
  private final Postmaster postmaster;
  private final PollSession session;
  private final ProcessSampler processes;
  private final DelayedWal delayedWal;
  private final Interval configurationRetry = new Interval(2000);
  private Map<Long, String> senderNames = Map.of();
  private @Nullable Configuration configuration;
  private @Nullable Problem failure;
  private boolean promoted;
  private long deferredUntil;

  Monitor(Host host, Guard guard, WalDirectory wal, Archive archive) {
    this.host = host;
    this.guard = guard;
    this.wal = wal;
    this.archive = archive;
    this.postmaster = new Postmaster(host, guard.pid());
    this.session =
        new PollSession(host, postmaster, PREPARE, () -> postmaster.findChildren(!promoted));
    this.processes = new ProcessSampler(host, guard, wal, postmaster, () -> promoted);
    this.delayedWal = new DelayedWal(host, wal);
  }

  Postmaster postmaster() {
    return postmaster;
  }

  /** Returns the configuration as of the last successful poll; null if there was none. */
  @Nullable Configuration configuration() {
    return configuration;
  }

  /** Sets whether routine queries wait briefly, because a fast failover may be under way. */
  void setMaintenanceDeferred(boolean deferred) {
    deferredUntil = deferred && host.settings().policy().fast() ? Uptime.now() + DEFERRAL_MS : 0;
  }

  boolean isMaintenanceDeferred() {
    return deferredUntil != 0 && Uptime.now() < deferredUntil;
  }

  PollSession session() {
    return session;
  }

  /** Returns the error of the last poll, if that shows a failing disk or lost shared memory. */
  Optional<Problem> failure() {
    return Optional.ofNullable(failure);
  }

  ServerSample poll() {
    Problem earlier = failure;
    failure = null;
    ServerSample sample = sample();
    if (failure != null && !failure.equals(earlier)) {
      host.log().warn(failure.text());
    }
    return sample;
  }

  private ServerSample sample() {
    postmaster.refresh();
    archive.enforce(postmaster.startup());
    char state = postmaster.state();
    if (postmaster.isStopping()) {
      // A smart shutdown would wait for the session.
      session.close();
      return processes.unavailable(
          processes.isOnlyArchiving() ? Server.Cause.ARCHIVING : Server.Cause.STOPPING, "");
    }
    if (postmaster.isStarting()) {
      return state == 'T'
          ? processes.unavailable(Server.Cause.SILENT, "")
          : processes.withoutSession(Server.Cause.STARTING, "");
    }
    // The session, or a login that waits for a lock, outlives a postmaster that hangs.
    if (state != 'S' && state != 'R' && !SqlSession.postmasterAnswers(host)) {
      return processes.unavailable(
          Server.Cause.SILENT, "the postmaster does not accept connections");
    }
    try {
      if (!promoted) {
        StandbyRow row = session.query("execute standby").getFirst().as(StandbyRow.class);
        if (row.inRecovery()) {
          return standby(row);
        }
        promoted = true;
        session.query(SqlSession.AUDITED + END_CALLERS);
      }
      return primary(session.query("execute leader").getFirst().as(LeaderRow.class));
    } catch (SQLException e) {
      postmaster.refresh();
      if (SqlSession.isLocked(e)) {
        return processes.withoutSession(Server.Cause.REFUSING, "a system catalog is locked");
      }
      session.close();
      if (SqlSession.CANNOT_CONNECT_NOW.equals(e.getSQLState())
          && cause(e) == Server.Cause.STARTING) {
        return processes.withoutSession(Server.Cause.STARTING, SqlSession.describe(e));
      }
      if (ServerError.of(e).showsFailure()) {
        failure =
            Problem.of(
                ProblemCode.CONNECTION_REFUSED,
                "PostgreSQL could not serve rale-pg: " + SqlSession.describe(e),
                "see the server log, and check the disks and /dev/shm");
      }
      return SqlSession.isTimeout(e) && postmaster.isOverloaded()
          ? processes.unavailable(Server.Cause.REFUSING, "it is overloaded")
          : processes.unavailable(cause(e), explain(e));
    } finally {
      if (promoted) {
        session.leaveSubstitute();
      }
    }
  }

  /** Records the names of the WAL senders, which can't be asked for during a shutdown. */
  void rememberSenders() {
    if (!session.isOpen()) {
      return;
    }
    try {
      Map<Long, String> names = new HashMap<>();
      for (ResultRow row : session.query(SENDER_NAMES)) {
        names.put(row.number("pid"), row.text("application_name"));
      }
      senderNames = names;
    } catch (SQLException e) {
      // The earlier names remain valid.
    }
  }

  /** See {@link Command.EndSenders}. */
  void endSenders(Set<String> except) {
    postmaster.refresh();
    rememberSenders();
    List<Long> senders = postmaster.walSenders();
    senders.removeIf(pid -> except.contains(senderNames.getOrDefault(pid, "")));
    Signal.TERM.send(senders);
  }

  private ServerSample standby(StandbyRow row) throws SQLException {
    readConfiguration(row.loadedAt());
    processes.standbyAnswered();
    long replayed = row.replayed();
    boolean streaming = row.streaming();
    postmaster.measure("replayed", replayed);
    if (!streaming) {
      postmaster.measureRecovery();
    }
    if (!processes.isMarkedStandby()) {
      postmaster.measureCheckpoint();
    }
    Server.Replay replay;
    String event = row.waitEvent().toLowerCase(Locale.ROOT);
    if (row.pauseState().startsWith("pause")) {
      replay = lacksSetting() ? Server.Replay.NEEDS_RESTART : Server.Replay.PAUSED;
    } else if (row.waitType().equals("Lock")
        || BUFFER_PIN_EVENTS.contains(event)
        || event.startsWith("recoveryconflict")) {
      replay = Server.Replay.BLOCKED;
    } else if (event.equals("recoverywalstream") || event.equals("recoveryretrieveretryinterval")) {
      replay = Server.Replay.IDLE;
    } else if (event.equals("recoveryapplydelay")) {
      replay = Server.Replay.DELAYED;
    } else if (!streaming && !Processes.children(postmaster.startup()).isEmpty()) {
      replay = Server.Replay.RESTORING;
    } else {
      replay = Server.Replay.BUSY;
    }
    postmaster.terminate(row.lostCaller());
    long walEnd = 0;
    if (row.delayed() && row.isDisconnected()) {
      walEnd =
          delayedWal.poll(
              replayed, replay == Server.Replay.DELAYED || event.equals("recoverypause"));
    } else {
      delayedWal.forget();
    }
    Server.UpstreamLink upstream =
        new Server.UpstreamLink(
            Math.max(0, Text.number(row.term())),
            Math.max(0, Text.number(inFile(ServerCommands.GRANT, row.term()))),
            row.called() ? row.callSilentMs() : -1,
            row.isDisconnected() && event.equals("recoveryretrieveretryinterval"),
            row.isDisconnected(),
            !inFile("primary_conninfo", row.conninfo()).isEmpty());
    return new ServerSample(
        new Server.Standby(
            processes.vitals(row.conninfo(), row.receiverPid()),
            /* hot= */ true,
            replayed,
            streaming,
            row.sourceSilentMs(),
            replay,
            row.delayed(),
            row.syncNames().isEmpty()
                || inFile("synchronous_standby_names", row.syncNames()).isEmpty(),
            upstream,
            walEnd),
        new Position(0, Math.max(row.received(), Math.max(replayed, walEnd))));
  }

  private ServerSample primary(LeaderRow row) throws SQLException {
    readConfiguration(row.loadedAt());
    boolean archives = configuration != null && configuration.archives();
    List<Server.Sender> senders = new ArrayList<>();
    for (String sender : row.senders().split(",")) {
      ResultRow fields = new ResultRow(SENDER_FIELDS, List.of(sender.split(" ")));
      if (fields.values().size() == SENDER_FIELDS.size()) {
        senders.add(
            new Server.Sender(
                fields.text("name").toLowerCase(Locale.ROOT),
                new Server.Client(fields.number("pid"), fields.text("host"), fields.number("port")),
                fields.text("state").equals("streaming"),
                fields.number("flushed"),
                fields.number("replayed"),
                fields.number("priority") > 0));
      }
    }

    int unarchived = archives ? wal.recentlyReady().size() : 0;
    return new ServerSample(
        new Server.Primary(
            processes.vitals(row.conninfo(), 0),
            host.version() >= 16
                ? WalDirectory.timelineOf(row.segment())
                : row.checkpointTimeline(),
            Starter.unquoted(row.syncNames()),
            Starter.unquoted(inFile("synchronous_standby_names", row.syncNames())),
            List.copyOf(senders),
            unarchived,
            unarchived > 0 && postmaster.isArchiving(),
            row.waitsForDisk(),
            guard.grantors().unreachable(),
            guard.grantors().granting()),
        new Position(WalDirectory.timelineOf(row.segment()), row.flushed()));
  }

  /** Returns the value that the next reload would give one of the agent's settings. */
  private String inFile(String name, String loaded) {
    try {
      return host.data().autoConf().require(name);
    } catch (IOException e) {
      // A primary whose disk fails must keep its standby, or nothing could replace it.
      return loaded;
    }
  }

  private Server.Cause cause(SQLException e) {
    if (SqlSession.isTimeout(e)) {
      return Server.Cause.SILENT;
    } else if (postmaster.isStopping() || postmaster.state() == 'X' || postmaster.state() == 'Z') {
      return Server.Cause.STOPPING;
    }
    ServerError error = ServerError.of(e);
    // During a crash, a session may also be cut off without a message.
    if (error.showsRestart() || e.getCause() instanceof EOFException) {
      return Server.Cause.STARTING;
    }
    return error.showsFailure() ? Server.Cause.SILENT : Server.Cause.REFUSING;
  }

  /** Quotes the error, with the remedy for a rejected login. */
  private String explain(SQLException e) {
    return Logins.isRejection(e)
        ? SqlSession.describe(e) + " (" + Logins.localFailure(host, e).hint() + ")"
        : SqlSession.describe(e);
  }

  /** While a catalog is locked, the poll goes on with the earlier configuration. */
  private void readConfiguration(String loadedAt) throws SQLException {
    if ((configuration != null
            && (configuration.loadedAt().equals(loadedAt) || isMaintenanceDeferred()))
        || !configurationRetry.due()) {
      return;
    }
    try {
      configuration = Configuration.read(session.get());
      configurationRetry.reset();
      archive.setCommand(configuration.restoreCommand());
    } catch (IOException e) {
      host.log().warn("could not use the new restore_command: " + OperationException.of(e).text());
    } catch (SQLException e) {
      if (!SqlSession.isLocked(e)) {
        configurationRetry.reset();
        throw e;
      }
    }
  }

  /** Returns whether the primary has a higher value of a setting that replay depends on. */
  private boolean lacksSetting() throws SQLException {
    try {
      StringBuilder sql = new StringBuilder("select false");
      host.data()
          .control()
          .required()
          .forEach(
              (name, least) -> sql.append(" or current_setting('" + name + "')::int < " + least));
      return session.query(sql.toString()).getFirst().isTrue();
    } catch (IOException | OperationException e) {
      return false;
    }
  }
}
