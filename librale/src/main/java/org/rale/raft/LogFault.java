package org.rale.raft;

/** Evidence from a leader that this node's log is not the one that its cluster relies on (S-25). */
public enum LogFault {
  /** The log lacks committed entries that this node had acknowledged. */
  REVERTED,
  /** The log has committed entries that the leader lacks. */
  FORKED
}
