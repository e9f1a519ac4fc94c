package org.rale.dstore;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/**
 * Works out what a nested transaction does, without changing the table. So a transaction that fails
 * midway leaves nothing behind, and the answer to one that was applied before can be worked out
 * again from the rows as they were then.
 *
 * <p>All nodes do this in the turn that applies the transaction. So there is a limit for the rows
 * that it looks at in all, and not only for each step (S-16).
 */
final class NestedRun {
  /**
   * What a step changes.
   *
   * @param rows the deleted rows, or the one row that is stored
   */
  record Change(boolean deletes, List<Row> rows) {}

  /** The rows that a step deletes, and its range. */
  private record Deletion(KeyRange range, List<Row> rows) {}

  /** The size of a row in an answer to another node without key and value. */
  private static final int ITEM_BYTES = 2 * 4 + 4 * 8;

  /** How many changes one read may undo in all: somewhat more than the history has. */
  private static final long MAX_UNDONE = 150_000;

  /** Returns rows at older revisions. */
  interface Past {
    Rows at(long revision);

    /** Returns how many changes {@link #at} has to undo. */
    long changesAfter(long revision);
  }

  private final long index;
  private final long oldest;
  private final Rows before;
  private final Past past;
  private final SortedMap<byte[], ChangedRows.Change> changed = ChangedRows.noChanges();

  /** The deletions that are not in {@link #changed}, because no later step has looked there yet. */
  private final List<Deletion> unseen = new ArrayList<>();

  private final Rows now;
  private final List<Change> changes = new ArrayList<>();
  private final Map<Long, List<Bytes>> attached = new TreeMap<>();
  private final boolean mayChange;

  /** Whether deleted rows count against {@link #rowsLeft} only if a later step looks at them. */
  private final boolean deletesFreely;

  private final long wholeBytes;

  /** How many rows the reads of whole ranges may return beyond {@link #rowsLeft}. */
  private int spareRows;

  private long rowsLeft = StoreLimits.MAX_READ_ROWS;
  private long undoneLeft = MAX_UNDONE;
  private int deletesLeft;
  private long resultBytes;
  private @Nullable Outcome refusal;

  /**
   * @param index the revision of everything that the transaction changes
   * @param oldest the lowest revision that can be read
   * @param before the rows before the transaction
   */
  NestedRun(
      long index,
      long oldest,
      Rows before,
      Past past,
      Step.Branch txn,
      FormatLimits limits,
      ReadLimits whole) {
    this.oldest = oldest;
    this.index = index;
    this.before = before;
    this.past = past;
    this.mayChange = txn.mayChange();
    this.deletesLeft = limits.txnDeletes();
    this.deletesFreely = limits.txnDeletes() > StoreLimits.MAX_READ_ROWS;
    this.wholeBytes = whole.bytes();
    this.spareRows = whole.rows() - StoreLimits.MAX_READ_ROWS;
    this.now = new ChangedRows(before, this::changedIn);
  }

  private SortedMap<byte[], ChangedRows.Change> changedIn(KeyRange range) {
    if (!unseen.isEmpty() && !range.isEmpty()) {
      unseen.removeIf(deletion -> deletion.range().overlaps(range) && see(deletion.rows()));
    }
    SortedMap<byte[], ChangedRows.Change> within = ChangedRows.within(range, changed);
    spend(within.size());
    return within;
  }

  /** Enters deleted rows into {@link #changed}. Returns false if they are too many for that. */
  private boolean see(List<Row> deleted) {
    spend(deletesFreely ? deleted.size() : 0);
    if (refusal == null) {
      deleted.forEach(row -> changed.put(row.key(), new ChangedRows.Change(row, null)));
    }
    return refusal == null;
  }

  /** Counts rows that are looked at. */
  private void spend(long rows) {
    rowsLeft -= rows;
    if (rowsLeft < 0) {
      refuse(Outcome.Refused.TOO_LARGE);
    }
  }

  /** Returns why the transaction can't be carried out; null if it can. */
  @Nullable Outcome refusal() {
    return refusal;
  }

  /** Returns the changes in the order of the steps. */
  List<Change> changes() {
    return changes;
  }

  /** Returns the keys that the transaction attaches to each lease. */
  Map<Long, List<Bytes>> attached() {
    return attached;
  }

  /** Carries out the steps. If there is a {@link #refusal} then, the result means nothing. */
  StepResult.Branch run(Step.Branch branch) {
    boolean succeeded = true;
    for (RangeCompare compare : branch.compares()) {
      List<Row> rows = before.list(compare.range(), left() + 1);
      spend(rows.size());
      if (refusal != null) {
        return new StepResult.Branch(false, List.of());
      }
      succeeded &= compare.holds(rows);
    }
    List<StepResult> results = new ArrayList<>();
    for (Step step : branch.steps(succeeded)) {
      if (refusal != null) {
        return new StepResult.Branch(false, List.of());
      }
      results.add(run(step));
    }
    return new StepResult.Branch(succeeded, results);
  }

  private int left() {
    return (int) Math.max(0, rowsLeft);
  }

  private StepResult run(Step step) {
    return switch (step) {
      case Step.Put put -> put(put);
      case Step.Delete delete -> delete(delete);
      case Step.Read read -> read(read);
      case Step.Branch branch -> run(branch);
    };
  }

  private StepResult put(Step.Put put) {
    byte[] key = put.key().shared();
    // No other step changes this key.
    Row old = before.get(key);
    StepResult.Stored result =
        new StepResult.Stored(put.previous() && old != null ? item(old) : null);
    Bytes value = put.value();
    if (old == null && (value == null || put.lease() == Step.KEEP_LEASE)) {
      refuse(Outcome.Refused.KEY_NOT_FOUND);
      return result;
    }
    long lease = put.lease() == Step.KEEP_LEASE ? present(old).lease() : put.lease();
    if (lease != 0) {
      attached.computeIfAbsent(lease, _ -> new ArrayList<>()).add(put.key());
    }
    byte[] stored = value == null ? present(old).value() : value.shared();
    Row row = Row.after(old, key, SipHash.of(key), stored, index, lease);
    changed.put(key, new ChangedRows.Change(old, row));
    changes.add(new Change(/* deletes= */ false, List.of(row)));
    return result;
  }

  private StepResult delete(Step.Delete delete) {
    int count = now.count(delete.range());
    deletesLeft -= count;
    spend(deletesFreely ? 0 : count);
    if (deletesLeft < 0) {
      refuse(Outcome.Refused.TOO_LARGE);
    }
    if (refusal != null) {
      return new StepResult.Deleted(0, List.of());
    }
    List<StepResult.KeyItem> previous = new ArrayList<>();
    List<Row> rows = now.list(delete.range(), count);
    for (int i = 0; delete.previous() && refusal == null && i < rows.size(); i++) {
      previous.add(item(rows.get(i)));
    }
    if (!rows.isEmpty()) {
      unseen.add(new Deletion(delete.range(), rows));
      changes.add(new Change(/* deletes= */ true, rows));
    }
    return new StepResult.Deleted(count, previous);
  }

  private StepResult read(Step.Read read) {
    Rows rows = now;
    if (read.at() != 0) {
      if (read.at() > index || read.at() < oldest) {
        refuse(new Outcome.UnknownRevision(read.at(), read.at() > index ? index : oldest));
        return new StepResult.Found(List.of(), 0);
      }
      undoneLeft -= past.changesAfter(read.at());
      if (undoneLeft < 0) {
        refuse(Outcome.Refused.TOO_LARGE);
        return new StepResult.Found(List.of(), 0);
      }
      rows = past.at(read.at());
    }
    int count = rows.count(read.range());
    Step.Extent extent = mayChange ? Step.Extent.PAGE : read.extent();
    boolean whole = extent != Step.Extent.PAGE;
    int wanted = whole && isCut(read, count) ? count : Math.min(read.limit(), count);
    int spare = whole ? spareRows : 0;
    List<Row> listed = rows.list(read.range(), Math.min(wanted, left() + spare));
    // Rows omitted from the result still count as work.
    spareRows -= Math.min(spare, listed.size());
    rowsLeft -= Math.max(0, listed.size() - spare);
    List<StepResult.KeyItem> items = items(listed, extent);
    // A transaction that writes must fail, rather than commit with a truncated result.
    if (mayChange && (items.size() < wanted || isCut(read, count))) {
      refuse(Outcome.Refused.TOO_LARGE);
    }
    return new StepResult.Found(items, count);
  }

  /** Whether a read of all rows was truncated by the row limit. */
  private static boolean isCut(Step.Read read, int count) {
    return read.limit() == StoreLimits.MAX_READ_ROWS && count > read.limit();
  }

  /** Returns as many of the rows as fit into the result. */
  private List<StepResult.KeyItem> items(List<Row> rows, Step.Extent extent) {
    long maxBytes = extent == Step.Extent.PAGE ? StoreLimits.MAX_READ_BYTES : wholeBytes;
    boolean withValues = extent != Step.Extent.KEYS;
    long bytes = 0;
    int count = 0;
    for (Row row : rows) {
      int more = row.key().length + (withValues ? row.value().length : 0);
      if (!mayChange && resultBytes + ITEM_BYTES + Row.HEADER_BYTES + more > maxBytes) {
        break;
      }
      addToResult(more);
      bytes += more;
      count++;
    }
    // A part of the list would keep the other rows in memory.
    List<Row> fitting = count == rows.size() ? rows : List.copyOf(rows.subList(0, count));
    return new RowItems(fitting, withValues, bytes);
  }

  private StepResult.KeyItem item(Row row) {
    addToResult(row.key().length + row.value().length);
    return StepResult.KeyItem.of(row);
  }

  /** Counts a row against the result's size, which is limited if it may be sent to another node. */
  private void addToResult(int bytes) {
    resultBytes += ITEM_BYTES + bytes;
    if (mayChange && resultBytes > StoreLimits.MAX_TXN_RESULT_BYTES) {
      refuse(Outcome.Refused.TOO_LARGE);
    }
  }

  private void refuse(Outcome reason) {
    refusal = refusal == null ? reason : refusal;
  }

  private static Row present(@Nullable Row row) {
    if (row == null) {
      throw new IllegalStateException("a row that was found is missing");
    }
    return row;
  }
}
