package org.rale.sim;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.Batch;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.Recovered;
import org.rale.raft.Entry;
import org.rale.raft.HardState;
import org.rale.raft.Membership;
import org.rale.raft.Payload;
import org.rale.raft.SnapshotMeta;

/**
 * A node's log, reconstructed from its disk tasks alone, so that judges need not trust the state
 * that Raft reports.
 */
final class ExpectedLog {
  /**
   * A pending write.
   *
   * @param lastIndex the index up to which it makes the current log durable
   * @param wrote the last index when it was issued, regardless of later truncation
   */
  private record Mark(long sequence, long lastIndex, long wrote, HardState hardState) {
    Mark endingBefore(long index) {
      return new Mark(sequence, Math.min(lastIndex, index - 1), wrote, hardState);
    }
  }

  /** The highest index that was durable in each term, even if it has been truncated since. */
  private final Map<Long, Long> onceDurable = new HashMap<>();

  /** Snapshots that are being written, by the number of their task. */
  private final Map<Long, Long> snapshotsUnderWay = new HashMap<>();

  /** The index of the newest durable snapshot. */
  private long durableSnapshot;

  /** The entries after {@link #snapshotIndex}. */
  private final List<Entry> entries = new ArrayList<>();

  /** The membership entries, indexed because judges need the last one after each turn. */
  private final TreeMap<Long, Entry> memberships = new TreeMap<>();

  /** The last index at startup. */
  private final long recoveredLast;

  private ArrayDeque<Mark> underWay = new ArrayDeque<>();
  private long snapshotIndex;
  private long last;
  private long durable;
  private HardState hardState;
  private HardState durableHardState;

  /** Describes the last snapshot that was sent to the disk, or found at startup. */
  private SnapshotMeta snapshotMeta;

  /** The first index that has changed since the judges last checked. */
  private long freshFrom = Long.MAX_VALUE;

  private final Coverage coverage;

  /** The number of truncations. */
  private long cuts;

  /** The first entry truncated without a conflict, if any. */
  private @Nullable Entry truncatedWithoutConflict;

  ExpectedLog(Recovered recovered, Coverage coverage) {
    this.coverage = coverage;
    // Committed entries that the node has dropped from memory count as part of the snapshot.
    snapshotIndex = recovered.base().index();
    durableSnapshot = snapshotIndex;
    snapshotMeta = recovered.base();
    hardState = recovered.hardState();
    durableHardState = hardState;
    last = snapshotIndex;
    recovered.entries().forEach(this::put);
    durable = last;
    recoveredLast = last;
  }

  private void put(Entry entry) {
    if (entry.index() != snapshotIndex + entries.size() + 1) {
      throw new SimFailure("a log that ends at " + last + " goes on with " + entry);
    }
    entries.add(entry);
    if (entry.payload() instanceof Payload.Members) {
      memberships.put(entry.index(), entry);
    }
    last = entry.index();
    freshFrom = Math.min(freshFrom, entry.index());
  }

  void ordered(DiskTask task) {
    switch (task) {
      case DiskTask.Write write -> take(write.batch());
      case DiskTask.Join join -> take(join.batch());
      case DiskTask.Install install -> {
        coverage.saw(CoveragePoint.SNAPSHOT_INSTALLED);
        entries.clear();
        memberships.clear();
        hardState = install.hardState();
        snapshotMeta = install.meta();
        snapshotIndex = install.meta().index();
        last = snapshotIndex;
        durable = Math.min(durable, last);
        freshFrom = Long.MAX_VALUE;
        snapshotsUnderWay.put(task.sequence(), snapshotIndex);
      }
      case DiskTask.Compact compact -> {
        coverage.saw(CoveragePoint.COMPACTION);
        snapshotMeta = compact.meta();
        snapshotsUnderWay.put(task.sequence(), compact.meta().index());
      }
      case DiskTask.MarkContested _, DiskTask.StoreMoves _, DiskTask.Dissolve _ -> {}
    }
    if (!(task instanceof DiskTask.Compact)) {
      underWay.add(new Mark(task.sequence(), last, last, hardState));
    }
  }

  private void take(Batch batch) {
    hardState = batch.hardState() == null ? hardState : batch.hardState();
    if (batch.entries().isEmpty()) {
      return;
    }
    long first = batch.entries().get(0).index();
    if (first <= last) {
      cut(batch.entries().get(0));
    }
    durable = Math.min(durable, first - 1);
    batch.entries().forEach(this::put);
    freshFrom = Math.min(freshFrom, first);
  }

  private void cut(Entry next) {
    cuts++;
    Entry before = at(next.index());
    if (before != null && before.term() == next.term()) {
      truncatedWithoutConflict =
          truncatedWithoutConflict == null ? before : truncatedWithoutConflict;
    }
    coverage.saw(CoveragePoint.CONFLICT);
    from(next.index()).clear();
    SortedMap<Long, Entry> gone = memberships.tailMap(next.index(), true);
    gone.values().forEach(entry -> coverage.saw(CoveragePoint.MEMBERSHIP_ROLLBACK));
    gone.clear();
    // Pending writes must not mark the entries that replace the truncated ones as durable.
    underWay =
        underWay.stream()
            .map(mark -> mark.endingBefore(next.index()))
            .collect(Collectors.toCollection(ArrayDeque::new));
  }

  long cuts() {
    return cuts;
  }

  /** The first entry truncated without a conflict; null if there was none. */
  @Nullable Entry truncatedWithoutConflict() {
    return truncatedWithoutConflict;
  }

  /** The disk had no room for the snapshot. */
  void givenUp(long sequence) {
    snapshotsUnderWay.remove(sequence);
  }

  void done(long sequence) {
    Long snapshot = snapshotsUnderWay.remove(sequence);
    if (snapshot != null) {
      durableSnapshot = Math.max(durableSnapshot, snapshot);
    }
    while (!underWay.isEmpty() && underWay.peek().sequence() <= sequence) {
      Mark mark = underWay.remove();
      durable = Math.max(durable, Math.min(last, mark.lastIndex()));
      durableHardState = mark.hardState();
      onceDurable.merge(mark.hardState().term(), mark.wrote(), Math::max);
    }
    if (underWay.isEmpty()) {
      durable = last;
    }
  }

  /** The highest index that was durable in a past term. */
  long onceDurable(long term) {
    return term < hardState.term() ? onceDurable.getOrDefault(term, 0L) : 0;
  }

  /** The entries that came since the last call. */
  List<Entry> fresh() {
    List<Entry> fresh = freshFrom == Long.MAX_VALUE ? List.of() : List.copyOf(from(freshFrom));
    freshFrom = Long.MAX_VALUE;
    return fresh;
  }

  private List<Entry> from(long index) {
    return entries.subList((int) (index - snapshotIndex - 1), entries.size());
  }

  @Nullable Entry at(long index) {
    long place = index - snapshotIndex - 1;
    return place < 0 || place >= entries.size() ? null : entries.get((int) place);
  }

  long snapshotIndex() {
    return snapshotIndex;
  }

  /** Whether a leader's snapshot is being written. The old log applies until it is durable. */
  boolean isBeingReplaced() {
    return snapshotIndex > durableSnapshot;
  }

  SnapshotMeta snapshotMeta() {
    return snapshotMeta;
  }

  /** The term and vote that the disk has reported durable. */
  HardState durableHardState() {
    return durableHardState;
  }

  long durableSnapshot() {
    return durableSnapshot;
  }

  /** Whether the entry, or a snapshot that covers it, is durable. */
  boolean holds(Entry entry) {
    return entry.index() <= durableSnapshot
        || (entry.index() <= durable && entry.equals(at(entry.index())));
  }

  /** The membership entry before the index, as far as the log goes back. */
  @Nullable Entry membershipBefore(long index) {
    Map.Entry<Long, Entry> before = memberships.lowerEntry(index);
    return before == null ? null : before.getValue();
  }

  /** All memberships in the log and its snapshot. */
  Stream<Membership> memberships() {
    return Stream.concat(
        Stream.of(snapshotMeta.membership()),
        memberships.values().stream()
            .map(entry -> ((Payload.Members) entry.payload()).membership()));
  }

  long last() {
    return last;
  }

  long recoveredLast() {
    return recoveredLast;
  }

  /** The last index that the disk has reported durable. */
  long durable() {
    return durable;
  }
}
