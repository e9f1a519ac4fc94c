package org.rale.sim;

import java.util.HashMap;
import java.util.Map;
import org.rale.raft.RaftStatus;

/** Checks that nodes at the same applied index have the same table and client sessions (S-20). */
final class EqualState {
  private record First(long hash, int node) {}

  private final Map<Long, First> byIndex = new HashMap<>();

  void look(NodeProcess process, RaftStatus status, long hash, long revision) {
    if (process.replica().revision() != revision) {
      throw new SimFailure(
          "node %d has revision %d at index %d, not %d"
              .formatted(
                  process.id(), process.replica().revision(), status.appliedIndex(), revision));
    }
    First first = byIndex.putIfAbsent(status.appliedIndex(), new First(hash, process.id()));
    if (first != null && first.hash() != hash) {
      throw new SimFailure(
          "nodes "
              + first.node()
              + " and "
              + process.id()
              + " have different tables at index "
              + status.appliedIndex());
    }
  }
}
