package org.rale.sim;

import java.util.List;
import org.rale.raft.Entry;
import org.rale.raft.Membership;
import org.rale.raft.Payload;
import org.rale.raft.RaftStatus;
import org.rale.raft.Role;

/**
 * Checks that every log changes one voter at a time (S-09), and that a leader begins a change only
 * after committing both the previous change and an entry of its own term (S-08). The last
 * membership in the log must be the one in force.
 */
final class MembershipSteps {
  void look(NodeProcess process, RaftStatus status, List<Entry> fresh) {
    requireInForce(process, status);
    for (Entry entry : fresh) {
      if (entry.payload() instanceof Payload.Members next && entry.index() > 1) {
        Entry before = process.expectedLog().membershipBefore(entry.index());
        if (before != null) {
          requireOneStep(process, before, entry, next.membership());
          requireOneAtATime(process, status, before, entry);
        }
      }
    }
  }

  private static void requireInForce(NodeProcess process, RaftStatus status) {
    Entry last = process.expectedLog().membershipBefore(Long.MAX_VALUE);
    if (last != null && !new Payload.Members(status.membership()).equals(last.payload())) {
      throw new SimFailure(
          "in force at node "
              + process.id()
              + " is "
              + status.membership()
              + ", and the last one of its log is "
              + last);
    }
  }

  private static void requireOneStep(
      NodeProcess process, Entry before, Entry entry, Membership next) {
    Membership last = ((Payload.Members) before.payload()).membership();
    long gone = last.voters().stream().filter(id -> !next.isVoter(id)).count();
    long come = next.voters().stream().filter(id -> !last.isVoter(id)).count();
    if (gone + come > 1) {
      throw new SimFailure(
          "node " + process.id() + " has " + entry + " behind " + before + ": more than one step");
    }
  }

  private static void requireOneAtATime(
      NodeProcess process, RaftStatus status, Entry before, Entry entry) {
    if (status.role() != Role.LEADER || entry.term() != status.term()) {
      return;
    }
    Entry committed = process.expectedLog().at(status.commitIndex());
    boolean ownTerm = committed == null || committed.term() == status.term();
    if (before.index() > status.commitIndex() || !ownTerm) {
      throw new SimFailure(
          "node "
              + process.id()
              + " leads term "
              + status.term()
              + ", has committed up to "
              + status.commitIndex()
              + ", and begins "
              + entry
              + " while "
              + (ownTerm ? before + " is open" : "nothing of its term is committed"));
    }
  }
}
