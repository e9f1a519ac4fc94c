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
   * A change of a key.
   *
   * @param row null deletes the key
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared, and nobody writes to the array
  record Change(byte[] key, @Nullable Row row) {}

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
  private final Rows now;
  private final List<Change> changes = new ArrayList<>();
  private final Map<Long, List<Bytes>> attached = new TreeMap<>();
  private final boolean mayChange;
  private long rowsLeft = StoreLimits.MAX_READ_ROWS;
  private long undoneLeft = MAX_UNDONE;
  private int deletesLeft = StoreLimits.MAX_TXN_DELETES;
  private long resultBytes;
  private @Nullable Outcome refusal;

  /**
   * @param index the revision of everything that the transaction changes
   * @param oldest the lowest revision that can be read
   * @param before the rows before the transaction
   */
  NestedRun(long index, long oldest, Rows before, Past past, Step.Branch txn) {
    this.oldest = oldest;
    this.index = index;
    this.before = before;
    this.past = past;
    this.mayChange = txn.mayChange();
    this.now = new ChangedRows(before, this::changedIn);
  }

  private SortedMap<byte[], ChangedRows.Change> changedIn(KeyRange range) {
    SortedMap<byte[], ChangedRows.Change> within = ChangedRows.within(range, changed);
    spend(within.size());
    return within;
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
    if (step instanceof Step.Put put) {
      return put(put);
    }
    if (step instanceof Step.Delete delete) {
      return delete(delete);
    }
    return step instanceof Step.Branch branch ? run(branch) : read((Step.Read) step);
  }

  private StepResult put(Step.Put put) {
    byte[] key = put.key().shared();
    Row old = now.get(key);
    StepResult.Stored result =
        new StepResult.Stored(put.previous() && old != null ? item(old) : null);
    Bytes value = put.value();
    if (old == null && (value == null || put.lease() == Step.KEEP_LEASE)) {
      refuse(Outcome.Refused.KEY_NOT_FOUND);
      return result;
    }
    long lease = put.lease() == Step.KEEP_LEASE ? present(old).lease() : put.lease();
    if (lease != 0) {
      attached.computeIfAbsent(lease, id -> new ArrayList<>()).add(put.key());
    }
    byte[] stored = value == null ? present(old).value() : value.shared();
    change(key, old, Row.after(old, key, SipHash.of(key), stored, index, lease));
    return result;
  }

  private StepResult delete(Step.Delete delete) {
    int count = now.count(delete.range());
    deletesLeft -= count;
    spend(count);
    if (deletesLeft < 0) {
      refuse(Outcome.Refused.TOO_LARGE);
    }
    if (refusal != null) {
      return new StepResult.Deleted(0, List.of());
    }
    List<StepResult.KeyItem> previous = new ArrayList<>();
    for (Row row : now.list(delete.range(), count)) {
      if (delete.previous()) {
        previous.add(item(row));
      }
      change(row.key(), row, null);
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
    int wanted = Math.min(read.limit(), count);
    List<StepResult.KeyItem> items = new ArrayList<>();
    for (Row row : rows.list(read.range(), Math.min(wanted, left()))) {
      if (!mayChange && resultBytes + ITEM_BYTES + row.liveBytes() > StoreLimits.MAX_READ_BYTES) {
        break;
      }
      items.add(item(row));
    }
    rowsLeft -= items.size();
    // Who changes something must not learn afterwards that the answer has only a part.
    if (mayChange && (items.size() < wanted || isCut(read, count))) {
      refuse(Outcome.Refused.TOO_LARGE);
    }
    return new StepResult.Found(items, count);
  }

  /** Whether somebody who wants all rows gets only as many as there may be. */
  private static boolean isCut(Step.Read read, int count) {
    return read.limit() == StoreLimits.MAX_READ_ROWS && count > read.limit();
  }

  /**
   * @param old the present row, which may be one of this transaction
   */
  private void change(byte[] key, @Nullable Row old, @Nullable Row row) {
    ChangedRows.Change former = changed.get(key);
    changed.put(key, new ChangedRows.Change(former == null ? old : former.under(), row));
    changes.add(new Change(key, row));
  }

  /** Returns the row for the result, whose size is limited if it may have to travel. */
  private StepResult.KeyItem item(Row row) {
    resultBytes += ITEM_BYTES + row.key().length + row.value().length;
    if (mayChange && resultBytes > StoreLimits.MAX_TXN_RESULT_BYTES) {
      refuse(Outcome.Refused.TOO_LARGE);
    }
    return StepResult.KeyItem.of(row);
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
