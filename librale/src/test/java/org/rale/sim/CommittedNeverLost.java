package org.rale.sim;

import java.util.Map;
import java.util.WeakHashMap;
import org.rale.raft.Entry;
import org.rale.raft.RaftStatus;

/**
 * Checks that an entry that a node knew to be committed and durable stays in its log or snapshot,
 * even across restarts (S-02, S-04). {@link LeaderCompleteness} sees a loss only if that node
 * becomes leader. Disks that were wiped, replaced or corrupted are exempt.
 */
final class CommittedNeverLost {
  /** Each node's last committed and durable entry. */
  private final Map<Machine, Entry> kept = new WeakHashMap<>();

  void look(NodeProcess process, RaftStatus status) {
    if (process.machine.hasForgotten()) {
      return;
    }
    ExpectedLog log = process.expectedLog();
    Entry before = kept.get(process.machine);
    if (before != null
        && before.index() > log.snapshotIndex()
        && !before.equals(log.at(before.index()))) {
      throw new SimFailure(
          "node "
              + process.id()
              + " has lost "
              + before
              + ", which was committed and on its disk; it has "
              + log.at(before.index()));
    }
    Entry now = log.at(Math.min(status.commitIndex(), log.durable()));
    if (now != null && (before == null || now.index() > before.index())) {
      kept.put(process.machine, now);
    }
  }
}
