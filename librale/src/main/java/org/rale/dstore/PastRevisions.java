package org.rale.dstore;

import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Which earlier revisions a {@link DStore} can still read or watch, and the changes since then.
 * Only the compacted revision is replicated; how much else is remembered differs between nodes.
 */
public final class PastRevisions {
  private final Table table;
  private final LongSupplier appliedIndex;
  private long compactedRevision;

  PastRevisions(Table table, LongSupplier appliedIndex) {
    this.table = table;
    this.appliedIndex = appliedIndex;
  }

  /** Sets how much is remembered of past changes, from the next change on. */
  public void limitHistory(HistoryLimits limits) {
    table.limitHistory(limits);
  }

  /** Returns how many changes a read at this revision has to undo. */
  public long changesAfter(long revision) {
    table.pending.makeAll();
    return table.changesAfter(revision);
  }

  /**
   * Returns the lowest revision whose state this node can still read. It rises as old changes are
   * dropped, and with {@link StoreCommand.Compact}.
   */
  public long oldestRevision() {
    table.pending.makeAll();
    return Math.max(table.history.floor(), compactedRevision);
  }

  /**
   * Returns the revision after which this node still has all changes in its history; 0 if it has
   * all that ever were. It rises as old changes are dropped, which happens at other times on each
   * node, and with {@link StoreCommand.Compact}.
   */
  public long historyFloor() {
    table.pending.makeAll();
    return Math.max(table.history.floor(), compactedRevision - 1);
  }

  /**
   * Returns the keys that changed after the revision.
   *
   * @param revision not below {@link #historyFloor}
   * @param lookups about how many prefixes will be looked up in the result
   */
  public ChangedKeys changedKeys(long revision, int lookups) {
    if (revision < historyFloor()) {
      throw new IllegalArgumentException(
          "changes after " + revision + ", where those after " + historyFloor() + " are known");
    }
    return new ChangedKeys(table.history.keysAfter(revision), lookups);
  }

  /**
   * Returns changes of the keys in the range, in the order in which they were applied.
   *
   * <p>From {@link #historyFloor} on, all changes are known. Before it, those of quiet keys are. To
   * look these up takes about as long as a read of the whole range at an old revision.
   *
   * @param revision only later changes are returned
   * @param mostBytes a limit for the size of the result: keys, values and {@value
   *     History#CHANGE_BYTES} bytes for each change. Changes of one revision are never split, and
   *     the first matching revision is returned even if it exceeds the limit
   * @param maxScanned about how many changes of any keys are searched
   * @param previous whether the changes come with what the keys had before
   * @return null if the revision was compacted, or if some of the changes may be forgotten
   */
  public @Nullable Changes changes(
      KeyRange range, long revision, long mostBytes, int maxScanned, boolean previous) {
    table.pending.makeAll();
    if (revision < compactedRevision - 1) {
      return null;
    }
    long applied = appliedIndex.getAsLong();
    return revision < table.history.floor()
        ? new OldChanges(table, range, revision, previous).find(applied, mostBytes, maxScanned)
        : table.history.after(revision, range, applied, mostBytes, maxScanned, previous);
  }

  Outcome compact(long index, long revision) {
    if (revision <= compactedRevision || revision >= index) {
      return new Outcome.UnknownRevision(
          revision, revision >= index ? index - 1 : compactedRevision);
    }
    compactedRevision = revision;
    // The present revision must stay readable.
    table.raiseRevision(revision);
    table.sparseHistory.compact(revision);
    return new Outcome.Compacted(index);
  }

  /** Returns the revision of the last {@link StoreCommand.Compact} or restore; 0 if none. */
  public long compactedRevision() {
    return compactedRevision;
  }

  void restoreCompacted(long revision) {
    compactedRevision = revision;
  }
}
