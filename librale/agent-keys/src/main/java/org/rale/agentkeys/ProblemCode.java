package org.rale.agentkeys;

/**
 * The kinds of {@link Problem}. Their names are stored, and appear in JSON and in metrics, so they
 * never change. docs/repair/PROBLEMS.md lists them.
 */
public enum ProblemCode {
  // Found by the diagnosis.
  /** No server holds the lock. */
  NO_PRIMARY(Severity.CRITICAL),
  /** The holder of the lock is not promoted yet, or does not answer. */
  PRIMARY_NOT_WRITABLE(Severity.CRITICAL),
  /**
   * No standby could take over. DOCTOR counts this as a problem unless the cluster has only one
   * server.
   */
  NO_FAILOVER_CANDIDATE,
  /** Failover is paused. */
  MAINTENANCE,
  /** A server's agent is not running. */
  SERVER_MISSING,
  /** A former primary has not reported since it lost the lock. */
  PRIMARY_DEPOSED,
  /** A server is stopped, starting, or being rewound or cloned. */
  STANDBY_NOT_RUNNING,
  /** A standby receives no WAL from the primary. */
  STANDBY_NOT_STREAMING,
  /** A standby is at least 10 s behind (under Patroni, more than 16 MB). */
  STANDBY_LAGGING,
  /** {@code pg_wal_replay_pause()} was called. */
  REPLAY_PAUSED,
  /** {@code ALTER SYSTEM} or {@code rale-pg delay} overrides the standby's {@code apply_delay}. */
  DELAY_OVERRIDDEN,
  /** A setting such as {@code max_connections} is lower than on the primary. */
  REPLAY_NEEDS_RESTART,
  /** Every sync of the data or the WAL takes more than a third of {@code stall_timeout}. */
  DISK_SLOW(Severity.CRITICAL),
  /** A write has not returned for twice {@code stall_timeout}. */
  DISK_HUNG(Severity.CRITICAL),
  /** The disk is full, read-only or broken. */
  DISK_FAILING(Severity.CRITICAL),

  // Two sites.
  /** The other site was promoted after this one, which therefore elects no primary. */
  SITE_SUPERSEDED(Severity.CRITICAL),
  /** All servers have booted, and do not know whether the other site has taken over. */
  SITE_UNCONFIRMED(Severity.CRITICAL),
  /** The other site has restored or upgraded its database, and this one keeps the former. */
  SITE_DATABASE_REPLACED,
  /** The other site does not receive this one's commits, or receives them late. */
  SITE_NOT_FOLLOWING,
  /** One site was demoted, and the other has not been promoted. */
  SITES_BOTH_FOLLOW(Severity.CRITICAL),
  /** One site was promoted by force, and the other still has a primary. */
  SITES_BOTH_WRITE(Severity.CRITICAL),

  // The store.
  /** No raled answers. This is critical if {@code check} itself gets no answer. */
  STORE_UNREACHABLE,
  /** raled refused or did not confirm an agent's write. */
  STORE_WRITE_FAILED,
  /** An address in the setting {@code rale} does not work. */
  STORE_ENDPOINT_UNUSABLE,
  /** The setting {@code rale} names only one of several nodes. */
  STORE_SINGLE_ENDPOINT,
  /** raled has two voters, so it survives the loss of neither. */
  STORE_TOO_FEW_VOTERS,
  /** raled was restored or emptied, and the servers are choosing a primary. */
  STORE_RESTORED,
  /** That choice needs a missing server or an administrator. */
  STORE_RESTORE_BLOCKED,

  // Choosing a primary.
  /** A promotion, start or switchover needs {@code rale-pg resume}. */
  BLOCKED_BY_MAINTENANCE,
  /** Another server takes precedence for the lock. */
  WAITING_FOR_OTHER_SERVER,
  /** WAL must be replayed before a promotion. */
  WAITING_FOR_REPLAY,
  /** {@code may_lead} is off on the primary, or on the server that would be promoted. */
  MAY_LEAD_OFF,
  /** The server cannot be promoted because it was not a synchronous standby. */
  NOT_SYNCHRONOUS,
  /** The server cannot be promoted because it lacks, or may lack, WAL of the last primary. */
  MISSING_WAL,
  /** The server accepted writes without its agent. */
  PROMOTED_MANUALLY,
  /** The server stays stopped, because pg_resetwal has run on its data. */
  WAL_RESET,
  /** The server has failed as the primary. */
  RELEASING_LOCK,
  /** The target does not stream, or may not lead. */
  SWITCHOVER_NO_TARGET,
  /** The target has not caught up. */
  SWITCHOVER_TARGET_LAGGING,
  /** WAL is not archived yet. */
  SWITCHOVER_ARCHIVE_PENDING,
  /** The checkpoint or shutdown failed, or the target did not receive the end of the WAL. */
  SWITCHOVER_FAILED,

  // Replication.
  /**
   * Commits wait for synchronous replication, or would: the standby has stalled, or mode {@code
   * strict} has none.
   */
  WAITING_FOR_SYNC_STANDBY(Severity.CRITICAL),
  /** Other machines can connect to a standby, but not to the primary. */
  PORT_UNREACHABLE(Severity.CRITICAL),
  /** A standby does not confirm WAL in time. Commits do not wait for it. */
  STANDBY_STALLED,
  /**
   * The primary stays alone, because with remote_apply its commits would wait for a delayed
   * standby.
   */
  STANDBY_DELAYS_COMMITS,
  /** The checkpoint that makes a standby synchronous failed. */
  SYNC_STANDBY_FAILED,
  /** Not all agents take part in fast failover. */
  FAST_FAILOVER_INACTIVE,
  /** The primary cannot open a replication connection to a standby. */
  FAST_FAILOVER_UNREACHABLE,
  /** Another WAL receiver used a server's name or slot. */
  UNKNOWN_WAL_RECEIVER,
  /** A setting can lose commits. */
  DURABILITY_RISK,
  /**
   * An unused replication slot retains WAL, or a slot approaches {@code max_slot_wal_keep_size}.
   */
  SLOT_RETAINS_WAL,
  /** The client of a physical slot was following the primary, and no longer makes progress. */
  SLOT_STALLED,
  /** An unused replication slot on a standby has an xmin. */
  SLOT_HOLDS_BACK_VACUUM,
  /** {@code max_replication_slots} is too low. */
  SLOT_LIMIT_REACHED,
  /**
   * The slot of another client was invalidated, or did not survive a promotion; or PostgreSQL's
   * timeout can invalidate the agent's own slots.
   */
  SLOT_LOST,
  /** {@code archive_command} fails. */
  ARCHIVE_FAILING,
  /** WAL has waited too long for the archive, whatever the cause. */
  ARCHIVE_LAGGING,
  /** The archive lacks WAL of an earlier primary, so a new backup is needed. */
  ARCHIVE_GAP,
  /** {@code archive_cleanup_command} may delete WAL that others need. */
  ARCHIVE_CLEANUP_UNSAFE,
  /** {@code restore_command} does not return. */
  RESTORE_COMMAND_HANGS,

  // Backups, restores and upgrades.
  /** This server could not run archive_command or restore_command. */
  ARCHIVE_UNUSABLE,
  /** A restore in place has failed, and so has its way back. */
  RESTORE_NOT_UNDONE,
  BACKUP_FAILED,
  BACKUP_OVERDUE,
  /**
   * The last backup has corrupt pages, or the repository has lost a backup or some of its files.
   */
  BACKUP_DAMAGED,
  /** A backup is dated in the future. */
  BACKUP_MISDATED,
  /** Backups were enabled and never disabled, but the agent lacks their latest policy. */
  BACKUP_NOT_SCHEDULED,
  CUTOVER_IN_PROGRESS,
  CUTOVER_UNFINISHED,

  // The data directory.
  /** The data directory is damaged, holds no database, or is used by another PostgreSQL. */
  INVALID_DATA_DIRECTORY,
  /** The data directory belongs to another database system. */
  SYSTEM_ID_MISMATCH,
  /** The server must be cloned, but there is no primary. */
  NO_CLONE_SOURCE,
  /** The primary cannot be reached or used as a source of WAL. */
  PRIMARY_UNREACHABLE,
  /** {@code pg_rewind} failed or could not begin. */
  REWIND_FAILED,
  /** A clone failed or could not begin. */
  CLONE_FAILED,
  /** {@code rale-pg reinit} was run, and the clone is not complete. */
  REINIT_PENDING,
  /** Even a fresh clone does not stream. */
  CLONE_NOT_STREAMING,
  /** Commits that the primary lacks were set aside. */
  DIVERGED_DATA_KEPT,
  /** The files of a tablespace are missing. */
  TABLESPACE_MISSING,
  /** A tablespace with permanent relations has no free space. */
  TABLESPACE_FULL,
  /** PostgreSQL has read pages with a wrong checksum. */
  BAD_PAGES,

  // PostgreSQL and its machine.
  /** PostgreSQL does not start, or keeps exiting. */
  START_FAILED,
  /** Recovery makes no progress. */
  RECOVERY_STALLED,
  /** A standby replays and could be promoted, but admits no sessions. */
  HOT_STANDBY_PENDING,
  /** PostgreSQL refuses the agent's connection, is overloaded, or has a system catalog locked. */
  CONNECTION_REFUSED,
  /** Open sessions work, but new ones cannot connect. */
  NEW_SESSIONS_FAIL(Severity.CRITICAL),
  /** PostgreSQL has no socket for an item of {@code listen_addresses}. */
  LISTEN_ADDRESS_MISSING(Severity.CRITICAL),
  /** All connection slots for ordinary users are in use. */
  CONNECTION_LIMIT_REACHED,
  /** Transaction or multixact IDs are running out, and autovacuum has not freed them. */
  WRAPAROUND_APPROACHING,
  /** PostgreSQL assigns no more transaction or multixact IDs. */
  WRAPAROUND_STOP(Severity.CRITICAL),
  /**
   * {@code default_transaction_read_only} is on for a whole server that is or may become the
   * primary.
   */
  READ_ONLY_BY_DEFAULT,
  /** The agent could not reconfigure or signal PostgreSQL. */
  COMMAND_FAILED,
  /** One of the agent's periodic checks or tasks failed. */
  TASK_FAILED,
  /** Another agent uses this server's name. */
  DUPLICATE_NODE_NAME,
  /** Another program could start or remove this database. */
  OTHER_MANAGER,
  /** A file of Debian's was edited that PostgreSQL no longer reads. */
  CONFIG_EDIT_IGNORED,
  /** on_promote or on_demote has failed. */
  HOOK_FAILED,
  /** An address that on_promote has added is gone. */
  VIRTUAL_ADDRESS_MISSING,

  // Found by testing what a failover or a restart would need.
  /** PostgreSQL would not start again with its files as they are. */
  CONFIGURATION_INVALID,
  /** An edit that did not work was moved to {@code DATA.rejected}. */
  CONFIGURATION_REVERTED,
  /** A standby's {@code pg_hba.conf} has other rules than the primary's. */
  ACCESS_RULES_DIFFER,
  /** A login that a restart, a rewind or replication would need has failed. */
  LOGIN_FAILED,
  /** A role of rale-pg has lost a right, or its password expires. */
  LOGIN_AT_RISK,
  /** A database cannot be opened on this server, for example because its locale is missing. */
  DATABASE_UNUSABLE,
  /** An extension's library is not installed. */
  LIBRARY_MISSING,
  /** The system sorts differently than when a database's indexes were built. */
  COLLATION_CHANGED,
  /** A file in the data directory would make a rewind or a clone fail. */
  FILE_UNREADABLE,
  /** A file beside a tablespace or the WAL would turn a rewind into a clone. */
  REWIND_IMPOSSIBLE,
  /**
   * The free space is less than the size of the databases. With tablespaces this is not checked.
   */
  NO_ROOM_FOR_CLONE,
  /** Another server runs a newer minor release. */
  MINOR_VERSION_OLDER,
  /** PostgreSQL was upgraded on disk, but not restarted. */
  PROGRAMS_REPLACED,
  /** The replication slot of another client would not exist on the next primary. */
  SLOT_LOST_AT_FAILOVER,
  /** A server that may lead has another value in rale-pg.conf than the primary. */
  AGENT_SETTING_DIFFERS,
  /** A server that may lead has other settings, maps, authorities or revocation lists. */
  CONFIGURATION_DIFFERS,
  /** The sites have different values of a limit that replay depends on. */
  SITE_LIMITS_DIFFER,
  /** The following site would take over with other settings or access rules. */
  SITE_CONFIGURATION_DIFFERS,
  /** Applications would fail on the target. */
  SWITCHOVER_TARGET_NOT_READY,

  // Shared configuration, poolers and zones.
  /** A server does not have the current shared configuration. */
  SHARED_CONFIGURATION_NOT_APPLIED,
  /** Clients wait in a paused PgBouncer. */
  POOLERS_PAUSED,
  /** A PgBouncer could not be paused or resumed. */
  POOLER_FAILED,
  /** Acknowledged commits may be only in the primary's zone. */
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
    return this == DATABASE_UNUSABLE
        || this == LIBRARY_MISSING
        || this == TABLESPACE_MISSING
        || this == REINIT_PENDING;
  }

  /** Returns whether queries may give wrong results or fail on a server that has such a problem. */
  public boolean isDamage() {
    return this == BAD_PAGES || this == COLLATION_CHANGED;
  }

  /** Returns whether an administrator may intend such a state, and so accept its warning. */
  public boolean canBeIntended() {
    return switch (this) {
      case NO_FAILOVER_CANDIDATE,
          STANDBY_LAGGING,
          REPLAY_PAUSED,
          SWITCHOVER_TARGET_LAGGING,
          POOLER_FAILED,
          STORE_SINGLE_ENDPOINT,
          ARCHIVE_UNUSABLE,
          BACKUP_MISDATED,
          BACKUP_NOT_SCHEDULED,
          FAST_FAILOVER_INACTIVE,
          ARCHIVE_CLEANUP_UNSAFE,
          ACCESS_RULES_DIFFER,
          NO_ROOM_FOR_CLONE,
          REWIND_IMPOSSIBLE,
          HOT_STANDBY_PENDING,
          WRAPAROUND_APPROACHING,
          READ_ONLY_BY_DEFAULT,
          CONFIGURATION_INVALID,
          LOGIN_AT_RISK,
          BAD_PAGES,
          COLLATION_CHANGED,
          HOOK_FAILED,
          LISTEN_ADDRESS_MISSING,
          VIRTUAL_ADDRESS_MISSING,
          SLOT_STALLED,
          SLOT_RETAINS_WAL,
          SLOT_LOST,
          STORE_TOO_FEW_VOTERS,
          STANDBY_DELAYS_COMMITS,
          MINOR_VERSION_OLDER,
          SLOT_LOST_AT_FAILOVER,
          AGENT_SETTING_DIFFERS,
          CONFIGURATION_DIFFERS,
          SITE_CONFIGURATION_DIFFERS,
          SITE_NOT_FOLLOWING,
          COMMITS_IN_ONE_ZONE ->
          true;
      default -> false;
    };
  }

  /** Returns the name in lower case, as programs see it. */
  public String word() {
    return Text.word(this);
  }
}
