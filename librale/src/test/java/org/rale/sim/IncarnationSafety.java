package org.rale.sim;

import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.RaftStatus;
import org.rale.raft.Role;
import org.rale.wire.Identity;

/**
 * Nobody makes a link with another disk under the id of a member, and nobody asks for power whose
 * disk no membership of its log names a voter: on an emptied disk the log begins anew, and tells of
 * the time when the disk before was one (S-06).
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
