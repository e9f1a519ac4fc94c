package org.rale.dstore;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/**
 * The latest changes of keys, in the order in which they were applied, for clients that watch keys.
 *
 * <p>It is not part of the replicated state: nodes may remember more or less, and neither the state
 * hash nor an image contains it.
 *
 * <p>It shares the rows of the table. So a change costs one reference and two numbers here, and the
 * memory that counts is that of values that were overwritten since. Each change also has the row
 * that it replaced, so the table of any revision from {@link #floor} on can be read. Sizes and
 * revisions are kept in arrays of their own, because the oldest row, which each new one displaces,
 * is no longer in the processor's caches.
 */
final class History {
  /**
   * About how many bytes a change takes in addition to its key and value: the row, its arrays and
   * its elements here.
   */
  static final int CHANGE_BYTES = 128;

  /**
   * A revision with more changes is forgotten at once, with all before it. A watcher would have to
   * be told of them in one reply (S-16).
   */
  private static final int MAX_CHANGES_OF_REVISION = 100_000;

  /**
   * The maximum size of the history: for each change, its key, the value that it replaced, and
   * {@link #CHANGE_BYTES}. The table has the others.
   */
  private long maxBytes;

  private Row[] rows = new Row[64];

  /** What each change replaced; null if the key did not exist. */
  private @Nullable Row[] former = new Row[64];

  private long[] revisions = new long[64];
  private int[] costs = new int[64];

  /**
   * The number of the oldest change. Changes are numbered without end; the lower bits are the
   * position in the arrays.
   */
  private long first;

  private long end;
  private long bytes;
  private long floor;

  /** The number of the first change of the latest revision. */
  private long firstOfLatest;

  History(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Sets the maximum size, which takes effect with the next change. */
  void limitTo(long newMaxBytes) {
    maxBytes = newMaxBytes;
  }

  /** Whether the latest revision alone exceeds the maximum size. */
  boolean isOversized() {
    return bytes > maxBytes;
  }

  /** Returns the revision after which all changes are here; 0 if none were ever dropped. */
  long floor() {
    return floor;
  }

  /** Drops everything, because changes up to this revision are unknown. */
  void beginAt(long revision) {
    while (first < end) {
      forgetOldest();
    }
    floor = revision;
  }

  /**
   * @param old the row that this one replaced; null if the key did not exist
   */
  void put(Row row, @Nullable Row old) {
    add(row, old, row.revision());
  }

  void deleted(long revision, Row old) {
    add(Row.gone(old.key(), revision), old, revision);
  }

  private void add(Row row, @Nullable Row old, long revision) {
    if (first == end || revisions[position(end - 1)] != revision) {
      firstOfLatest = end;
    } else if (end - firstOfLatest == MAX_CHANGES_OF_REVISION) {
      beginAt(revision);
    }
    if (revision <= floor) {
      return;
    }
    if (end - first == rows.length) {
      grow();
    }
    int replaced = old == null ? 0 : (int) HeapCost.ofArray(old.value().length);
    int cost = CHANGE_BYTES + row.key().length + replaced;
    int at = position(end);
    rows[at] = row;
    former[at] = old;
    revisions[at] = revision;
    costs[at] = cost;
    end++;
    bytes += cost;
    // The changes of one command are kept or dropped together, and those of the latest are kept
    // whatever their size.
    while (bytes > maxBytes && revisions[position(first)] != revision) {
      floor = revisions[position(first)];
      while (revisions[position(first)] == floor) {
        forgetOldest();
      }
    }
  }

  @SuppressWarnings("NullAway") // elements outside first and end are never read
  private void forgetOldest() {
    int at = position(first);
    bytes -= costs[at];
    rows[at] = null;
    former[at] = null;
    first++;
  }

  private void grow() {
    int size = rows.length;
    Row[] moreRows = new Row[2 * size];
    @Nullable Row[] moreFormer = new Row[2 * size];
    long[] moreRevisions = new long[2 * size];
    int[] moreCosts = new int[2 * size];
    for (long i = first; i < end; i++) {
      int to = (int) (i & (2L * size - 1));
      moreRows[to] = rows[position(i)];
      moreFormer[to] = former[position(i)];
      moreRevisions[to] = revisions[position(i)];
      moreCosts[to] = costs[position(i)];
    }
    rows = moreRows;
    former = moreFormer;
    revisions = moreRevisions;
    costs = moreCosts;
  }

  private int position(long i) {
    return (int) (i & (rows.length - 1));
  }

  /** Returns the key of each change after the revision. */
  byte[][] keysAfter(long revision) {
    long from = firstAfter(revision);
    byte[][] keys = new byte[(int) (end - from)][];
    for (int i = 0; i < keys.length; i++) {
      keys[i] = rows[position(from + i)].key();
    }
    return keys;
  }

  /**
   * Returns changes of the keys in the range.
   *
   * @param revision only later changes are returned; not below {@link #floor}
   * @param applied the table's applied index
   * @param mostBytes a limit for the size of the result: keys, values and {@link #CHANGE_BYTES} for
   *     each change. Changes of one revision are never split, and the first matching revision is
   *     returned even if it exceeds the limit
   * @param maxScanned about how many changes of any keys are searched
   * @param previous whether the changes come with what the keys had before, as far as that is not
   *     larger than {@link StoreLimits#MAX_READ_BYTES}
   */
  Changes after(
      long revision,
      KeyRange range,
      long applied,
      long mostBytes,
      int maxScanned,
      boolean previous) {
    List<KeyChange> found = new ArrayList<>();
    long taken = 0;
    long from = firstAfter(revision);
    for (long i = from; i < end; i++) {
      int at = position(i);
      boolean begins = i == from || revisions[at] != revisions[position(i - 1)];
      if (begins && (taken >= mostBytes || i - from >= maxScanned)) {
        return new Changes(found, revisions[position(i - 1)], false);
      }
      Row row = rows[at];
      if (range.contains(row.key())) {
        // The changes of one revision can't be split, so their former values are bounded apart.
        Row old = previous && taken < StoreLimits.MAX_READ_BYTES ? former[at] : null;
        found.add(change(row, old));
        taken += CHANGE_BYTES + row.key().length + row.value().length;
        taken += old == null ? 0 : old.value().length;
      }
    }
    return new Changes(found, Math.max(revision, applied), true);
  }

  private static KeyChange change(Row row, @Nullable Row old) {
    return new KeyChange(
        Bytes.wrap(row.key()),
        row.revision(),
        row.isGone() ? null : row.item(),
        old == null ? null : old.item());
  }

  /**
   * Returns the keys of the range that changed after the revision, with the rows that they have now
   * and had then.
   *
   * @param revision not below {@link #floor}
   */
  SortedMap<byte[], ChangedRows.Change> undone(long revision, KeyRange range) {
    SortedMap<byte[], ChangedRows.Change> undone = ChangedRows.noChanges();
    long from = firstAfter(revision);
    for (long i = end - 1; i >= from; i--) {
      Row row = rows[position(i)];
      if (range.contains(row.key())) {
        ChangedRows.Change later = undone.get(row.key());
        Row present = later == null ? (row.isGone() ? null : row) : later.under();
        undone.put(row.key(), new ChangedRows.Change(present, former[position(i)]));
      }
    }
    return undone;
  }

  /** Returns the rows that the range had at the {@link #floor} and that were replaced since. */
  List<Row> replacedSinceFloor(KeyRange range) {
    List<Row> replaced = new ArrayList<>();
    for (long i = first; i < end; i++) {
      Row old = former[position(i)];
      if (old != null && old.revision() <= floor && range.contains(old.key())) {
        replaced.add(old);
      }
    }
    return replaced;
  }

  /** Returns the number of changes after the revision. */
  long changesAfter(long revision) {
    return end - firstAfter(revision);
  }

  static boolean startsWith(byte[] key, byte[] start) {
    return key.length >= start.length
        && Arrays.equals(key, 0, start.length, start, 0, start.length);
  }

  /** Returns the number of the oldest change with a higher revision. */
  private long firstAfter(long revision) {
    long low = first;
    long high = end;
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (revisions[position(middle)] <= revision) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
