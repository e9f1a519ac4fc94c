package org.rale.pg.rules.model;

/**
 * What clients experience on a server that answers its agent.
 *
 * @param commitWaitMs the longest time for which one commit has been seen waiting in SyncRep
 * @param loginError why logins fail; empty if they don't
 */
public record SessionState(
    long commitWaitMs, Logins logins, String loginError, Listening listening) {
  public static final SessionState UNTROUBLED = new SessionState(0, Logins.WORK, "");

  public SessionState(long commitWaitMs, Logins logins, String loginError) {
    this(commitWaitMs, logins, loginError, Listening.COMPLETE);
  }

  public SessionState with(Listening other) {
    return new SessionState(commitWaitMs, logins, loginError, other);
  }

  /** Whether new sessions can begin. */
  public enum Logins {
    /** Nothing suggests otherwise. A rule or a password may still keep the agent out. */
    WORK,
    /** All connection slots of ordinary users have been taken for some seconds. */
    AT_LIMIT,
    /** Several sessions in a row have failed, in more than one database. */
    FAIL,
    /** Sessions fail, and the files of the server's shared memory have been deleted. */
    LACK_SHARED_MEMORY
  }
}
