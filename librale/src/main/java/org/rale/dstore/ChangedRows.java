package org.rale.dstore;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/** Rows as they would be after some changes, or as they were before some. */
final class ChangedRows implements Rows {
  /**
   * A key that differs.
   *
   * @param under its row in the rows below; null if it does not exist there
   * @param row its row here; null if it does not exist here
   */
  record Change(@Nullable Row under, @Nullable Row row) {}

  private final Rows rows;
  private final Function<KeyRange, SortedMap<byte[], Change>> changes;

  /**
   * @param changes returns the keys of a range that differ
   */
  ChangedRows(Rows rows, Function<KeyRange, SortedMap<byte[], Change>> changes) {
    this.rows = rows;
    this.changes = changes;
  }

  /** Returns an empty map for changes, in the order of the keys. */
  static SortedMap<byte[], Change> noChanges() {
    return new TreeMap<>(Arrays::compareUnsigned);
  }

  /** Returns the part of the map that is in the range. */
  static SortedMap<byte[], Change> within(KeyRange range, SortedMap<byte[], Change> all) {
    if (all.isEmpty() || range.isEmpty()) {
      return noChanges();
    }
    SortedMap<byte[], Change> tail = all.tailMap(range.from().shared());
    Bytes end = range.end();
    return end == null ? tail : tail.headMap(end.shared());
  }

  @Override
  public @Nullable Row get(byte[] key) {
    Change change = changes.apply(KeyRange.of(Bytes.wrap(key))).get(key);
    return change == null ? rows.get(key) : change.row();
  }

  @Override
  public List<Row> list(KeyRange range, int limit) {
    SortedMap<byte[], Change> changed = changes.apply(range);
    if (changed.isEmpty()) {
      return rows.list(range, limit);
    }
    // Fetch extra rows, to make up for those that turn out to be deleted.
    int more = (int) Math.min(Integer.MAX_VALUE, (long) limit + changed.size());
    List<Row> under = rows.list(range, more);
    List<Row> merged = new ArrayList<>();
    int next = 0;
    for (Map.Entry<byte[], Change> change : changed.entrySet()) {
      while (next < under.size()
          && Arrays.compareUnsigned(under.get(next).key(), change.getKey()) < 0) {
        merged.add(under.get(next++));
      }
      if (next < under.size() && Arrays.equals(under.get(next).key(), change.getKey())) {
        next++;
      }
      Row row = change.getValue().row();
      if (row != null) {
        merged.add(row);
      }
    }
    merged.addAll(under.subList(next, under.size()));
    merged.subList(Math.min(limit, merged.size()), merged.size()).clear();
    return merged;
  }

  @Override
  public int count(KeyRange range) {
    int count = rows.count(range);
    for (Change change : changes.apply(range).values()) {
      count += (change.row() == null ? 0 : 1) - (change.under() == null ? 0 : 1);
    }
    return count;
  }
}
