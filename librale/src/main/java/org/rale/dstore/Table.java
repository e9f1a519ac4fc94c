package org.rale.dstore;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/** The key-value table. It keeps rows, indexes, leases and history consistent with each other. */
final class Table implements Rows, NestedRun.Past {
  private static final long LONG_ROW_BYTES = 64 << 10;

  final Leases leases = new Leases();
  final History history = new History(HistoryLimits.DEFAULT.recentBytes());
  final SparseHistory sparseHistory = new SparseHistory(HistoryLimits.DEFAULT.sparseBytes());
  final PendingChanges pending = new PendingChanges(leases::endEmptied);

  private final RowHeap rows = new RowHeap();
  private final HashIndex hashes = new HashIndex(rows);
  private final KeyIndex keys = new KeyIndex();
  private final Prefetch prefetch = new Prefetch(hashes, rows);

  /** The sum of the rows' digests; it does not depend on their order. */
  private long rowsDigest;

  private long rowsBytes;
  private long rowsHeapBytes;
  private HistoryLimits historyLimits = HistoryLimits.DEFAULT;
  private FormatLimits limits = FormatLimits.FORMER;

  /** See {@link DStore#revision}. */
  private long revision;

  /** The index at which the table was last frozen. */
  private long frozenAt;

  /** See {@link DStore#retiredHeapBytes}. */
  private long retiredHeapBytes;

  /** See {@link DStore#storedHeapBytes}. */
  private long storedHeapBytes;

  /** How many rows there are of each cost above {@link #LONG_ROW_BYTES}. */
  private final TreeMap<Long, Integer> longRows = new TreeMap<>();

  @Nullable Row get(Bytes key) {
    return get(key.shared());
  }

  @Override
  public @Nullable Row get(byte[] key) {
    int number = hashes.find(SipHash.of(key), key);
    return number == RowHeap.NONE ? null : rows.get(number);
  }

  @Override
  public List<Row> list(KeyRange range, int limit) {
    if (range.isSingle()) {
      Row only = limit > 0 ? get(range.from()) : null;
      return only == null ? List.of() : List.of(only);
    }
    int[] numbers = keys.numbers(range, limit);
    List<Row> list = new ArrayList<>(numbers.length);
    for (int number : numbers) {
      list.add(rows.get(number));
    }
    return list;
  }

  @Override
  public int count(KeyRange range) {
    if (range.isSingle()) {
      return get(range.from()) == null ? 0 : 1;
    }
    return keys.count(range);
  }

  /** Returns the rows as they were at the revision, which must not be below the history's floor. */
  @Override
  public Rows at(long revision) {
    Map<KeyRange, SortedMap<byte[], ChangedRows.Change>> known = new HashMap<>();
    return new ChangedRows(
        this, range -> known.computeIfAbsent(range, each -> undone(revision, each)));
  }

  private SortedMap<byte[], ChangedRows.Change> undone(long revision, KeyRange range) {
    Row only = range.isSingle() ? get(range.from()) : null;
    return only != null && only.revision() <= revision
        ? ChangedRows.noChanges()
        : history.undone(revision, range);
  }

  /** Does the same as {@link #at} for many ranges: undoes all changes at once. */
  Rows allAt(long revision) {
    SortedMap<byte[], ChangedRows.Change> all = history.undone(revision, KeyRange.ALL);
    return new ChangedRows(this, range -> ChangedRows.within(range, all));
  }

  @Override
  public long changesAfter(long revision) {
    return history.changesAfter(revision);
  }

  List<Bytes> keys(Bytes prefix, int limit) {
    return keys.scan(prefix.shared(), limit);
  }

  int size() {
    return rows.size();
  }

  long revision() {
    return revision;
  }

  void raiseRevision(long index) {
    revision = Math.max(revision, index);
  }

  long rowsDigest() {
    return rowsDigest;
  }

  long liveBytes() {
    return rowsBytes + leases.liveBytes();
  }

  long heapBytes() {
    return rowsHeapBytes + HeapCost.LEASE_BYTES * leases.size();
  }

  long rowsHeapBytes() {
    return rowsHeapBytes;
  }

  long retiredHeapBytes() {
    return retiredHeapBytes;
  }

  long storedHeapBytes() {
    return storedHeapBytes;
  }

  long largestRowHeapBytes() {
    return longRows.isEmpty() ? LONG_ROW_BYTES : longRows.lastKey();
  }

  FormatLimits limits() {
    return limits;
  }

  void useLimitsOf(int format) {
    limits = FormatLimits.of(format);
  }

  void limitHistory(HistoryLimits newLimits) {
    historyLimits = newLimits;
    sparseHistory.limitTo(newLimits.sparseBytes());
  }

  /** Accounts for a change that is about to enter the history. */
  private void changed(long index, @Nullable Row old) {
    boolean continues = index == revision;
    raiseRevision(index);
    if (old != null && old.revision() <= frozenAt) {
      retiredHeapBytes += old.heapBytes();
    }
    if (continues && history.isOversized() && !historyLimits.hasReserveBeside(rowsHeapBytes)) {
      // On an overfull node, deleting a range must really free its memory.
      history.beginAt(index);
    }
    history.limitTo(historyLimits.recentBytesBeside(rowsHeapBytes));
  }

  void prefetch(List<Bytes> commands) {
    prefetch.of(commands);
  }

  void prefetchValues(List<Bytes> names) {
    prefetch.values(names);
  }

  /**
   * Stores a value and returns the new row.
   *
   * @param lease the lease to attach the key to, which must exist and have room; 0 for none
   */
  Row put(long index, Bytes key, Bytes value, long lease) {
    byte[] name = key.shared();
    long hash = SipHash.of(name);
    int number = hashes.find(hash, name);
    Row old = number == RowHeap.NONE ? null : rows.get(number);
    Row row = Row.after(old, name, hash, value.shared(), index, lease);
    replace(number, old, hash, row);
    return row;
  }

  /** Stores a row that a transaction has derived from the current one. */
  void put(Row row) {
    long hash = SipHash.of(row.key());
    int number = hashes.find(hash, row.key());
    replace(number, number == RowHeap.NONE ? null : rows.get(number), hash, row);
  }

  private void replace(int number, @Nullable Row old, long hash, Row row) {
    if (old == null) {
      add(hash, row);
    } else {
      rows.set(number, row);
      subtractFromTotals(old);
      sparseHistory.replaced(old, row.revision(), /* deleted= */ false);
    }
    addToTotals(row);
    leases.move(row.key(), old == null ? 0 : old.lease(), row.lease());
    changed(row.revision(), old);
    history.put(row, old);
  }

  /** Deletes a key. Returns how many were deleted, 0 or 1. */
  int delete(long index, byte[] name) {
    Row old = remove(index, name);
    if (old == null) {
      return 0;
    }
    leases.move(old.key(), old.lease(), 0);
    return 1;
  }

  /** Deletes a key, but leaves it on its lease. Returns its row, or null if there was none. */
  private @Nullable Row remove(long index, byte[] name) {
    long hash = SipHash.of(name);
    int number = hashes.find(hash, name);
    if (number == RowHeap.NONE) {
      return null;
    }
    Row old = rows.get(number);
    hashes.remove(hash, name);
    keys.remove(name);
    rows.remove(number);
    subtractFromTotals(old);
    changed(index, old);
    history.deleted(index, old);
    sparseHistory.replaced(old, index, /* deleted= */ true);
    return old;
  }

  /** Ends a lease, and leaves the deletion of its keys {@link #pending}. Returns their number. */
  int end(long index, Lease lease) {
    leases.end(lease);
    pending.add(lease.keys(), key -> remove(index, key.shared()));
    return lease.keys().size();
  }

  /**
   * Returns why these keys can't be attached to the lease, or null if they can.
   *
   * @param id of the lease; 0 for none
   * @param more the keys; those already attached to it need no more room
   */
  @Nullable Outcome refusal(long id, List<Bytes> more) {
    if (id == 0) {
      return null;
    }
    Lease lease = leases.get(id);
    if (lease == null) {
      return new Outcome.LeaseMissing(id);
    }
    int count = lease.keys().size();
    long bytes = lease.keysBytes();
    for (Bytes key : more) {
      if (!lease.keys().contains(key)) {
        count++;
        bytes += Lease.KEY_BYTES + key.length();
      }
    }
    return count > limits.leaseKeys() || bytes > StoreLimits.MAX_LEASE_KEY_BYTES
        ? new Outcome.LeaseLimit(id)
        : null;
  }

  FrozenTable freeze(long index) {
    frozenAt = index;
    return new FrozenTable(rows.size(), rowsDigest, rows.freeze(), keys.freeze(), leases.freeze());
  }

  /**
   * For loading: adds a row whose key follows all others.
   *
   * @param hash of the key
   */
  void restore(long hash, Row row) {
    add(hash, row);
    addToTotals(row);
  }

  /**
   * For loading: adds a row whose key follows all others, but not yet to the hash index; {@link
   * #restoreHashes} does that for all of them. Returns the row's number, which is the number of
   * rows before it.
   */
  int restoreBesideHash(Row row) {
    int number = rows.add(row);
    keys.add(row.key(), number);
    addToTotals(row);
    return number;
  }

  /**
   * For loading: fills the hash index.
   *
   * @param all the hashes of all keys, by row number
   */
  void restoreHashes(long[] all) {
    hashes.load(all, rows.size());
  }

  /** For loading: whether the key exists, while the hash index may not be filled yet. */
  boolean isRestored(Bytes key) {
    return keys.count(KeyRange.of(key)) == 1;
  }

  /**
   * For loading: attaches a key to a lease, after all rows. Returns false if the key, which must
   * exist, is on a lease already.
   */
  boolean restoreLease(Bytes key, long lease) {
    // The hash index may not be filled yet.
    int number = keys.numbers(KeyRange.of(key), 1)[0];
    Row row = rows.get(number);
    if (row.lease() != 0) {
      return false;
    }
    Row leased = row.withLease(lease);
    rows.set(number, leased);
    countHeap(row.heapBytes(), -1);
    countHeap(leased.heapBytes(), 1);
    leases.move(row.key(), 0, lease);
    return true;
  }

  private void add(long hash, Row row) {
    int number = rows.add(row);
    hashes.insert(hash, number);
    keys.add(row.key(), number);
  }

  private void addToTotals(Row row) {
    rowsDigest += row.digest();
    rowsBytes += row.liveBytes();
    long cost = row.heapBytes();
    countHeap(cost, 1);
    storedHeapBytes += cost;
  }

  private void countHeap(long cost, int rowCount) {
    rowsHeapBytes += cost * rowCount;
    if (cost > LONG_ROW_BYTES && longRows.merge(cost, rowCount, Integer::sum) == 0) {
      longRows.remove(cost);
    }
  }

  private void subtractFromTotals(Row row) {
    rowsDigest -= row.digest();
    rowsBytes -= row.liveBytes();
    countHeap(row.heapBytes(), -1);
  }
}
