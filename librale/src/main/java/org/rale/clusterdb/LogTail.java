package org.rale.clusterdb;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.rale.bytes.MalformedException;
import org.rale.dstore.DStore;
import org.rale.dstore.HeapCost;
import org.rale.raft.Entry;
import org.rale.raft.Membership;
import org.rale.raft.Payload;
import org.rale.raft.SnapshotMeta;

/**
 * The log after the snapshot, while the file is read. Committed entries are applied to the table at
 * once and then dropped from memory, because a log can be longer than its table.
 */
final class LogTail {
  private final SnapshotMeta snapshot;
  private final DStore store;
  private final boolean applies;
  private long committed;

  /** The term of the last applied entry. */
  private long appliedTerm;

  /** The applied memberships, by the index of their entries. */
  private final TreeMap<Long, Membership> memberships = new TreeMap<>();

  private final ArrayDeque<Entry> open = new ArrayDeque<>();
  private long openHeapBytes;

  /**
   * @param store the table of the snapshot
   * @param applies whether committed entries are applied. If false, all entries are kept, and the
   *     table stays as it was in the snapshot
   */
  LogTail(SnapshotMeta snapshot, DStore store, boolean applies) {
    this.snapshot = snapshot;
    this.store = store;
    this.applies = applies;
    this.committed = snapshot.index();
    this.appliedTerm = snapshot.term();
  }

  /** Returns the entries that are not applied to the table. */
  List<Entry> open() {
    return List.copyOf(open);
  }

  /** Returns about how much memory the entries take that are not applied, in bytes. */
  long openHeapBytes() {
    return openHeapBytes;
  }

  long last() {
    return store.appliedIndex() + open.size();
  }

  /** Returns the index up to which the file says that the log is committed. */
  long committed() {
    return committed;
  }

  /**
   * Returns the membership that was in force at an index, which must be an applied one and not
   * before the snapshot.
   */
  Membership membershipAt(long index) {
    Map.Entry<Long, Membership> since = memberships.floorEntry(index);
    return since == null ? snapshot.membership() : since.getValue();
  }

  /** Returns the place in the log that the table has reached. */
  SnapshotMeta applied() {
    return new SnapshotMeta(store.appliedIndex(), appliedTerm, membershipAt(store.appliedIndex()));
  }

  /** Removes the entry at this index and all after it. */
  void cutFrom(long index) throws MalformedException {
    if (index <= committed) {
      throw new MalformedException(
          "entry " + index + " again, though all up to " + committed + " are committed");
    }
    while (last() >= index) {
      openHeapBytes -= HeapCost.ofArray(open.removeLast().memoryBytes());
    }
  }

  void append(Entry entry) throws MalformedException {
    if (entry.index() != last() + 1) {
      throw new MalformedException("entry " + entry.index() + " after entry " + last());
    }
    long lastTerm = open.isEmpty() ? appliedTerm : open.getLast().term();
    if (entry.term() < lastTerm) {
      throw new MalformedException(
          "entry " + entry.index() + " of term " + entry.term() + " after term " + lastTerm);
    }
    open.add(entry);
    openHeapBytes += HeapCost.ofArray(entry.memoryBytes());
  }

  /** Notes that the log is committed up to this index, and applies it that far. */
  void commit(long index) throws MalformedException {
    if (index > last()) {
      throw new MalformedException("a log up to " + last() + " that is committed up to " + index);
    }
    committed = Math.max(committed, index);
    for (int i = 0; applies && store.appliedIndex() < committed; i++) {
      if (i % DStore.PREFETCHED == 0) {
        long left = committed - store.appliedIndex();
        store.prefetch(Payload.Command.of(open, (int) Math.min(left, DStore.PREFETCHED)));
      }
      apply(open.removeFirst());
    }
  }

  /** Applies the first open entry, committed or not, and drops it from memory. */
  void applyNext() throws MalformedException {
    apply(open.getFirst());
    open.removeFirst();
  }

  private void apply(Entry entry) throws MalformedException {
    openHeapBytes -= HeapCost.ofArray(entry.memoryBytes());
    switch (entry.payload()) {
      case Payload.Command command -> store.apply(entry.index(), command.bytes());
      case Payload.Members members -> {
        store.skip(entry.index());
        memberships.put(entry.index(), members.membership());
      }
      case Payload.Empty _ -> store.skip(entry.index());
    }
    appliedTerm = entry.term();
  }
}
