package org.rale.bytes;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An immutable byte string. The order is that of the bytes as unsigned numbers.
 *
 * <p>The hash code depends only on the content and is the same in every process, because the layout
 * of the table, and so the bytes of a snapshot, may depend on it (S-20).
 */
public final class Bytes implements Comparable<Bytes> {
  public static final Bytes EMPTY = new Bytes(new byte[0]);

  private final byte[] array;

  private Bytes(byte[] array) {
    this.array = array;
  }

  /** Uses the array without copying it, so the caller must not change it afterwards. */
  public static Bytes wrap(byte[] array) {
    return array.length == 0 ? EMPTY : new Bytes(array);
  }

  /** Copies part of an array. */
  public static Bytes copyOf(byte[] array, int offset, int length) {
    return wrap(Arrays.copyOfRange(array, offset, offset + length));
  }

  /** Encodes a text as UTF-8. */
  public static Bytes utf8(String text) {
    return wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  /** Like {@link #utf8}, but returns null for a text that has half a surrogate pair. */
  public static @Nullable Bytes exactUtf8(String text) {
    // The round trip is several times as fast as a CharsetEncoder.
    byte[] array = text.getBytes(StandardCharsets.UTF_8);
    return new String(array, StandardCharsets.UTF_8).equals(text) ? wrap(array) : null;
  }

  public int length() {
    return array.length;
  }

  public boolean isEmpty() {
    return array.length == 0;
  }

  public byte at(int index) {
    return array[index];
  }

  /** Returns a copy of the bytes from {@code from} (inclusive) to {@code to} (exclusive). */
  public Bytes slice(int from, int to) {
    return copyOf(array, from, to - from);
  }

  public boolean startsWith(Bytes prefix) {
    return array.length >= prefix.array.length
        && Arrays.equals(array, 0, prefix.array.length, prefix.array, 0, prefix.array.length);
  }

  /** Returns a copy of the content. */
  public byte[] toByteArray() {
    return array.clone();
  }

  /** Copies the whole content into an array, from {@code offset} on. */
  public void copyTo(byte[] target, int offset) {
    System.arraycopy(array, 0, target, offset, array.length);
  }

  /**
   * Returns the bytes as text for people. U+FFFD replaces what is not UTF-8, so the bytes can't
   * always be recovered from it.
   */
  public String toText() {
    return new String(array, StandardCharsets.UTF_8);
  }

  /**
   * Returns the content without copying it. The caller must never change the array, because others
   * share it.
   */
  public byte[] shared() {
    return array;
  }

  @Override
  public int compareTo(Bytes other) {
    return Arrays.compareUnsigned(array, other.array);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Bytes bytes && Arrays.equals(array, bytes.array);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(array);
  }

  @Override
  public String toString() {
    return toText();
  }
}
