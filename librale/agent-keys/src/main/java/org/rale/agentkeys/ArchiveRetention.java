package org.rale.agentkeys;

/** How much of the {@link ArchiveBacklog} a standby keeps, and would archive after a promotion. */
public enum ArchiveRetention {
  /** All of it. */
  ALL,
  /** The latest segments, but perhaps not those that have been waiting. */
  LATEST,
  /** The server does not archive, or a checkpoint may remove any segment. */
  NONE,
  /** The server has not reported its retention yet. */
  UNKNOWN;

  /**
   * How many segments a standby with {@link #LATEST} keeps at least. The wal_keep_size of setup
   * covers that, and a handover hardly ever completes more.
   */
  public static final int LATEST_SEGMENTS = 16;

  /** Returns whether the standby keeps this number of segments that a handover has completed. */
  public boolean keeps(int segments) {
    return this == ALL || segments <= (this == LATEST ? LATEST_SEGMENTS : 0);
  }

  /** Returns what a primary that hands over to this standby can rely on; never {@link #UNKNOWN}. */
  public static ArchiveRetention of(ClusterState cluster, String standby) {
    AgentReport member = cluster.member(standby);
    if (member == null || !member.slots().backlog() || ArchiveBacklog.of(cluster) == null) {
      return NONE;
    }
    if (member.slots().retention() != UNKNOWN) {
      return member.slots().retention();
    }
    // The standby keeps a slot for the archive along with its others, but may have just been
    // cloned.
    return member.slots().names().isEmpty() ? NONE : LATEST;
  }
}
