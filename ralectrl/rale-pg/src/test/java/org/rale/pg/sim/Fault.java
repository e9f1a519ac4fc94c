package org.rale.pg.sim;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** The kinds of faults and of an operator's commands. {@link Faults} carries them out. */
enum Fault {
  STORE_OUTAGE,
  STORE_CUT(Trouble.STORE_CUT),
  STORE_SLOW(Trouble.STORE_SLOW),
  STORE_FLAKY(Trouble.STORE_FLAKY),
  WATCH_LOST(Trouble.WATCH_LOST),
  NETWORK_CUT(Trouble.NETWORK_CUT),
  ISOLATION(Trouble.NETWORK_CUT, Trouble.STORE_CUT),
  SLOW_LINK(Trouble.SLOW_LINK),
  SLOW_REPLAY(Trouble.SLOW_REPLAY),
  SLOW_CHECKPOINT(Trouble.SLOW_CHECKPOINT),
  RESTORE_HANGS(Trouble.RESTORE_HANGS),
  ARCHIVE_SLOW(Trouble.ARCHIVE_SLOW),
  ARCHIVE_FAILS(Trouble.ARCHIVE_FAILS),
  WRONG_PASSWORD(Trouble.WRONG_PASSWORD),
  POLLS_HANG(Trouble.POLLS_HANG),
  BACKENDS_CRASH(Trouble.BACKENDS_CRASH),
  POSTMASTER_CRASHES(Trouble.POSTMASTER_CRASHES),
  JOBS_FAIL(Trouble.JOBS_FAIL),
  /** A write that names a synchronous standby arrives only when the primary is gone. */
  SYNC_WRITE_HELD,
  POSTGRES_KILLED,
  POSTGRES_HANGS,
  SESSIONS_REFUSED,
  REPLAY_BLOCKED,
  REPLAY_PAUSED,
  SETTING_TOO_LOW,
  LOGICAL_SENDER,
  BULK_LOAD,
  WAL_REMOVED,
  PROMOTED_BY_HAND,
  GUARD_STOPPED,
  GUARD_KILLED,
  AGENT_KILLED,
  AGENT_STOPPED,
  AGENT_RESTARTED,
  SERVICE_STOPPED,
  POWER_LOST,
  SNAPSHOT_RESTORED,
  DISK_WIPED,
  DATA_DAMAGED,
  FOREIGN_HISTORY,
  SWITCHOVER,
  RESTART,
  MODE_CHANGED,
  MAY_LEAD_CHANGED,
  PAUSE,
  REINIT,
  FORCED_FAILOVER,
  SUSPENDED,
  MACHINE_PAUSED,
  AGENT_PAUSED,
  STORE_PAUSED,
  ONE_WAY_CUT,
  PARTIAL_CUT,
  /** Standbys stop hearing a primary whose agent can't object. */
  UNHEARD,
  STORE_READ_ONLY(Trouble.STORE_READ_ONLY),
  JITTER(Trouble.JITTER),
  SLOW_SIGNALS(Trouble.SLOW_SIGNALS),
  SLOW_DISK(Trouble.SLOW_CHECKPOINT, Trouble.SLOW_REPLAY, Trouble.SLOW_LINK, Trouble.POLLS_HANG),
  DISK_HANGS(Trouble.DISK_HANGS, Trouble.POLLS_HANG),
  DISK_FULL(Trouble.DISK_FULL),
  DISK_CRAWLS(Trouble.DISK_CRAWLS),
  APPLY_DELAYED(Trouble.APPLY_DELAYED),
  /** No machine reaches any other. The one that it strikes reconnects last. */
  NETWORK_OUTAGE,
  CLOCK_WRONG,
  FAST_CHANGED,
  /** The store is restored from a backup, forced from a node that lags, or emptied. */
  STORE_RESTORED,
  /** See {@link Impostor}. */
  IMPOSTOR,
  COMMANDS_FAIL(Trouble.COMMANDS_FAIL),
  COMMANDS_IGNORED(Trouble.COMMANDS_IGNORED),
  RELOADS_IGNORED(Trouble.RELOADS_IGNORED),
  /** pause_tolerance changes, often just before the primary falls silent. */
  TOLERANCE_CHANGED,
  CHECKPOINTER_BUSY(Trouble.CHECKPOINTER_BUSY),
  DIRTY_BUFFERS(Trouble.DIRTY_BUFFERS),
  NO_FREE_SENDER(Trouble.NO_FREE_SENDER),
  STAND_IN_KILLED,
  STAND_IN_HANGS,
  /** The setting stand_in is turned off, or on again. */
  STAND_IN_SWITCHED,
  SHARED_MEMORY_REMOVED(Trouble.SHARED_MEMORY_REMOVED),
  LOGINS_FAIL(Trouble.LOGINS_FAIL),
  CONNECTIONS_EXHAUSTED(Trouble.CONNECTIONS_EXHAUSTED),
  SENDER_HANGS(Trouble.SENDER_HANGS),
  RECEIVER_HANGS(Trouble.RECEIVER_HANGS),
  POLLS_TIME_OUT(Trouble.POLLS_TIME_OUT),
  POLLS_SLOW(Trouble.POLLS_SLOW),
  SESSIONS_ENDED(Trouble.SESSIONS_ENDED),
  ARCHIVE_HANGS(Trouble.ARCHIVE_HANGS),
  REPLY_MISSED(Trouble.REPLY_MISSED),
  REMOTE_APPLY(Trouble.REMOTE_APPLY),
  CALLS_REFUSED(Trouble.CALLS_REFUSED),
  /** The machine reboots with a C library that sorts differently. */
  LIBRARIES_UPGRADED,

  /**
   * A transaction on the primary has more than 64 subtransactions, until it or the primary ends.
   */
  SAVEPOINTS,
  /**
   * It locks pg_authid instead, and the standbys' agents lose their sessions. Guards keep theirs.
   */
  LOGINS_LOCKED,
  /** The commands restore and upgrade, and their option --cancel. */
  DATABASE_RESTORED,
  DATABASE_UPGRADED,
  CUTOVER_CANCELED,
  /** A client keeps its connection, so that PAUSE does not end. */
  POOLER_BUSY(Trouble.POOLER_BUSY),
  POOLER_CUT(Trouble.POOLER_CUT),
  /** The machine reboots, and gets the applications' address only later. */
  ADDRESS_LATE,
  BIND_FAILS(Trouble.BIND_FAILS),
  /** See {@link Resets}. */
  WAL_RESET;

  /** The faults that only certain seeds have. */
  static final Set<Fault> RARE = EnumSet.range(COMMANDS_FAIL, WAL_RESET);

  static final long LONGEST_PAUSE_MS = 3000;

  /** The faults that only seeds with fast failover have. */
  static final Set<Fault> FAST = EnumSet.range(SUSPENDED, FAST_CHANGED);

  /** The faults that affect every server. */
  static final Set<Fault> OF_STORE =
      EnumSet.of(STORE_OUTAGE, STORE_PAUSED, STORE_RESTORED, NETWORK_OUTAGE);

  /** The faults that are no reason to stop a promotion. */
  static final Set<Fault> HARMLESS =
      EnumSet.of(
          WATCH_LOST,
          NETWORK_CUT,
          SLOW_LINK,
          SLOW_REPLAY,
          SLOW_CHECKPOINT,
          ARCHIVE_SLOW,
          ARCHIVE_FAILS,
          WRONG_PASSWORD,
          JOBS_FAIL,
          LOGICAL_SENDER,
          BULK_LOAD,
          WAL_REMOVED,
          IMPOSTOR);

  /** The faults after which an agent may take good data for bad. */
  static final Set<Fault> SUSPICIOUS =
      EnumSet.of(BACKENDS_CRASH, POSTMASTER_CRASHES, POSTGRES_KILLED);

  final List<Trouble> troubles;

  Fault(Trouble... troubles) {
    this.troubles = List.of(troubles);
  }
}
