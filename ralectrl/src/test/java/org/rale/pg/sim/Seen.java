package org.rale.pg.sim;

import org.rale.sim.Coverage;

/** What a run can go through, and how often a thousand seeds must do so. */
enum Seen implements Coverage.Situation {
  AIMED("faults at delicate moments", 1),
  PROMOTED("promotions", 1),
  PROMOTION_REPLAYS("ticks in which a promotion waited for replay", 1),
  RESUMED("primaries resumed from a clean shutdown", 1),
  FAILOVER("failovers that lost nothing", 1),
  FAILOVER_WITH_LOSS("failovers that were allowed to lose commits", 1),
  FORCED("forced failovers", 1),
  SWITCHOVER("switchovers", 1),
  SWITCHOVER_REFUSED("switchovers refused", 1),
  SHUTDOWN_HELD("ticks in which a logical WAL sender held a shutdown", 1),
  SYNC_CHANGED("changes of the key sync", 1),
  LATE_WRITE_APPLIED("writes applied after their timeout", 1),
  LATE_WRITE_REJECTED("late writes whose conditions no longer held", 1),
  LEASE_ENDED("renewals of a lease that had ended", 1),
  PRIMARY_FENCED("primaries fenced by their agent", 1),
  STANDBY_FENCED("standbys killed by their agent", 1),
  GUARD_FENCED("servers fenced by their guard", 1),
  GUARD_ORPHANED("servers stopped because their agent was gone", 1),
  HAND_PROMOTION_KILLED("standbys killed after a promotion by hand", 1),
  PRIMARY_INHERITED("agents started under a running primary", 1),
  STANDBY_INHERITED("agents started under a running standby", 1),
  AGENT_EXITED("agents stopped in order", 1),
  VISIT_HUNG("visits that hung", 1),
  READERS_ENDED("readers ended because they blocked replay", 1),
  RESTORED("segments restored from the archive", 1),
  CASCADED("standbys that streamed from a standby", 1),
  FOREIGN_HISTORY("foreign history files in the archive", 1),
  LOGIN_REJECTED("jobs refused for a wrong password", 1),
  SNAPSHOT_RESTORED("disks restored from a snapshot", 1),
  DATA_DESTROYED("disks wiped or damaged", 1),
  REWOUND("rewinds", 1),
  WAL_KEPT("rewinds and clones that kept the WAL of lost commits", 1),
  CLONED("clones into an empty directory", 1),
  RECLONED("clones that replaced data", 1),
  KEPT("clones that kept the old directory", 1),
  JOB_INTERRUPTED("rewinds and clones interrupted", 1),
  RELOADED("reloads", 1),
  PAUSED("pauses", 1),
  TRIAL_RESTART("restarts that had to keep unlogged tables", 1),
  TRIAL_FAILOVER("failovers that had to end in time", 1);

  private final String words;
  private final double perThousandSeeds;

  Seen(String words, double perThousandSeeds) {
    this.words = words;
    this.perThousandSeeds = perThousandSeeds;
  }

  @Override
  public String words() {
    return words;
  }

  @Override
  public double perThousandSeeds() {
    return perThousandSeeds;
  }
}
