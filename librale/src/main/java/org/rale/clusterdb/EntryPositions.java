package org.rale.clusterdb;

import java.util.Arrays;

/**
 * The position of each log entry in the file, 8 bytes per entry. A compaction uses it to find the
 * entries that are in force, even if others were cut off and written again meanwhile.
 */
final class EntryPositions {
  private final long first;
  private long[] positions = new long[16];
  private int size;

  /**
   * @param first the index of the first entry after the snapshot
   */
  EntryPositions(long first) {
    this.first = first;
  }

  /** Returns the index of the last entry, or of the snapshot if there is no entry. */
  long last() {
    return first + size - 1;
  }

  long heapBytes() {
    return (long) Long.BYTES * positions.length;
  }

  long of(long index) {
    if (index < first || index > last()) {
      throw new IllegalStateException(
          "entry " + index + " is not in the log, which goes from " + first + " to " + last());
    }
    return positions[(int) (index - first)];
  }

  /** Returns the positions of the entries from this index on. There may be none. */
  long[] from(long index) {
    int at = Math.clamp(index - first, 0, size);
    return Arrays.copyOfRange(positions, at, size);
  }

  /** Puts back what {@link #from} returned, after entries from that index on were replaced. */
  void putBack(long index, long[] former) {
    size = Math.clamp(index - first, 0, size);
    for (long position : former) {
      put(last() + 1, position);
    }
  }

  /**
   * Sets the position of an entry. If the index is already in use, that entry and all after it are
   * replaced.
   */
  void put(long index, long position) {
    if (index < first || index > last() + 1) {
      throw new IllegalStateException(
          "entry " + index + " does not fit a log that goes from " + first + " to " + last());
    }
    int at = (int) (index - first);
    if (at == positions.length) {
      positions = Arrays.copyOf(positions, Math.addExact(at, (at >> 1) + 1));
    }
    positions[at] = position;
    size = at + 1;
  }
}
