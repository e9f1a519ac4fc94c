package org.rale.dstore;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/**
 * A range of keys. Keys are ordered by their bytes as unsigned numbers.
 *
 * @param from the lowest key of the range; empty for the lowest of all
 * @param end the lowest key above the range; null if the range has no upper end
 */
public record KeyRange(Bytes from, @Nullable Bytes end) {
  /** The range of all keys. */
  public static final KeyRange ALL = new KeyRange(Bytes.EMPTY, null);

  /** The maximum length of an end: that of the longest key, and a zero byte after it. */
  static final int MAX_END_BYTES = StoreLimits.MAX_KEY_BYTES + 1;

  /** Returns the range that has only this key. */
  public static KeyRange of(Bytes key) {
    return new KeyRange(key, Bytes.wrap(Arrays.copyOf(key.shared(), key.length() + 1)));
  }

  /** Returns the range of the keys that start with the prefix. */
  public static KeyRange startingWith(Bytes prefix) {
    int length = prefix.length();
    while (length > 0 && prefix.at(length - 1) == (byte) 0xff) {
      length--;
    }
    if (length == 0) {
      return new KeyRange(prefix, null);
    }
    byte[] end = Arrays.copyOf(prefix.shared(), length);
    end[length - 1]++;
    return new KeyRange(prefix, Bytes.wrap(end));
  }

  /** Returns whether no key can be in the range. */
  public boolean isEmpty() {
    return end != null && from.compareTo(end) >= 0;
  }

  /** Returns whether the range has only one key. */
  boolean isSingle() {
    return end != null
        && end.length() == from.length() + 1
        && end.at(from.length()) == 0
        && end.startsWith(from);
  }

  /** Returns whether the key is in the range. */
  public boolean contains(Bytes key) {
    return contains(key.shared());
  }

  boolean contains(byte[] key) {
    return Arrays.compareUnsigned(from.shared(), key) <= 0
        && (end == null || Arrays.compareUnsigned(key, end.shared()) < 0);
  }

  /** Returns whether the ranges, neither of which is empty, have a key in common. */
  boolean overlaps(KeyRange other) {
    return contains(other.from) || other.contains(from);
  }

  /** Returns the keys that are in both ranges; an {@link #isEmpty} range if there are none. */
  public KeyRange intersection(KeyRange other) {
    Bytes highest = from.compareTo(other.from) >= 0 ? from : other.from;
    boolean endsFirst = end != null && (other.end == null || end.compareTo(other.end) <= 0);
    return new KeyRange(highest, endsFirst ? end : other.end);
  }

  /** Returns the smallest range that contains both. */
  public KeyRange span(KeyRange other) {
    Bytes lowest = from.compareTo(other.from) <= 0 ? from : other.from;
    if (end == null || other.end == null) {
      return new KeyRange(lowest, null);
    }
    return new KeyRange(lowest, end.compareTo(other.end) >= 0 ? end : other.end);
  }

  int length() {
    return from.length() + (end == null ? 0 : end.length());
  }
}
