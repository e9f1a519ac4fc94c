package org.rale.sim;

import org.rale.raft.Entry;
import org.rale.raft.PeerStatus;
import org.rale.raft.RaftStatus;
import org.rale.raft.Role;

/** Checks that a leader's match index never exceeds what is on the follower's disk (S-02, S-07). */
final class MatchIndexSafety {
  private final World world;

  MatchIndexSafety(World world) {
    this.world = world;
  }

  void look(NodeProcess process, RaftStatus status) {
    if (status.role() != Role.LEADER) {
      return;
    }
    for (PeerStatus peer : status.peers()) {
      Machine machine = world.machine(peer.id());
      NodeProcess other = machine.process();
      // In another term, the follower may have truncated these entries.
      if (other == null || machine.hasForgotten() || other.status().term() != status.term()) {
        continue;
      }
      requireEqual(process, other, peer);
      long held = Math.max(other.expectedLog().durable(), other.expectedLog().snapshotIndex());
      if (peer.match() > held) {
        throw new SimFailure(
            "node "
                + process.id()
                + " leads term "
                + status.term()
                + " and believes that node "
                + peer.id()
                + " holds entries up to "
                + peer.match()
                + ", it holds them up to "
                + held);
      }
    }
  }

  private static void requireEqual(NodeProcess process, NodeProcess other, PeerStatus peer) {
    Entry mine = process.expectedLog().at(peer.match());
    Entry theirs = other.expectedLog().at(peer.match());
    if (mine != null && theirs != null && mine.term() != theirs.term()) {
      throw new SimFailure(
          "node "
              + process.id()
              + " believes that node "
              + peer.id()
              + " holds its "
              + mine
              + ", which has "
              + theirs);
    }
  }
}
