package org.rale.client.connection;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Splits received bytes into lines. It grows with the bytes received, never with an announced
 * length (S-17).
 */
final class ReplyLines {
  /**
   * Enough for 10,000 keys of 1,024 bytes, or a value of 1.5 MiB, even with each byte written as
   * \\u00XX.
   */
  static final int MAX_LINE_BYTES = 64 << 20;

  private final List<byte[]> lines = new ArrayList<>();
  private byte[] bytes = new byte[256];
  private int size;
  private int searched;

  /** Thrown at this program's own limit, for which neither server nor network is to blame. */
  static final class TooLongException extends IOException {
    TooLongException() {
      super("the reply has more than " + MAX_LINE_BYTES + " bytes");
    }
  }

  List<byte[]> lines() {
    return lines;
  }

  /**
   * Adds all bytes that remain in the input.
   *
   * @throws IOException if a line is longer than {@link #MAX_LINE_BYTES}
   */
  void add(ByteBuffer input) throws IOException {
    int added = input.remaining();
    if (added > MAX_LINE_BYTES - size) {
      throw new TooLongException();
    }
    if (added > bytes.length - size) {
      bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, size + added));
    }
    input.get(bytes, size, added);
    size += added;
    splitLines();
  }

  private void splitLines() {
    int start = 0;
    for (int index = searched; index < size; index++) {
      if (bytes[index] == '\n') {
        boolean crlf = index > start && bytes[index - 1] == '\r';
        int end = crlf ? index - 1 : index;
        lines.add(Arrays.copyOfRange(bytes, start, end));
        start = index + 1;
      }
    }
    System.arraycopy(bytes, start, bytes, 0, size - start);
    size -= start;
    searched = size;
  }
}
