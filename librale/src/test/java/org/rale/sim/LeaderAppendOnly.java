package org.rale.sim;

import java.util.Map;
import java.util.WeakHashMap;
import org.rale.raft.Entry;
import org.rale.raft.RaftStatus;
import org.rale.raft.Role;

/**
 * Checks that a leader never truncates its own log (Raft figure 3), and that no node truncates
 * entries without a conflict (S-07).
 */
final class LeaderAppendOnly {
  private final Map<NodeProcess, Long> cuts = new WeakHashMap<>();

  void look(NodeProcess process, RaftStatus before, RaftStatus status) {
    Entry inVain = process.expectedLog().truncatedWithoutConflict();
    if (inVain != null) {
      throw new SimFailure(
          "node " + process.id() + " cuts its log at " + inVain + ", with which nothing conflicts");
    }
    long now = process.expectedLog().cuts();
    if (now == 0) {
      return;
    }
    Long last = cuts.put(process, now);
    boolean led =
        before.role() == Role.LEADER
            && status.role() == Role.LEADER
            && before.term() == status.term();
    if (led && now > (last == null ? 0 : last)) {
      throw new SimFailure(
          "node " + process.id() + " leads term " + status.term() + " and cuts its own log");
    }
  }
}
