package org.rale.sim;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Entry;
import org.rale.raft.Membership;
import org.rale.raft.Payload;
import org.rale.raft.RaftStatus;

/** State machine safety: all nodes apply the same entry at each index (Raft figure 3). */
final class AppliedLog {
  /**
   * @param term the highest term that any node was in when it was first applied
   */
  record Applied(Entry entry, long term) {}

  private final Coverage coverage;
  private final ReferenceModel reference;

  /** Entry {@code i} is at position {@code i - 1}. */
  private final List<Applied> log = new ArrayList<>();

  private final Map<NodeProcess, Long> lookedAt = new WeakHashMap<>();

  /**
   * Committed entries that nobody has applied yet, by index. A node that crashes may be the first
   * to apply them, while it reads its file, and does not keep them in its log.
   */
  private final Map<Long, Entry> unapplied = new HashMap<>();

  /** Keyed by the index at which each takes effect. */
  private final TreeMap<Long, Membership> memberships = new TreeMap<>(Map.of(0L, Membership.NONE));

  private long highestTerm;

  AppliedLog(Coverage coverage, ReferenceModel reference) {
    this.coverage = coverage;
    this.reference = reference;
  }

  void look(NodeProcess process, RaftStatus status) {
    highestTerm = Math.max(highestTerm, status.term());
    for (long index = last() + 1; index <= status.commitIndex(); index++) {
      unapplied.computeIfAbsent(index, process.expectedLog()::at);
    }
    long from = lookedAt.getOrDefault(process, 0L);
    if (from == status.appliedIndex()) {
      return;
    }
    for (long index = from + 1; index <= status.appliedIndex(); index++) {
      Entry entry = process.expectedLog().at(index);
      if (entry != null) {
        compare(process, entry);
      } else if (unapplied.containsKey(index)) {
        take(process, unapplied.get(index));
      }
    }
    lookedAt.put(process, status.appliedIndex());
  }

  private void compare(NodeProcess process, Entry entry) {
    Applied first = at(entry.index());
    if (first == null) {
      take(process, entry);
    } else if (!first.entry().equals(entry)) {
      throw new SimFailure(
          "node " + process.id() + " applies " + entry + ", others had " + first.entry());
    }
  }

  private void take(NodeProcess process, Entry entry) {
    if (entry.index() != log.size() + 1) {
      throw new SimFailure(
          "node "
              + process.id()
              + " applies "
              + entry
              + ", and nobody has applied "
              + (log.size() + 1));
    }
    log.add(new Applied(entry, highestTerm));
    unapplied.remove(entry.index());
    reference.apply(entry);
    if (entry.payload() instanceof Payload.Members members) {
      coverage.saw(CoveragePoint.MEMBERSHIP);
      memberships.put(entry.index(), members.membership());
    }
  }

  /** The latest membership that any node has applied. */
  Membership membership() {
    return memberships.lastEntry().getValue();
  }

  /** The membership in force at an index that some node has applied. */
  Membership membershipAt(long index) {
    return memberships.floorEntry(index).getValue();
  }

  /** The highest term that any node was ever in. */
  long highestTerm() {
    return highestTerm;
  }

  long last() {
    return log.size();
  }

  @Nullable Applied at(long index) {
    return index >= 1 && index <= log.size() ? log.get((int) index - 1) : null;
  }
}
