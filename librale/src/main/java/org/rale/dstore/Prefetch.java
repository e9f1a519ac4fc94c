package org.rale.dstore;

import java.util.List;
import org.rale.bytes.Bytes;

/**
 * Loads the rows of commands or reads into the processor's caches before these are carried out one
 * by one. Only speed depends on it.
 *
 * <p>In a large table, nothing that leads to a row is in the caches. So each look-up waits for
 * memory several times: for the leaf, the position in it, the page, the row and its key. Here, each
 * of these steps is done for a group of keys before the next step, so that the processor waits for
 * many of them at once.
 */
final class Prefetch {
  /**
   * The size of a group. With short values it takes some 20 KB, so what one step has loaded is
   * still in the caches at the next.
   */
  static final int GROUP = 64;

  /** With fewer commands than this, looking everything up twice costs more than it saves. */
  private static final int FEWEST = 4;

  /** The processor fetches the rest of a longer value by itself while it is being read. */
  private static final int VALUE_BYTES = 512;

  private static final int CACHE_LINE_BYTES = 64;

  private final HashIndex index;
  private final RowHeap rows;
  private final long[] hashes = new long[GROUP];
  private final int[] numbers = new int[GROUP];

  /** Depends on everything that was read, so that the compiler can't omit the reads. */
  private long readAhead;

  /** The sum of the digests of the rows that were read, for the same reason. */
  private long digests;

  Prefetch(HashIndex index, RowHeap rows) {
    this.index = index;
    this.rows = rows;
  }

  /**
   * Loads the rows that these commands will need.
   *
   * @param commands encoded, in any order; only the first {@link #GROUP} are looked at
   */
  void of(List<Bytes> commands) {
    int size = Math.min(commands.size(), GROUP);
    if (size < FEWEST) {
      return;
    }
    int count = 0;
    for (int i = 0; i < size; i++) {
      byte[] command = commands.get(i).shared();
      int at = StoreCodec.keyAt(command);
      if (at >= 0) {
        hashes[count++] = SipHash.of(command, at, StoreCodec.keyLength(command, at));
      }
    }
    fetch(place(count));
  }

  /**
   * Loads the rows of these keys, with the beginnings of their values.
   *
   * @param keys only the first {@link #GROUP} are looked at
   */
  void values(List<Bytes> keys) {
    int count = Math.min(keys.size(), GROUP);
    if (count < FEWEST) {
      return;
    }
    for (int i = 0; i < count; i++) {
      hashes[i] = SipHash.of(keys.get(i).shared());
    }
    for (Row row : fetch(place(count))) {
      byte[] value = row.value();
      for (int at = Math.min(value.length, VALUE_BYTES) - 1; at >= 0; at -= CACHE_LINE_BYTES) {
        readAhead += value[at];
      }
    }
  }

  /**
   * Finds the number of the first row with each hash, or with the next higher one in its leaf.
   * Returns how many were found.
   *
   * <p>Arrays of references are allocated anew on each call. When a reference is written to an
   * array that the garbage collector has moved to the old generation, a memory fence follows, and
   * then the processor no longer waits for several loads at once.
   */
  private int place(int count) {
    HashLeaf[] leaves = new HashLeaf[count];
    for (int i = 0; i < count; i++) {
      leaves[i] = index.leaf(hashes[i]);
    }
    for (int i = 0; i < count; i++) {
      readAhead += leaves[i].touch(hashes[i]);
    }
    int found = 0;
    for (int i = 0; i < count; i++) {
      int number = leaves[i].number(leaves[i].place(hashes[i]));
      if (number != RowHeap.NONE) {
        numbers[found++] = number;
      }
    }
    return found;
  }

  private Row[] fetch(int count) {
    Row[] found = new Row[count];
    for (int i = 0; i < count; i++) {
      found[i] = rows.get(numbers[i]);
    }
    for (Row row : found) {
      digests += row.digest();
    }
    for (Row row : found) {
      readAhead += row.liveBytes();
    }
    return found;
  }

  long digests() {
    return digests;
  }

  long readAhead() {
    return readAhead;
  }
}
