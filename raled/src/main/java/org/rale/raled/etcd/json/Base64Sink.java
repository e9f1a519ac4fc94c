package org.rale.raled.etcd.json;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.Writer;
import java.util.Arrays;
import java.util.Base64;
import tools.jackson.core.JsonParser;

/**
 * Decodes Base64 in short blocks, because the garbage collector cannot move long arrays. Both
 * alphabets are allowed, and the padding is optional.
 */
final class Base64Sink extends Writer {
  /** A multiple of 4, so that each block can be decoded alone. */
  private static final int BLOCK_CHARS = 16 << 10;

  private final byte[] block;
  private int length;
  private boolean padded;
  private ByteString decoded = ByteString.EMPTY;

  private Base64Sink(int chars) {
    block = new byte[Math.min(chars, BLOCK_CHARS)];
  }

  /**
   * Decodes the parser's current token.
   *
   * @throws IllegalArgumentException if it is not Base64
   */
  static ByteString decode(JsonParser json) {
    Base64Sink sink = new Base64Sink(json.getStringLength());
    json.getString(sink);
    sink.decodeBlock();
    return sink.decoded;
  }

  @Override
  public void write(char[] chars, int offset, int count) {
    for (int i = offset; i < offset + count; i++) {
      char next = chars[i];
      if (next == '=') {
        padded = true;
      } else if (padded || next > 'z') {
        throw new IllegalArgumentException("not Base64");
      } else {
        if (length == block.length) {
          decodeBlock();
        }
        block[length++] = (byte) (next == '-' ? '+' : next == '_' ? '/' : next);
      }
    }
  }

  private void decodeBlock() {
    byte[] bytes = Base64.getDecoder().decode(Arrays.copyOf(block, length));
    decoded = decoded.concat(UnsafeByteOperations.unsafeWrap(bytes));
    length = 0;
  }

  @Override
  public void flush() {}

  @Override
  public void close() {}
}
