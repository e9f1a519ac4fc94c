package org.rale.sim;

import org.rale.raft.RaftStatus;

/**
 * Checks that snapshot &lt;= applied &lt;= min(commit, durable) &lt;= last, so that only committed
 * and locally durable entries are applied. No index may decrease while the process runs, except
 * when conflicting entries are truncated.
 */
final class IndexOrder {
  /**
   * A founder's Raft treats this entry as durable from the start. All its disk writes, beginning
   * with its own vote, are queued after the entry.
   */
  private static final long FOUNDING = 1;

  void look(NodeProcess process, RaftStatus before, RaftStatus status) {
    ExpectedLog log = process.expectedLog();
    long snapshot = log.durableSnapshot();
    long applied = status.appliedIndex();
    long durable = Math.max(log.durable(), snapshot);
    long commit = status.commitIndex();
    long last = Math.max(log.last(), log.snapshotIndex());
    if (snapshot > applied
        || applied > Math.min(commit, durable)
        || commit > last
        || (!log.isBeingReplaced() && status.durableIndex() > Math.max(durable, FOUNDING))) {
      throw new SimFailure(
          "node "
              + process.id()
              + " has snapshot "
              + snapshot
              + ", applied "
              + applied
              + ", commit "
              + commit
              + ", durable "
              + durable
              + " (and believes "
              + status.durableIndex()
              + "), last "
              + last);
    }
    boolean entered = before.lastIndex() == 0;
    if (!entered && (applied < before.appliedIndex() || commit < before.commitIndex())) {
      throw new SimFailure(
          "node "
              + process.id()
              + " goes back: applied "
              + before.appliedIndex()
              + " to "
              + applied
              + ", commit "
              + before.commitIndex()
              + " to "
              + commit);
    }
    if (status.term() < before.term()) {
      throw new SimFailure(
          "node "
              + process.id()
              + " goes back from term "
              + before.term()
              + " to "
              + status.term());
    }
  }
}
