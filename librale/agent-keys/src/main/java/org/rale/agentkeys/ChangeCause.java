package org.rale.agentkeys;

/** Why the lock was released, a server was promoted, or an {@link Incident} began. */
public record ChangeCause(Code code, String message) {
  /** The names are stored, and appear in the JSON of {@code rale-pg history}. */
  public enum Code {
    FIRST_START,
    SWITCHOVER,
    FORCED_FAILOVER,
    AGENT_STOPPED,
    /** The agent released the lock because PostgreSQL had failed. */
    PRIMARY_FAILED,
    /** The same server was promoted again. */
    PRIMARY_RESTARTED,
    /** A standby took the lock by fast failover. */
    PRIMARY_SILENT,
    LOCK_EXPIRED,
    STORE_RESTORED,
    /** The database was restored from a backup. */
    DATABASE_RESTORED,
    /** The database was upgraded to another major version. */
    DATABASE_UPGRADED,
    /** An administrator made the data of one server the cluster's database. */
    DATABASE_ADOPTED,
    /** The primary was stopped for a restore or an upgrade, which was then canceled. */
    CUTOVER_CANCELED,
    /** The primary had to stop because raled did not answer, or had no majority. */
    STORE_UNREACHABLE,
    /** An administrator had the primary restarted. */
    RESTART,
    /** No standby could confirm commits. */
    STANDBY_UNAVAILABLE,
    /** The primary was stopped, because its site is to follow the other one. */
    SITE_DEMOTED,
    /** The site was promoted with all WAL of the other one. */
    SITE_PROMOTED,
    /** The site was promoted without that proof. */
    SITE_FORCED,
    /** The primary was stopped, because a forced promotion of the other site has replaced it. */
    SITE_REPLACED,
    /** A drill began, or its primary was stopped at its end. */
    SITE_DRILL,
    /** A code of a later release, or a cause of an earlier one that has no code. */
    UNKNOWN;

    /** Returns the name in lower case, as programs see it. */
    public String word() {
      return Text.word(this);
    }
  }

  public static final ChangeCause SWITCHOVER = new ChangeCause(Code.SWITCHOVER, "switchover");

  public static final ChangeCause DATABASE_RESTORED =
      new ChangeCause(Code.DATABASE_RESTORED, "restore of the database from a backup");
  public static final ChangeCause DATABASE_UPGRADED =
      new ChangeCause(Code.DATABASE_UPGRADED, "upgrade to a new major version");
  public static final ChangeCause DATABASE_ADOPTED =
      new ChangeCause(
          Code.DATABASE_ADOPTED, "adoption of this server's data in place of the former database");

  public static final ChangeCause SITE_DEMOTED =
      new ChangeCause(Code.SITE_DEMOTED, "demotion of this site");

  public static final ChangeCause SITE_PROMOTED =
      new ChangeCause(Code.SITE_PROMOTED, "planned switch from the other site");

  public static final ChangeCause SITE_FORCED =
      new ChangeCause(Code.SITE_FORCED, "promotion of this site, forced by an administrator");

  public static final ChangeCause SITE_REPLACED =
      new ChangeCause(Code.SITE_REPLACED, "takeover by the other site");

  public static final ChangeCause SITE_DRILL = new ChangeCause(Code.SITE_DRILL, "start of a drill");

  public static final ChangeCause DRILL_ENDED =
      new ChangeCause(Code.SITE_DRILL, "end of the drill");

  static ChangeCause parse(String code, String message) {
    ChangeCause legacy = LegacyMessages.cause(message);
    return new ChangeCause(Text.constant(code, legacy.code), legacy.message);
  }

  /** Returns whether it is known that no failure was involved. */
  public boolean isPlanned() {
    return code == Code.FIRST_START
        || code == Code.SWITCHOVER
        || code == Code.SITE_DEMOTED
        || code == Code.SITE_PROMOTED
        || code == Code.SITE_DRILL
        || replacesDatabase();
  }

  /** Returns whether an administrator brought it about, as by a switchover or a reboot. */
  public boolean isRoutine() {
    return isPlanned()
        || code == Code.AGENT_STOPPED
        || code == Code.RESTART
        || code == Code.CUTOVER_CANCELED;
  }

  public boolean promotesSite() {
    return code == Code.SITE_PROMOTED || code == Code.SITE_FORCED || code == Code.SITE_DRILL;
  }

  public boolean replacesDatabase() {
    return code == Code.DATABASE_RESTORED
        || code == Code.DATABASE_UPGRADED
        || code == Code.DATABASE_ADOPTED;
  }

  /** Returns a copy whose message goes on with this text. */
  public ChangeCause followedBy(String text) {
    return new ChangeCause(code, message + text);
  }

  /** Returns the value of {@link Key#REASON} for releasing the lock with this token. */
  public String encode(long token) {
    return token + " " + LegacyMessages.encode(this) + " " + code.word();
  }
}
