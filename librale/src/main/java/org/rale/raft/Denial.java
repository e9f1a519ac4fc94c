package org.rale.raft;

/** Why a vote or pre-vote was refused. */
public enum Denial {
  /** The vote was granted. */
  NONE,
  /** The candidate's term is over. */
  OLD_TERM,
  /**
   * The voter gave this term's vote to another node or, in a pre-vote, stands for election itself
   * and goes first.
   */
  VOTED_OTHER,
  /** The candidate's log is less up to date than the voter's (section 5.4.1). */
  LOG_BEHIND,
  /** The voter hears a leader (dissertation 4.2.3, S-10). */
  LEADER_HEARD,
  /** The candidate is in neither the committed nor the latest membership of the voter. */
  NOT_MEMBER
}
