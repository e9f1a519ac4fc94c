package org.rale.dstore;

import java.util.Arrays;

/**
 * A leaf of a {@link HashIndex}: row numbers, sorted by the hashes of the rows' keys as unsigned
 * numbers, and then by key.
 *
 * <p><b>Search by estimate.</b> In a large table, no part of a leaf is in the processor's caches,
 * and a binary search waits for five cache lines, one after the other. But hashes are spread
 * evenly. So a hash that is a quarter up the leaf's range is found a quarter up the leaf, give or
 * take eight positions, which is one or two cache lines. The search starts there and doubles its
 * steps. If the hashes are not spread evenly, it takes at most twice as long as a binary search.
 */
final class HashLeaf implements HashIndex.Node {
  private static final long[] NO_HASHES = {};
  private static final int[] NO_NUMBERS = {};

  /** The number of hashes in a cache line. */
  private static final int FIRST_STEP = 8;

  /**
   * The number of branch levels above this leaf. The bits of the hash that belong to them are equal
   * in the whole leaf.
   */
  private final int level;

  private long[] hashes;
  private int[] numbers;
  private int size;

  HashLeaf(int level) {
    this(level, NO_HASHES, NO_NUMBERS);
  }

  HashLeaf(int level, long[] hashes, int[] numbers) {
    this.level = level;
    this.hashes = hashes;
    this.numbers = numbers;
    this.size = numbers.length;
  }

  int level() {
    return level;
  }

  int size() {
    return size;
  }

  /** Returns for how many rows there is room. */
  int capacity() {
    return numbers.length;
  }

  /**
   * Returns a new leaf, one level deeper, with the rows from position {@code from} up to, but not
   * including, {@code to}.
   */
  HashLeaf below(int from, int to) {
    return new HashLeaf(
        level + 1, Arrays.copyOfRange(hashes, from, to), Arrays.copyOfRange(numbers, from, to));
  }

  /** Returns the number of the key's row, or {@link RowHeap#NONE}. */
  int find(RowHeap rows, long hash, byte[] key) {
    int at = search(rows, hash, key);
    return at < 0 ? RowHeap.NONE : numbers[at];
  }

  /**
   * Reads the memory that {@link #place} and {@link #number} will most likely need, without any
   * decision that depends on it. While a comparison waits for memory, the processor has to guess
   * its result. Half of the guesses would be wrong, and the memory that it requested meanwhile
   * would be of no use.
   *
   * @return a value that depends on everything that was read, so that the compiler can't omit the
   *     reads
   */
  long touch(long hash) {
    int guess = HashIndex.share(hash, level, size);
    return size == 0 ? 0 : hashes[guess] + numbers[guess];
  }

  /**
   * Returns the position of the first row in this leaf with this hash or a higher one. It does not
   * read the rows themselves.
   */
  int place(long hash) {
    if (size == 0) {
      return 0;
    }
    int guess = HashIndex.share(hash, level, size);
    boolean up = isBelow(guess, hash);
    int low = up ? guess + 1 : 0;
    int high = up ? size : guess;
    int step = FIRST_STEP;
    while (low < high) {
      int middle = (low + high) >>> 1;
      int next = up ? low + step : high - step;
      int at = up ? Math.min(next, middle) : Math.max(next, middle);
      boolean below = isBelow(at, hash);
      if (below) {
        low = at + 1;
      } else {
        high = at;
      }
      // Once a step has passed the target, the rest is a binary search.
      step = below == up && step < size ? 2 * step : size;
    }
    return low;
  }

  private boolean isBelow(int place, long hash) {
    return Long.compareUnsigned(hashes[place], hash) < 0;
  }

  long hash(int place) {
    return hashes[place];
  }

  /** Returns the row number at this position, or {@link RowHeap#NONE} after the last one. */
  int number(int place) {
    return place < size ? numbers[place] : RowHeap.NONE;
  }

  void insert(RowHeap rows, long hash, int number) {
    int found = search(rows, hash, rows.get(number).key());
    if (found >= 0) {
      throw new IllegalStateException("a row inserted twice, with hash " + hash);
    }
    int at = -(found + 1);
    reserve(1);
    System.arraycopy(hashes, at, hashes, at + 1, size - at);
    System.arraycopy(numbers, at, numbers, at + 1, size - at);
    hashes[at] = hash;
    numbers[at] = number;
    size++;
  }

  void remove(RowHeap rows, long hash, byte[] key) {
    int at = search(rows, hash, key);
    if (at < 0) {
      throw new IllegalStateException("no row to remove, with hash " + hash);
    }
    size--;
    System.arraycopy(hashes, at + 1, hashes, at, size - at);
    System.arraycopy(numbers, at + 1, numbers, at, size - at);
    if (size < numbers.length / 4) {
      resize(capacityFor(size));
    }
  }

  void append(HashLeaf other) {
    reserve(other.size);
    System.arraycopy(other.hashes, 0, hashes, size, other.size);
    System.arraycopy(other.numbers, 0, numbers, size, other.size);
    size += other.size;
  }

  /** Returns the position of the key or, if it is missing, -(position to insert it) - 1. */
  private int search(RowHeap rows, long hash, byte[] key) {
    int low = place(hash);
    int high = low;
    if (low < size && hashes[low] == hash) {
      high = low + 1 < size && hashes[low + 1] == hash ? endOf(hash, low + 2) : low + 1;
    }
    while (low < high) {
      int middle = (low + high) >>> 1;
      int order = Arrays.compareUnsigned(rows.get(numbers[middle]).key(), key);
      if (order == 0) {
        return middle;
      }
      if (order < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return -low - 1;
  }

  /**
   * Returns the position after the last row with this hash. All rows between the first one and
   * {@code from} have it.
   */
  private int endOf(long hash, int from) {
    int low = from;
    int high = size;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (hashes[middle] == hash) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private void reserve(int more) {
    if (size + more > numbers.length) {
      resize(capacityFor(size + more));
    }
  }

  /** Adds a quarter to the needed capacity: little unused memory, and few copies. */
  private static int capacityFor(int need) {
    return need + (need >> 2) + 3;
  }

  private void resize(int capacity) {
    hashes = Arrays.copyOf(hashes, capacity);
    numbers = Arrays.copyOf(numbers, capacity);
  }
}
