package org.rale.client.connection;

import org.jspecify.annotations.Nullable;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.MalformedException;
import org.rale.client.output.Failure;
import org.rale.dstore.StepResult.KeyItem;
import org.rale.protocol.ReplyParser;

/**
 * A key of a listing, and perhaps its value, as the server has written them. This is a view of the
 * receive buffer, which changes when the listing moves on.
 *
 * <p>Printable ASCII is the same in JSON as in the output, and can be copied without decoding.
 */
public final class ListElement {
  /** In place of the position of a string that can't simply be copied. */
  static final int UNKNOWN = -1;

  private byte[] buffer = {};
  private int from;
  private int length;

  // These count from the beginning of the element, and include the quotes.
  private int keyOffset;
  private int keyLength;
  private int valueOffset;
  private int valueLength;

  private @Nullable ReplyParser parser;

  ListElement() {}

  void set(byte[] bytes, int start, int end, int keyFrom, int keyTo, int valueFrom, int valueTo) {
    buffer = bytes;
    from = start;
    length = end - start;
    keyOffset = keyFrom - start;
    keyLength = keyFrom == UNKNOWN ? 0 : keyTo - keyFrom;
    valueOffset = valueFrom - start;
    valueLength = valueFrom == UNKNOWN ? 0 : valueTo - valueFrom;
  }

  void move(byte[] bytes, int distance) {
    buffer = bytes;
    from += distance;
  }

  /** Whether the key is printable ASCII without quotes and backslashes. */
  public boolean hasPlainKey() {
    return keyLength > 0;
  }

  /** Whether there is a value, and it is printable ASCII. */
  public boolean hasPlainValue() {
    return valueLength > 0;
  }

  /** Copies a plain key. */
  public void copyKey(ByteWriter out) {
    out.raw(buffer, from + keyOffset + 1, keyLength - 2);
  }

  /** Copies a plain key in quotes. */
  public void copyQuotedKey(ByteWriter out) {
    out.raw(buffer, from + keyOffset, keyLength);
  }

  /** Copies a plain value in quotes, with a backslash before each quote and backslash. */
  public void copyQuotedValue(ByteWriter out) {
    out.raw(buffer, from + valueOffset, valueLength);
  }

  public void copyJson(ByteWriter out) {
    out.raw(buffer, from, length);
  }

  /** Decodes the element. If the server has sent only the key, the value is empty. */
  public KeyItem decode() throws Failure {
    if (parser == null) {
      parser = new ReplyParser();
    }
    try {
      return parser.parseElement(buffer, from, from + length);
    } catch (MalformedException e) {
      throw Failure.failed(
          "could not parse the reply: " + e.getMessage(), "Check that the server is raled.");
    }
  }
}
