package org.rale.sim;

import java.util.HashMap;
import java.util.Map;
import org.rale.raft.RaftStatus;
import org.rale.raft.Role;

/** Checks that each term has at most one leader (Raft figure 3). */
final class ElectionSafety {
  private final Coverage coverage;
  private final Map<Long, Integer> leaders = new HashMap<>();

  ElectionSafety(Coverage coverage) {
    this.coverage = coverage;
  }

  void look(NodeProcess process, RaftStatus before, RaftStatus status) {
    if (status.role() == Role.LEADER) {
      Integer first = leaders.putIfAbsent(status.term(), process.id());
      if (first == null) {
        coverage.saw(CoveragePoint.ELECTION);
      } else if (first != process.id()) {
        throw new SimFailure(
            "nodes " + first + " and " + process.id() + " both lead term " + status.term());
      }
    } else if (before.role() == Role.LEADER && before.term() == status.term()) {
      coverage.saw(CoveragePoint.STEPPED_DOWN);
    }
  }
}
