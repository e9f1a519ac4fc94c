package org.rale.sim;

import java.util.List;
import org.rale.raft.Entry;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Payload;
import org.rale.raft.RaftStatus;
import org.rale.raft.Role;

/**
 * An entry that changes a member's address changes nothing else. It names an address at which the
 * member itself has run (S-23).
 */
final class RecordedAddresses {
  private final World world;

  RecordedAddresses(World world) {
    this.world = world;
  }

  void look(NodeProcess process, RaftStatus status, List<Entry> fresh) {
    for (Entry entry : fresh) {
      if (status.role() == Role.LEADER
          && entry.term() == status.term()
          && entry.payload() instanceof Payload.Members next) {
        Entry before = process.expectedLog().membershipBefore(entry.index());
        if (before != null) {
          look(entry, ((Payload.Members) before.payload()).membership(), next.membership());
        }
      }
    }
  }

  private void look(Entry entry, Membership last, Membership next) {
    for (Member member : next.members()) {
      Member former = last.member(member.id()).orElse(member);
      if (former.sameAddress(member)) {
        continue;
      }
      world.saw(CoveragePoint.ADDRESS_RECORDED);
      if (!next.equals(last.with(former.at(member.location())))) {
        throw new SimFailure(entry + " changes more than an address in " + last);
      }
      if (!world.machine(member.id()).hasBeenAt(member.location())) {
        throw new SimFailure(entry + " has an address that node " + member.id() + " never had");
      }
    }
  }
}
