package org.rale.replica.membership;

import org.rale.raft.Refusal;
import org.rale.replica.requests.Operation;

/**
 * A change of the membership or of the leader that takes several steps. It is for a client's
 * request, or begun by the leader itself.
 */
interface MembershipTask {
  /** The request that the task works on. */
  Operation operation();

  /** Whether the task has ended. */
  boolean isOver();

  /** Goes on as far as possible now. Called often. */
  void advance();

  /** The membership change that the task asked for is in the log at this index. */
  void accepted(long index);

  /** The membership change or hand-over that the task asked for was refused. */
  void refused(Refusal refusal);

  /** The request has timed out, so the task must clean up and finish. */
  void expire();

  /**
   * A REMOVE of this node has come, so a task that adds the node ends. Otherwise a node that loses
   * its disk while it is added would keep all other requests waiting for as long as its ADD may
   * take.
   */
  default void removalAsked(int id) {}

  /** This node does not lead any more. */
  void leadershipLost();
}
