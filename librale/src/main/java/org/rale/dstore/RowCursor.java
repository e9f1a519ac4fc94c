package org.rale.dstore;

import java.util.Arrays;
import java.util.NoSuchElementException;

/**
 * Iterates over the rows of a frozen store in the order of their keys.
 *
 * <p>In memory, the rows have another order, and in a large table none of them is in the
 * processor's caches. So they are loaded in groups: each step is done for the whole group before
 * the next one, and the processor waits for many of them at once. Loading them one by one was the
 * largest part of the time to rewrite cluster.db.
 */
final class RowCursor {
  /**
   * The size of a group. With short values it takes some 20 KB, so what one step has loaded is
   * still in the caches at the next.
   */
  private static final int GROUP = 64;

  private final KeyIndex.Cursor order;
  private final FrozenTable table;
  private final int[] numbers = new int[GROUP];
  private Row[] rows = {};
  private int next;

  private byte[] lastKey = {};

  /** The number of rows so far. */
  private int count;

  private long digest;

  /** Depends on everything that was read, so that the compiler can't omit the reads. */
  private long readAhead;

  RowCursor(FrozenTable table) {
    this.order = table.keys().cursor();
    this.table = table;
    fill();
  }

  boolean hasNext() {
    return next < rows.length;
  }

  /** Returns {@link Row#liveBytes} of the next row. */
  int bytes() {
    return rows[next].liveBytes();
  }

  Row next() {
    if (next == rows.length) {
      throw new NoSuchElementException("no more rows");
    }
    Row row = rows[next++];
    if (Arrays.compareUnsigned(lastKey, row.key()) >= 0) {
      throw new IllegalStateException("a row that is not where its key belongs");
    }
    lastKey = row.key();
    if (next == rows.length) {
      fill();
    }
    return row;
  }

  long readAhead() {
    return readAhead;
  }

  /**
   * Loads the next group of rows.
   *
   * <p>The array is allocated anew each time. When a reference is written to an array that the
   * garbage collector has moved to the old generation, a memory fence follows, and then the
   * processor no longer waits for several loads at once.
   */
  private void fill() {
    next = 0;
    rows = new Row[order.next(numbers)];
    for (int i = 0; i < rows.length; i++) {
      rows[i] = table.rows().get(numbers[i]);
    }
    for (Row row : rows) {
      digest += row.digest();
    }
    for (Row row : rows) {
      readAhead += row.liveBytes();
    }
    count += rows.length;
    if (rows.length == 0) {
      check();
    }
  }

  /**
   * Checks, after the last row, that the index led to each row of the table exactly once (S-19).
   * {@link #next} has checked the order.
   *
   * <p>The check costs nothing here, and a wrong image is never completed. If only the reader of
   * the image noticed, it would already have replaced a right one.
   */
  private void check() {
    if (count != table.size() || digest != table.rowsDigest()) {
      throw new IllegalStateException(
          count
              + " rows in the order of their keys, with digest "
              + Long.toHexString(digest)
              + ", of a table of "
              + table.size()
              + " with "
              + Long.toHexString(table.rowsDigest()));
    }
  }
}
