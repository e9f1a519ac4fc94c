package org.rale.sim;

import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.RaftStatus;
import org.rale.raft.Role;
import org.rale.wire.Identity;

/**
 * Checks that no node accepts a link from a different disk under a member's id, and that no node
 * campaigns unless a membership in its log names its disk as a voter. A wiped node replays the log
 * from the start, including memberships in which its former disk was a voter (S-06).
 */
final class IncarnationSafety {
  /** The node has a link with the other one. */
  void linked(NodeProcess process, Identity peer) {
    Membership members = process.clusterView().membership();
    boolean other =
        members
            .member(peer.nodeId())
            .filter(known -> known.incarnation() != peer.incarnation())
            .isPresent();
    if (other) {
      throw new SimFailure(
          "node " + process.id() + " has a link with " + peer + ", and its members are " + members);
    }
  }

  void look(NodeProcess process, RaftStatus status) {
    if (status.role() == Role.FOLLOWER) {
      return;
    }
    long incarnation = process.replica().identity().incarnation();
    boolean named =
        isVoter(status.membership(), process.id(), incarnation)
            || process
                .expectedLog()
                .memberships()
                .anyMatch(members -> isVoter(members, process.id(), incarnation));
    if (!named) {
      throw new SimFailure(
          "node "
              + process.id()
              + " is "
              + status.role()
              + " with disk "
              + incarnation
              + ", which is no voter in "
              + status.membership());
    }
  }

  private static boolean isVoter(Membership members, int id, long incarnation) {
    Member member = members.member(id).orElse(null);
    return member != null && member.voter() && member.incarnation() == incarnation;
  }
}
