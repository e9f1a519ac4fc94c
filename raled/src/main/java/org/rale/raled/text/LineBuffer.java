package org.rale.raled.text;

import io.netty.buffer.ByteBuf;
import org.rale.raled.limits.MemoryPool;
import org.rale.request.Limits;

/**
 * Splits incoming bytes into lines. Each byte is scanned once, however small the pieces are in
 * which the bytes arrive.
 *
 * <p>The current line is in {@link #array} from {@link #lineStart}, without its line feed, and
 * stays there until the next call.
 */
final class LineBuffer {
  private static final int INITIAL_BYTES = 4 << 10;

  /** An empty buffer up to this size is kept for the next lines. */
  private static final int KEPT_BYTES = 64 << 10;

  private static final byte[] EMPTY = new byte[0];

  /** The result of {@link #next}. */
  enum Found {
    LINE,
    NO_LINE,
    TOO_LONG
  }

  private final MemoryPool.Account memory;
  private byte[] array = EMPTY;
  private int start;
  private int scanned;
  private int end;
  private int lineStart;
  private int lineLength;

  LineBuffer(MemoryPool.Account memory) {
    this.memory = memory;
  }

  byte[] array() {
    return array;
  }

  int lineStart() {
    return lineStart;
  }

  int lineLength() {
    return lineLength;
  }

  /** The number of bytes that were not returned as lines yet. */
  int size() {
    return end - start;
  }

  /** Appends the bytes. Returns false, without taking any, if there is no memory for them. */
  boolean append(ByteBuf bytes) {
    int added = bytes.readableBytes();
    if (!makeRoom(added)) {
      return false;
    }
    bytes.readBytes(array, end, added);
    end += added;
    return true;
  }

  Found next() {
    while (scanned < end) {
      if (array[scanned++] == '\n') {
        lineStart = start;
        lineLength = scanned - 1 - start;
        start = scanned;
        return lineLength > Limits.MAX_LINE_BYTES ? Found.TOO_LONG : Found.LINE;
      }
    }
    if (size() > Limits.MAX_LINE_BYTES) {
      lineStart = start;
      lineLength = size();
      return Found.TOO_LONG;
    }
    if (start == end) {
      start = 0;
      scanned = 0;
      end = 0;
      if (array.length > KEPT_BYTES || memory.isExhausted()) {
        clear();
      }
    }
    return Found.NO_LINE;
  }

  /** Discards all bytes and releases the memory. */
  void clear() {
    start = 0;
    scanned = 0;
    end = 0;
    memory.add(-array.length);
    array = EMPTY;
  }

  /** Releases the memory if no bytes are waiting, so that an idle connection needs no buffer. */
  void releaseIfEmpty() {
    if (size() == 0) {
      clear();
    }
  }

  private boolean makeRoom(int added) {
    if (array.length - end >= added) {
      return true;
    }
    int needed = size() + added;
    int capacity = array.length;
    if (needed > capacity) {
      capacity =
          Math.max(Math.max(INITIAL_BYTES, needed), Math.min(capacity * 2, capacity + (1 << 20)));
      if (!memory.tryAdd(capacity - array.length)) {
        return false;
      }
    }
    byte[] next = capacity == array.length ? array : new byte[capacity];
    System.arraycopy(array, start, next, 0, size());
    array = next;
    scanned -= start;
    end -= start;
    start = 0;
    return true;
  }
}
