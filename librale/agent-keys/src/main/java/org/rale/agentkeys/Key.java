package org.rale.agentkeys;

/** The keys that a cluster has once. */
public enum Key {
  /** The lock: {@code NODE INSTANCE LEASE}, on that lease. Its revision is the fencing token. */
  PRIMARY("primary"),
  /** The server that took the lock last. It is written with the lock, and outlasts it. */
  LAST("last"),
  /** Why the lock was released: {@code TOKEN TEXT CODE TIME}, the last in epoch milliseconds. */
  REASON("reason"),
  /** Exists during maintenance. */
  PAUSE("pause"),
  /** A request for a switchover: {@code to=NODE} or {@code to=any}. */
  SWITCHOVER("switchover"),
  /** Written with {@link #SWITCHOVER} if the switchover need not wait for the WAL archive. */
  SWITCHOVER_FORCE("switchover-force"),
  /** Why the primary refused a switchover. It is written when the request is deleted. */
  SWITCHOVER_REFUSAL("switchover-refusal"),
  /** Exists while a command waits for the primary to report its {@link UnloggedTables}. */
  SURVEY("survey"),
  /** The only server that may take the lock, while this key lasts. */
  HANDOVER("handover"),
  /** The primary, and the {@link Quorum} of standbys that has all acknowledged WAL. */
  SYNC("sync"),
  /** A standby's challenge to a silent primary, which objects by deleting it: {@code STANDBY}. */
  SUSPECT("suspect"),
  /** The highest timeline that was reserved. */
  TIMELINE("timeline"),
  /** The last position that the primary reported: {@code TIMELINE LSN}. */
  POSITION("position"),
  /** The shutdown checkpoint from which a primary last continued its timeline. */
  RESUMED("resumed"),
  /** The highest timeline that was left without proof that the successor had all its commits. */
  ABANDONED("abandoned"),
  /** PostgreSQL's system identifier. */
  SYSTEM("system"),
  /** The timeline up to which the WAL archive has every history file. */
  ARCHIVED("archived"),
  /** The {@link ArchiveBacklog}, while the primary archives WAL. */
  ARCHIVE_BACKLOG("archive-backlog"),
  /**
   * Identifies a restore of the store, until the agents have replaced the keys that it made stale.
   * raled writes it, or an agent that finds the store empty.
   */
  RESTORED("restored"),
  /**
   * Exists while PgBouncers may be paused: {@code NODE HASH}, where the hash stands for that
   * agent's list of them. An agent with the same list deletes it after resuming them.
   */
  POOLERS("poolers"),

  /** A restart or reload: {@code VERB NODE LEASE}, then {@code done NODE TEXT}. */
  REQUEST("request"),
  /**
   * How much longer than usual the short lease of a primary may last: {@code version=1 token=TOKEN
   * ms=MILLISECONDS}. It does not change while {@link #SUSPECT} exists.
   */
  LEASE_EXTENSION("lease-extension"),
  /**
   * The {@link PauseRisks}: {@code version=1 risks=NAME:SECOND,...}. Only the primary writes it.
   */
  PAUSE_RISKS("pause-risks"),
  /** The {@link SharedSettings}. Commands change them, and agents only put back what was lost. */
  AGENT_SETTINGS("agent-settings"),
  /** The {@link IncidentLog}. No decision depends on it. */
  INCIDENTS("incidents"),
  /**
   * How many timelines the databases before this one had. It only numbers each {@link
   * PrimaryChange}.
   */
  FORMER_TIMELINES("former-timelines"),
  /** The latest {@link Cutover}. */
  CUTOVER("cutover"),
  /**
   * While backups are enabled, when the last one ended, in epoch seconds. It is 0 after backups
   * were disabled, and after a following site has recorded a new repository.
   */
  LAST_BACKUP("last-backup"),
  /** When the last backup ended that followed a gap in the archive, in epoch seconds. */
  GAP_BACKUP("gap-backup"),
  /** The {@link BackupWarnings}, while there are any. */
  BACKUP_WARNINGS("backup-warnings"),
  /** The {@link RestoredBackups}. No decision depends on it. */
  RESTORED_BACKUPS("restored-backups"),
  /** The damage that restores have found, for the primary to note; see {@link RestoredBackups}. */
  UNRESTORABLE_BACKUPS("unrestorable-backups"),
  /** The {@link BackupHold}, from a restore of the store until a retention is chosen. */
  BACKUP_HOLD("backup-hold"),

  /** The {@link Site}, once the cluster has been paired with another. */
  SITE("site"),

  /** The {@link SiteUnion}, if the two sites have one configuration. */
  UNITED("united"),

  /**
   * The servers that may be elected without an answer of the other site: {@code version=1
   * servers=NODE/INSTANCE,...}, with at most one entry for each known server.
   */
  SITE_WARM("site-warm"),

  /**
   * The servers that cannot stream from a drill without knowing of it: {@code version=1
   * since=PAIRING/NUMBER servers=NODE,... moving=NODE,...}. The second list has those whose agents
   * can move to a drill's port. It counts only while the site has that number.
   */
  SITE_FOLLOWERS("site-followers"),

  /**
   * While a command tries the ports of a drill, what is added to each server's port: {@code
   * version=1 number=NUMBER drill-shift=N}. It is on that command's lease, and counts only while
   * the site has that number.
   */
  DRILL_TRIAL("drill-trial"),

  /** The {@link SiteSplit}, from a forced promotion until one site follows the other again. */
  SITE_SPLIT("site-split"),

  /** The {@link OtherSite}. */
  OTHER_SITE("other-site");

  private final String path;

  Key(String path) {
    this.path = path;
  }

  /** Returns the name below {@code pg/CLUSTER/}. */
  public String path() {
    return path;
  }
}
