package org.rale.pg.sim;

/** A condition of one machine that lasts for some time. */
enum Trouble {
  /** Requests to the store, or their replies, are lost. */
  STORE_CUT,
  STORE_SLOW,
  /** Replies are lost, and writes are applied late. */
  STORE_FLAKY,
  /** Updates fail, while renewals and reads succeed. */
  STORE_READ_ONLY,
  /** Changes of keys are not announced. */
  WATCH_LOST,
  /** No other PostgreSQL reaches this one. */
  NETWORK_CUT,
  SLOW_LINK,
  SLOW_REPLAY,
  /** The checkpointer is late, and checkpoints take seconds. */
  SLOW_CHECKPOINT,
  /** The checkpointer hurries through a checkpoint of any length, and reads no settings. */
  CHECKPOINTER_BUSY,
  /** No stand-in can connect. */
  NO_FREE_SENDER,
  /** Sessions dirty pages as fast as the disk writes them. */
  DIRTY_BUFFERS,
  RESTORE_HANGS,
  ARCHIVE_SLOW,
  ARCHIVE_FAILS,
  /** archive_command does not return. */
  ARCHIVE_HANGS,
  WRONG_PASSWORD,
  POLLS_HANG,
  /** A backend crashes soon after each recovery. */
  BACKENDS_CRASH,
  /** The postmaster exits soon after each start. */
  POSTMASTER_CRASHES,
  JOBS_FAIL,
  /** A guard's questions and their answers take up to half a second each. */
  JITTER,
  /** A reload, or the end of a WAL receiver, takes up to a second. */
  SLOW_SIGNALS,
  /** No write returns, and the processes that wait for one can't end. */
  DISK_HANGS,
  DISK_FULL,
  /** Each sync takes two seconds. */
  DISK_CRAWLS,
  /** recovery_min_apply_delay holds up replay until a promotion. */
  APPLY_DELAYED,
  /** PostgreSQL refuses or delays about half of the agent's commands. */
  COMMANDS_FAIL,
  /** About half of the agent's commands change at most a file, and report no error. */
  COMMANDS_IGNORED,
  /** A mistake in a file that the agent cannot revert makes PostgreSQL ignore every reload. */
  RELOADS_IGNORED,
  /** New sessions fail until PostgreSQL is restarted. */
  SHARED_MEMORY_REMOVED,
  /** New sessions fail, and a restart does not help. */
  LOGINS_FAIL,
  CONNECTIONS_EXHAUSTED,
  /** This standby's WAL sender neither sends nor times out. */
  SENDER_HANGS,
  /** This standby's WAL receiver neither receives nor exits, and is still shown as streaming. */
  RECEIVER_HANGS,
  /** The agent's queries time out, except for a moment every four seconds. */
  POLLS_TIME_OUT,
  /** Each step of a poll takes a second. */
  POLLS_SLOW,
  /** Every four seconds, the agent's session is ended as by a restart. */
  SESSIONS_ENDED,
  /** No commit is released until the standbys are prompted to reply. */
  REPLY_MISSED,
  /** Commits wait until a standby has replayed them. */
  REMOTE_APPLY,
  /** It streams, but no guard reaches it, as at an address that the cluster does not know. */
  CALLS_REFUSED,
  /** The next start of PostgreSQL sorts text differently. */
  NEW_LIBRARIES,
  /** The machine lacks the address of its {@link Addresses}. */
  ADDRESS_ABSENT,
  /** It has that address, but PostgreSQL fails to bind it. */
  BIND_FAILS,
  POOLER_BUSY,
  POOLER_CUT,
  /** No process runs, but the clock does. */
  SUSPENDED;

  static final int COUNT = values().length;
}
