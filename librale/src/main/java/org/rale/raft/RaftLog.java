package org.rale.raft;

import java.util.ArrayList;
import java.util.List;

/**
 * The part of the log that is in memory: all entries after {@link #baseIndex}. The file may hold
 * older ones, too.
 *
 * <p>Entries up to {@link #submitted} were given to the disk, and those up to {@link #durable} are
 * known to be on it. Cutting the log lowers both.
 */
final class RaftLog {
  static final long UNKNOWN_TERM = -1;

  private final EntryQueue entries = new EntryQueue();

  /** The index of the last entry that is no longer in memory; 0 if all are. */
  private long baseIndex;

  private long baseTerm;

  /** The last index that was given to the disk, durable or not. */
  private long submitted;

  private long durable;
  private long bytes;

  /** How often the log was cut or replaced. See {@link #markDurable}. */
  private long cuts;

  RaftLog(SnapshotMeta snapshot, List<Entry> restored) {
    baseIndex = snapshot.index();
    baseTerm = snapshot.term();
    append(restored);
    submitted = lastIndex();
    durable = lastIndex();
  }

  long baseIndex() {
    return baseIndex;
  }

  long lastIndex() {
    return baseIndex + entries.size();
  }

  long lastTerm() {
    return termAt(lastIndex());
  }

  long durable() {
    return durable;
  }

  /**
   * Returns the term of the entry at the index, or {@link #UNKNOWN_TERM} if it is not in memory.
   */
  long termAt(long index) {
    if (index == baseIndex) {
      return baseTerm;
    }
    return index > baseIndex && index <= lastIndex() ? at(index).term() : UNKNOWN_TERM;
  }

  Entry at(long index) {
    return entries.get((int) (index - baseIndex - 1));
  }

  void append(List<Entry> more) {
    for (Entry entry : more) {
      append(entry);
    }
  }

  void append(Entry entry) {
    if (entry.index() != lastIndex() + 1) {
      throw Invariant.broken("entry %s appended after %s", entry.index(), lastIndex());
    }
    if (entry.term() < lastTerm()) {
      throw Invariant.broken("term %s after term %s", entry.term(), lastTerm());
    }
    entries.add(entry);
    bytes += entry.memoryBytes();
  }

  /**
   * Removes the entry at the index and all after it.
   *
   * @return how many bytes were removed
   */
  long truncateFrom(long index) {
    long before = bytes;
    for (long last = lastIndex(); last >= index; last--) {
      bytes -= entries.removeLast().memoryBytes();
    }
    submitted = Math.min(submitted, index - 1);
    durable = Math.min(durable, index - 1);
    cuts++;
    return before - bytes;
  }

  /**
   * Returns entries from the index on: as many as fit into {@code maxBytes}, but at least one if
   * there is any.
   */
  List<Entry> slice(long from, long maxBytes) {
    return slice(from, lastIndex(), maxBytes);
  }

  /**
   * Returns entries from one index to another, both included: as many as fit into {@code maxBytes},
   * but at least one if there is any.
   */
  List<Entry> slice(long from, long to, long maxBytes) {
    List<Entry> slice = new ArrayList<>();
    long size = 0;
    for (long index = from; index <= to; index++) {
      Entry entry = at(index);
      size += entry.memoryBytes();
      if (size > maxBytes && !slice.isEmpty()) {
        break;
      }
      slice.add(entry);
    }
    return slice;
  }

  /** Returns the entries that were not given to the disk yet, and marks them as given. */
  List<Entry> takeUnwritten() {
    List<Entry> fresh = slice(submitted + 1, Long.MAX_VALUE);
    submitted = lastIndex();
    return fresh;
  }

  boolean hasUnwritten() {
    return submitted < lastIndex();
  }

  /** Returns a number that rises each time that entries are cut or replaced. */
  long cuts() {
    return cuts;
  }

  /**
   * Marks entries as durable up to the index, unless the log was cut since the disk was given them.
   *
   * <p>A report from before a cut must not count (S-07), not even if the same entries were appended
   * again since: the disk has yet to carry out the cut, which removes them once more. The report on
   * a later batch covers them.
   *
   * @param atCuts {@link #cuts} when the disk was given the entry
   */
  void markDurable(long index, long atCuts) {
    if (index > durable && atCuts == cuts) {
      durable = index;
    }
  }

  /**
   * Returns the last index at which another log may agree with this one (section 5.3, the faster
   * back-up): the last one up to {@code index} whose term is at most {@code term}. The result is
   * below {@link #baseIndex} if no index in memory qualifies.
   *
   * @param index of an entry in the other log
   * @param term of that entry
   */
  long lastAgreement(long index, long term) {
    long at = Math.min(index, lastIndex());
    while (at >= baseIndex && termAt(at) > term) {
      at--;
    }
    return at;
  }

  /**
   * Whether a log that ends with this index and term is at least as up to date as this one (section
   * 5.4.1).
   */
  boolean isUpToDate(long otherLastIndex, long otherLastTerm) {
    return otherLastTerm > lastTerm()
        || (otherLastTerm == lastTerm() && otherLastIndex >= lastIndex());
  }

  /**
   * Drops entries up to the index from memory, oldest first, while more than {@code trailing} bytes
   * remain.
   */
  void forget(long index, long trailing) {
    while (baseIndex < index && bytes > trailing) {
      Entry entry = entries.removeFirst();
      baseIndex = entry.index();
      baseTerm = entry.term();
      bytes -= entry.memoryBytes();
    }
  }

  /** Replaces the whole log with a snapshot. */
  void reset(SnapshotMeta meta) {
    entries.clear();
    bytes = 0;
    baseIndex = meta.index();
    baseTerm = meta.term();
    submitted = meta.index();
    durable = meta.index();
    cuts++;
  }
}
