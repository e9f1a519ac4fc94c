package org.rale.postgres;

/**
 * The kinds of {@link Problem}. Their names are stored, and appear in JSON and in metrics, so they
 * never change. docs/DIAGNOSIS.md explains each.
 */
public enum ProblemCode {
  // Found by the diagnosis.
  NO_PRIMARY(Severity.CRITICAL),
  PRIMARY_NOT_WRITABLE(Severity.CRITICAL),
  NO_FAILOVER_CANDIDATE,
  MAINTENANCE,
  SERVER_MISSING,
  PRIMARY_DEPOSED,
  STANDBY_NOT_RUNNING,
  STANDBY_NOT_STREAMING,
  STANDBY_LAGGING,
  REPLAY_PAUSED,
  REPLAY_NEEDS_RESTART,
  DISK_SLOW(Severity.CRITICAL),
  DISK_HUNG(Severity.CRITICAL),
  DISK_FAILING(Severity.CRITICAL),

  // The store.
  STORE_UNREACHABLE,
  STORE_WRITE_FAILED,
  STORE_ENDPOINT_UNUSABLE,
  STORE_SINGLE_ENDPOINT,
  STORE_RESTORED,
  STORE_RESTORE_BLOCKED,

  // Choosing a primary.
  BLOCKED_BY_MAINTENANCE,
  WAITING_FOR_OTHER_SERVER,
  WAITING_FOR_REPLAY,
  MAY_LEAD_OFF,
  NOT_SYNCHRONOUS,
  MISSING_WAL,
  PROMOTED_MANUALLY,
  RELEASING_LOCK,
  SWITCHOVER_NO_TARGET,
  SWITCHOVER_TARGET_LAGGING,
  SWITCHOVER_ARCHIVE_PENDING,
  SWITCHOVER_FAILED,

  // Replication.
  WAITING_FOR_SYNC_STANDBY(Severity.CRITICAL),
  PORT_UNREACHABLE(Severity.CRITICAL),
  STANDBY_STALLED,
  SYNC_STANDBY_FAILED,
  FAST_FAILOVER_INACTIVE,
  FAST_FAILOVER_UNREACHABLE,
  UNKNOWN_WAL_RECEIVER,
  DURABILITY_RISK,
  SLOT_RETAINS_WAL,
  SLOT_LIMIT_REACHED,
  ARCHIVE_FAILING,
  ARCHIVE_CLEANUP_UNSAFE,
  RESTORE_COMMAND_HANGS,

  // The data directory.
  INVALID_DATA_DIRECTORY,
  SYSTEM_ID_MISMATCH,
  NO_CLONE_SOURCE,
  PRIMARY_UNREACHABLE,
  REWIND_FAILED,
  CLONE_FAILED,
  CLONE_NOT_STREAMING,
  DIVERGED_DATA_KEPT,
  TABLESPACE_MISSING,

  // PostgreSQL and its machine.
  START_FAILED,
  RECOVERY_STALLED,
  CONNECTION_REFUSED,
  COMMAND_FAILED,
  TASK_FAILED,
  DUPLICATE_NODE_NAME,
  OTHER_MANAGER,
  CONFIG_EDIT_IGNORED,

  // Found by testing what a failover or a restart would need.
  CONFIGURATION_INVALID,
  CONFIGURATION_REVERTED,
  ACCESS_RULES_DIFFER,
  LOGIN_FAILED,
  DATABASE_UNUSABLE,
  LIBRARY_MISSING,
  COLLATION_CHANGED,
  FILE_UNREADABLE,
  NO_ROOM_FOR_CLONE,
  MINOR_VERSION_OLDER,
  PROGRAMS_REPLACED,
  SWITCHOVER_TARGET_NOT_READY,

  // Shared configuration, poolers and zones.
  SHARED_CONFIGURATION_NOT_APPLIED,
  POOLERS_PAUSED,
  POOLER_FAILED,
  COMMITS_IN_ONE_ZONE,

  /** A code of a later release, or a message of an earlier one that has no code. */
  UNKNOWN;

  private final Severity severity;

  ProblemCode() {
    this(Severity.WARNING);
  }

  ProblemCode(Severity severity) {
    this.severity = severity;
  }

  /** Returns the severity that such a problem normally has. */
  public Severity severity() {
    return severity;
  }

  /** Returns whether applications would fail on a primary that has such a problem. */
  public boolean impairsPrimary() {
    return this == DATABASE_UNUSABLE || this == LIBRARY_MISSING || this == TABLESPACE_MISSING;
  }

  /** Returns the name in lower case, as programs see it. */
  public String word() {
    return Text.word(this);
  }
}
