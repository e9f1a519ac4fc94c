package org.rale.bytes;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * A growing buffer for big-endian numbers and byte strings. It can be reused after {@link #clear}.
 */
public final class ByteWriter {
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private byte[] array;
  private int size;

  public ByteWriter() {
    this(256);
  }

  public ByteWriter(int capacity) {
    array = new byte[Math.max(16, capacity)];
  }

  public ByteWriter u8(int value) {
    reserve(1);
    array[size++] = (byte) value;
    return this;
  }

  public ByteWriter bool(boolean value) {
    return u8(value ? 1 : 0);
  }

  public ByteWriter u16(int value) {
    reserve(2);
    array[size++] = (byte) (value >>> 8);
    array[size++] = (byte) value;
    return this;
  }

  public ByteWriter i32(int value) {
    reserve(4);
    INT.set(array, size, value);
    size += 4;
    return this;
  }

  public ByteWriter i64(long value) {
    reserve(8);
    LONG.set(array, size, value);
    size += 8;
    return this;
  }

  /** Writes the number in decimal digits. */
  public ByteWriter decimal(long value) {
    if (value < 0) {
      return raw(Bytes.utf8(Long.toString(value)));
    }
    int digits = 1;
    for (long rest = value; rest > 9; rest /= 10) {
      digits++;
    }
    reserve(digits);
    size += digits;
    long rest = value;
    for (int at = size - 1; at >= size - digits; at--) {
      array[at] = (byte) ('0' + rest % 10);
      rest /= 10;
    }
    return this;
  }

  /** Writes the bytes without their length. */
  public ByteWriter raw(Bytes bytes) {
    reserve(bytes.length());
    bytes.copyTo(array, size);
    size += bytes.length();
    return this;
  }

  public ByteWriter raw(byte[] bytes, int offset, int length) {
    reserve(length);
    System.arraycopy(bytes, offset, array, size, length);
    size += length;
    return this;
  }

  /** Writes the length as a 32-bit number, then the bytes. */
  public ByteWriter bytes(Bytes bytes) {
    return i32(bytes.length()).raw(bytes);
  }

  /** Writes the length in bytes as a 32-bit number, then the text in UTF-8. */
  public ByteWriter text(String text) {
    return bytes(Bytes.utf8(text));
  }

  /**
   * Overwrites four bytes at an earlier position, for example with a length that was not known
   * before.
   */
  public void setI32(int position, int value) {
    if (position < 0 || position + 4 > size) {
      throw new IndexOutOfBoundsException("position " + position + " of " + size);
    }
    INT.set(array, position, value);
  }

  public int size() {
    return size;
  }

  public void clear() {
    size = 0;
  }

  public Bytes toBytes() {
    return Bytes.copyOf(array, 0, size);
  }

  /**
   * Returns the content, without a copy if it fills the buffer. The writer must not be used again.
   */
  public Bytes finish() {
    return size == array.length ? Bytes.wrap(array) : toBytes();
  }

  /**
   * Returns the buffer itself, without a copy. Its content is valid up to {@link #size} and until
   * the next write.
   */
  public byte[] array() {
    return array;
  }

  private void reserve(int more) {
    if (array.length - size < more) {
      // A few more bytes usually follow a long value, and must not cost another copy of it.
      int needed = Math.addExact(size, more + (more >> 6));
      array = Arrays.copyOf(array, Math.max(needed, size + (size >> 1)));
    }
  }
}
