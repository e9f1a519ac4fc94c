package org.rale.ralectrl.bench;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** A reply line, which stays in the buffer. Each lane uses a single object for all its replies. */
final class BenchReply {
  /** The bytes of "OK: ". */
  private static final int OK = 0x4f4b3a20;

  private static final int OK_BYTES = 4;
  private static final int MAX_TEXT_BYTES = 300;

  private ByteBuffer buffer = ByteBuffer.allocate(0);
  private int from;
  private int length;

  /**
   * Makes this object refer to another line.
   *
   * @param from the position of the first byte
   * @param to the position after the last byte, without the newline
   */
  BenchReply at(ByteBuffer buffer, int from, int to) {
    this.buffer = buffer;
    this.from = from;
    this.length = to - from;
    return this;
  }

  boolean isOk() {
    return length >= OK_BYTES && buffer.getInt(from) == OK;
  }

  /** Returns the length of the value that follows "OK: ". */
  int valueBytes() {
    return length - OK_BYTES;
  }

  /** Returns the line, or only its beginning if it is long. */
  String text() {
    byte[] bytes = new byte[Math.min(length, MAX_TEXT_BYTES)];
    buffer.get(from, bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }
}
