package org.rale.pg.sim;

import org.rale.sim.Coverage;

/** What a run can go through. A long run must reach each once in a thousand seeds. */
enum Seen implements Coverage.Situation {
  AIMED("faults at delicate moments"),
  PROMOTED("promotions"),
  PROMOTION_REPLAYS("ticks in which a promotion waited for replay"),
  RESUMED("primaries resumed from a clean shutdown"),
  FAILOVER("failovers that lost nothing"),
  FAILOVER_WITH_LOSS("failovers that were allowed to lose commits"),
  FORCED("forced failovers"),
  SWITCHOVER("switchovers"),
  POOLER_PAUSED("a pooler was paused"),
  SWITCHOVER_REFUSED("switchovers refused"),
  SHUTDOWN_HELD("ticks in which a logical WAL sender held a shutdown"),
  STAND_IN("stand-ins started"),
  DRAINED("switchovers without a shutdown checkpoint"),
  ARCHIVER_KILLED("archive commands killed in the middle of a file"),
  HANDED_OVER_AT_STOP("locks handed over by an agent that was stopped"),
  SYNC_CHANGED("changes of the key sync"),
  LATE_WRITE_APPLIED("writes applied after their timeout"),
  LATE_WRITE_REJECTED("late writes whose conditions no longer held"),
  SYNC_WRITE_HELD("names of standbys that arrived after the primary was gone"),
  LEASE_ENDED("renewals of a lease that had ended"),
  PRIMARY_FENCED("primaries fenced by their agent"),
  STANDBY_FENCED("standbys killed by their agent"),
  GUARD_FENCED("servers fenced by their guard"),
  GUARD_ORPHANED("servers stopped because their agent was gone"),
  HAND_PROMOTION_KILLED("standbys killed after a promotion by hand"),
  PRIMARY_INHERITED("agents started under a running primary"),
  STANDBY_INHERITED("agents started under a running standby"),
  CARETAKER_APPOINTED("restarts of an agent that a caretaker bridged"),
  AGENT_EXITED("agents stopped in order"),
  POLL_HUNG("polls that hung"),
  READERS_ENDED("readers ended because they blocked replay"),
  RESTARTED_FOR_ADDRESS("a server was restarted for a late address"),
  RESTORED("segments restored from the archive"),
  CASCADED("standbys that streamed from a standby"),
  FOREIGN_HISTORY("foreign history files in the archive"),
  LOGIN_REJECTED("jobs refused for a wrong password"),
  SNAPSHOT_RESTORED("disks restored from a snapshot"),
  DATA_DESTROYED("disks wiped or damaged"),
  REWOUND("rewinds"),
  STRAY_FILES_REWOUND("rewinds of a server whose WAL ended at the fork, for its stray files"),
  STANDBY_RECOVERED("former primaries that had run as a standby before their rewind"),
  WAL_KEPT("rewinds and clones that kept the WAL of lost commits"),
  CLONED("clones into an empty directory"),
  RECLONED("clones that replaced data"),
  KEPT("clones that kept the old directory"),
  STANDBY_OVERWRITTEN("clones in place"),
  PRIMARY_OVERWRITTEN("restores in place"),
  JOB_INTERRUPTED("rewinds and clones interrupted"),
  RELOADED("reloads"),
  SETTINGS_SHARED("changes of the shared settings"),
  PAUSED("pauses"),
  CHALLENGED("challenges of a primary"),
  OBJECTED("challenges that ended while the primary kept its lock"),
  PREEMPTED("locks taken before they had expired"),
  DETACHED("receivers ended for a failover"),
  QUORUM_OF_TWO("quorums on record that require two standbys"),
  KEPT_BY_STANDBYS("ticks in which only standbys renewed a short lease"),
  FROZEN("primaries frozen"),
  THAWED("primaries thawed"),
  READ_WITHOUT_RENEWAL("reads of the store without a renewal of the lease"),
  KILLED_FROZEN("primaries killed after a freeze of ttl"),
  RESIGNED("primaries that challenged themselves"),
  UNKILLABLE("ticks in which a hung disk kept killed processes from ending"),
  CUT_OFF_STANDBY("health checks of a standby that had long been cut off"),
  BARRED("changes of the store while a standby was barred for its collations"),
  CLOCK_WRONG("clocks that were wildly wrong"),
  STORE_RESTORED("stores restored from a backup"),
  STORE_EMPTIED("stores emptied"),
  DATABASE_RESTORED("databases restored"),
  DATABASE_UPGRADED("databases upgraded"),
  CUTOVER_CANCELED("restores and upgrades canceled"),
  RESTORE_RESOLVED("restores after which the agents chose the primary"),
  RESTORE_FORCED("restores after which the operator chose the primary"),
  IMPOSTOR_ACKNOWLEDGED("ticks in which an impostor acknowledged WAL"),
  IMPOSTOR_DISCONNECTED("impostors disconnected"),
  TRIAL_FALSE_ALARM("pauses that had to freeze nothing"),
  TRIAL_PAUSE("pauses of the primary that had to keep unlogged tables"),
  TRIAL_LONG_OUTAGE("long outages of the store that had to stop no write"),
  TRIAL_STANDBY_LOST("losses of a standby that had to stop no write"),
  TRIAL_FAST_FAILOVER("failovers that had to end within 2 s, or as the tolerance allows"),
  TRIAL_SINGLE_FAULT("single faults after which commits had to resume in time"),
  TRIAL_DOUBLE_FAULT("pairs of faults after which commits had to resume in time"),
  TRIAL_RESTART("restarts that had to keep unlogged tables"),
  TRIAL_FAILOVER("failovers that had to end in time");

  private final String words;

  Seen(String words) {
    this.words = words;
  }

  @Override
  public String words() {
    return words;
  }

  @Override
  public double perThousandSeeds() {
    return 1;
  }

  /**
   * {@link Plan} confines these to a part of every 4,000 seeds, and others to one of every 2,000.
   */
  @Override
  public long enoughSeeds() {
    return switch (this) {
      case STANDBY_OVERWRITTEN,
          PRIMARY_OVERWRITTEN,
          DATABASE_RESTORED,
          DATABASE_UPGRADED,
          CUTOVER_CANCELED ->
          4_000;
      default -> 2_000;
    };
  }
}
