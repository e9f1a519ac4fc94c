package org.rale.sim;

import org.rale.raft.Entry;
import org.rale.raft.Membership;
import org.rale.raft.RaftStatus;
import org.rale.raft.Role;

/**
 * Checks that each entry a leader commits is on the disks of a majority of voters (S-02), and of
 * its own term (S-08). A disk that has since lost data is assumed to have held the entry; other
 * judges check the loss.
 */
final class CommittedByMajority {
  private final World world;

  CommittedByMajority(World world) {
    this.world = world;
  }

  void look(NodeProcess process, RaftStatus before, RaftStatus status) {
    long commit = status.commitIndex();
    if (status.role() != Role.LEADER || commit <= before.commitIndex()) {
      return;
    }
    Entry entry = process.expectedLog().at(commit);
    boolean leads = before.role() == Role.LEADER && before.term() == status.term();
    if (entry == null || !leads) {
      return;
    }
    if (entry.term() != status.term()) {
      throw new SimFailure(
          "node "
              + process.id()
              + " leads term "
              + status.term()
              + " and commits by counting "
              + entry);
    }
    // The membership may have changed in this turn, after the leader counted.
    boolean held = isHeld(before.membership(), entry) || isHeld(status.membership(), entry);
    if (!held) {
      throw new SimFailure(
          "node "
              + process.id()
              + " commits "
              + entry
              + ", which no majority of "
              + status.membership().voters()
              + " has on disk");
    }
  }

  private boolean isHeld(Membership members, Entry entry) {
    int holders = 0;
    for (int voter : members.voters()) {
      if (holds(world.machine(voter), entry)) {
        holders++;
      }
    }
    return holders >= members.quorum();
  }

  private static boolean holds(Machine machine, Entry entry) {
    ExpectedLog expectedLog = machine.expectedLog();
    return machine.hasForgotten() || (expectedLog != null && expectedLog.holds(entry));
  }
}
