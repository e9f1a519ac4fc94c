package org.rale.sim;

import java.util.Map;
import java.util.WeakHashMap;
import org.rale.raft.RaftStatus;
import org.rale.raft.Role;

/**
 * A node whose disk is stuck on an entry starts no term (S-11). It could tell nobody of that term,
 * and would ignore the leader of the previous one until its disk recovers.
 */
final class NoCampaignOnStuckDisk {
  private static final long STUCK_MICROS = 300_000;

  /** For each node with entries that are not durable, when its disk last made progress. */
  private final Map<NodeProcess, Long> waitingSince = new WeakHashMap<>();

  void look(NodeProcess process, RaftStatus before, RaftStatus status, long now) {
    if (status.durableIndex() == status.lastIndex()
        || status.durableIndex() != before.durableIndex()) {
      waitingSince.remove(process);
      return;
    }
    long waited = now - waitingSince.computeIfAbsent(process, first -> now);
    if (waited > STUCK_MICROS && status.role() == Role.CANDIDATE && status.term() > before.term()) {
      throw new SimFailure(
          "node %d starts term %d, although its disk has stored no entry for %d ms"
              .formatted(process.id(), status.term(), waited / 1000));
    }
  }
}
