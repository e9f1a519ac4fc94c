package org.rale.raft;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A ring buffer of entries, with constant time for access by position and for changes at both ends.
 */
final class EntryQueue {
  /** The ring's length is a power of two, so that a position is found without a division. */
  private @Nullable Entry[] ring = new Entry[16];

  private int head;
  private int size;

  int size() {
    return size;
  }

  Entry get(int position) {
    if (position < 0 || position >= size) {
      throw new IndexOutOfBoundsException(position + " of " + size);
    }
    return at(position);
  }

  void add(Entry entry) {
    if (size == ring.length) {
      grow();
    }
    ring[slot(size)] = entry;
    size++;
  }

  Entry removeFirst() {
    Entry first = get(0);
    ring[head] = null;
    head = slot(1);
    size--;
    return first;
  }

  Entry removeLast() {
    Entry last = get(size - 1);
    size--;
    ring[slot(size)] = null;
    return last;
  }

  void clear() {
    ring = new Entry[16];
    head = 0;
    size = 0;
  }

  private void grow() {
    @Nullable Entry[] larger = Arrays.copyOf(ring, Math.multiplyExact(ring.length, 2));
    for (int position = 0; position < size; position++) {
      larger[position] = ring[slot(position)];
    }
    Arrays.fill(larger, size, larger.length, null);
    ring = larger;
    head = 0;
  }

  private Entry at(int position) {
    Entry entry = ring[slot(position)];
    if (entry == null) {
      throw new IllegalStateException("no entry at place " + position + " of " + size);
    }
    return entry;
  }

  private int slot(int position) {
    return (head + position) & (ring.length - 1);
  }
}
