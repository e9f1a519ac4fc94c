package org.rale.pg.rules.model;

/**
 * The database in the data directory.
 *
 * @param system PostgreSQL's system identifier
 * @param wal while a session answers, it ends where the server has flushed, received or replayed,
 *     whichever is furthest. After a clean shutdown of a primary it ends at the start of the
 *     shutdown checkpoint. Otherwise it ends within a page of the last byte in pg_wal
 * @param highestTimeline the highest number that has a history file in pg_wal or, as far as {@link
 *     Command.ScanArchive} has found, in the archive. Numbers that were only kept free don't count
 * @param crashed whether a primary's crash has ended their present timeline, even if they have run
 *     as a standby since. Their files may then have changes that their WAL lacks (P-16)
 */
public record Data(String system, Wal wal, long highestTimeline, Role role, boolean crashed) {
  public static final Data NONE = new Data("", Wal.NONE, 0, Role.STANDBY);

  /** Describes data that have not crashed. */
  public Data(String system, Wal wal, long highestTimeline, Role role) {
    this(system, wal, highestTimeline, role, false);
  }

  /** Describes stopped data whose WAL was reset. They have no position that could be compared. */
  public static Data afterReset(String system) {
    return new Data(system, Wal.NONE, 0, Role.RESET);
  }

  /** What the data have been since they were last cloned, rewound or found to stream. */
  public enum Role {
    STANDBY,
    /** An agent promoted or resumed the server, or was about to. */
    PRIMARY,
    /**
     * The data accepted writes without an agent: promoted by hand, or made by initdb or pg_upgrade.
     */
    UNMANAGED,
    /** pg_rewind was interrupted, or the data are being overwritten. Only a clone helps. */
    HALF_REWOUND,
    /** pg_resetwal has run on them, and no agent has promoted them since (P-25). */
    RESET
  }
}
