package org.rale.protocol;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;

/**
 * Writes JSON on one line. Characters for which {@link Utf8#isUnprintable} is true are escaped, so
 * that no program takes one of them for the end of the line. Long strings and lists are rendered
 * only when their {@link #pieces} are fetched.
 */
public final class JsonLine {
  private static final byte[] HEX = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);

  private final ByteWriter out;
  private boolean comma;

  /** The parts of the line before {@link #out}; null unless one of them is deferred. */
  private @Nullable List<Pieces> parts;

  /**
   * @param capacity the expected length in bytes
   */
  public JsonLine(int capacity) {
    out = new ByteWriter(capacity);
  }

  /** Begins a line that is one object. Finish it with {@link #end}. */
  public static JsonLine object() {
    return new JsonLine(256).open('{');
  }

  /** Closes the outermost object, and returns the line. */
  public String end() {
    return new String(close('}').toByteArray(), StandardCharsets.UTF_8);
  }

  public JsonLine open(char bracket) {
    separate();
    out.u8(bracket);
    comma = false;
    return this;
  }

  public JsonLine close(char bracket) {
    out.u8(bracket);
    comma = true;
    return this;
  }

  /**
   * Writes the name of a member. It is escaped, because the names of STATUS fields may come from a
   * server.
   */
  public JsonLine name(String name) {
    string(name);
    out.u8(':');
    comma = false;
    return this;
  }

  public JsonLine field(String name, long value) {
    name(name);
    out.decimal(value);
    comma = true;
    return this;
  }

  public JsonLine field(String name, boolean value) {
    return name(name).raw(Boolean.toString(value));
  }

  public JsonLine field(String name, String value) {
    return name(name).string(value);
  }

  /** Writes the bytes as {@code name} if they are UTF-8, and otherwise as {@code name_base64}. */
  public JsonLine field(String name, Bytes value) {
    byte[] bytes = value.shared();
    if (isShortAndPlain(bytes)) {
      return name(name).plain(bytes);
    }
    return Utf8.firstMalformed(bytes, 0, bytes.length) < 0
        ? name(name).utf8(bytes)
        : base64(name, bytes);
  }

  /**
   * Does the same as {@link #field(String, Bytes)}, but also uses base64 for text that would be
   * longer with its escapes.
   */
  public JsonLine shortField(String name, Bytes value) {
    byte[] bytes = value.shared();
    boolean text = Utf8.firstMalformed(bytes, 0, bytes.length) < 0;
    return text && escapedLength(bytes) <= base64Length(bytes.length)
        ? name(name).utf8(bytes)
        : base64(name, bytes);
  }

  /**
   * Writes an element of an array: a string, or an object with {@code name_base64} if the bytes are
   * not UTF-8.
   */
  public JsonLine element(String name, Bytes value) {
    byte[] bytes = value.shared();
    if (isShortAndPlain(bytes)) {
      return plain(bytes);
    }
    return Utf8.firstMalformed(bytes, 0, bytes.length) < 0
        ? utf8(bytes)
        : open('{').base64(name, bytes).close('}');
  }

  /** Writes null in place of an empty string. */
  public JsonLine fieldOrNull(String name, String value) {
    return value.isEmpty() ? name(name).raw("null") : field(name, value);
  }

  /** Writes null in place of a negative number. */
  public JsonLine fieldOrNull(String name, long value) {
    return value < 0 ? name(name).raw("null") : field(name, value);
  }

  /** Writes a member that is an array of strings. */
  public JsonLine strings(String name, List<String> values) {
    name(name).open('[');
    for (String value : values) {
      string(value);
    }
    return close(']');
  }

  public JsonLine string(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    return isShortAndPlain(bytes) ? plain(bytes) : utf8(bytes);
  }

  /**
   * Returns the position of the first byte that is a quote, a backslash or not printable ASCII;
   * {@code to} if there is none. The bytes before it stand for themselves in a string.
   */
  public static int plainEnd(byte[] array, int from, int to) {
    return Utf8.skipPlain(array, from, to);
  }

  private static boolean isShortAndPlain(byte[] bytes) {
    return bytes.length <= Pieces.DATA_BYTES && plainEnd(bytes, 0, bytes.length) == bytes.length;
  }

  private JsonLine plain(byte[] bytes) {
    separate();
    out.u8('"').raw(bytes, 0, bytes.length).u8('"');
    comma = true;
    return this;
  }

  /** Writes a value that is already JSON. */
  public JsonLine raw(String json) {
    separate();
    out.raw(Bytes.utf8(json));
    comma = true;
    return this;
  }

  /** Writes an array with one element for each item. */
  <T> JsonLine array(List<T> items, BiConsumer<JsonLine, T> element) {
    open('[');
    Iterator<T> left = items.iterator();
    // Write the first element now, so that every later batch begins with a comma.
    if (left.hasNext()) {
      element.accept(this, left.next());
    }
    if (!fill(left, element)) {
      defer(
          new Pieces() {
            private Pieces batch = () -> null;

            @Override
            public byte @Nullable [] next() {
              byte[] piece = batch.next();
              if (piece != null || !left.hasNext()) {
                return piece;
              }
              // With room for the element that fills the piece.
              JsonLine more = new JsonLine(Pieces.DATA_BYTES + 1024);
              more.comma = true;
              more.fill(left, element);
              batch = more.pieces();
              return batch.next();
            }
          });
    }
    return close(']');
  }

  /** Writes elements until a piece is full. Returns whether they were the last ones. */
  private <T> boolean fill(Iterator<T> items, BiConsumer<JsonLine, T> element) {
    while (items.hasNext() && parts == null && out.size() < Pieces.DATA_BYTES) {
      element.accept(this, items.next());
    }
    return !items.hasNext();
  }

  private void defer(Pieces later) {
    if (parts == null) {
      parts = new ArrayList<>();
    }
    parts.add(Pieces.of(written()));
    parts.add(later);
    out.clear();
  }

  private byte[] written() {
    return Arrays.copyOf(out.array(), out.size());
  }

  /** Returns the finished line. */
  Pieces pieces() {
    Pieces last = Pieces.of(written());
    if (parts == null) {
      return last;
    }
    parts.add(last);
    return Pieces.concat(parts);
  }

  /** Returns the finished line as a whole. */
  public byte[] toByteArray() {
    return parts == null ? written() : pieces().toByteArray();
  }

  /** Writes the bytes as {@code name_base64}, whatever they are. */
  public JsonLine base64(String name, Bytes value) {
    return base64(name, value.shared());
  }

  private JsonLine base64(String name, byte[] bytes) {
    return name(name + "_base64").quoted(bytes, /* base64= */ true);
  }

  private JsonLine utf8(byte[] bytes) {
    return quoted(bytes, /* base64= */ false);
  }

  private JsonLine quoted(byte[] bytes, boolean base64) {
    separate();
    out.u8('"');
    if (bytes.length <= Pieces.DATA_BYTES) {
      append(bytes, 0, base64);
    } else {
      defer(
          new Pieces() {
            private int at;

            @Override
            public byte @Nullable [] next() {
              if (at == bytes.length) {
                return null;
              }
              JsonLine piece = new JsonLine(Pieces.DATA_BYTES);
              at = piece.append(bytes, at, base64);
              return piece.written();
            }
          });
    }
    out.u8('"');
    comma = true;
    return this;
  }

  /** Writes a piece of a string, and returns where the next one begins. */
  private int append(byte[] bytes, int from, boolean base64) {
    int to = Math.min(bytes.length, from + Pieces.DATA_BYTES);
    if (base64) {
      // A piece is a multiple of three bytes, so only the last one is padded.
      byte[] encoded = Base64.getEncoder().encode(Arrays.copyOfRange(bytes, from, to));
      out.raw(encoded, 0, encoded.length);
      return to;
    }
    int plain = from;
    int i = from;
    while (i < to) {
      if (Utf8.isPlain(bytes[i])) {
        i = plainEnd(bytes, i, to);
        continue;
      }
      int codePoint = Utf8.codePoint(bytes, i, bytes.length);
      int length = Utf8.length(codePoint);
      if (codePoint == '"' || codePoint == '\\' || Utf8.isUnprintable(codePoint)) {
        out.raw(bytes, plain, i - plain);
        escape(codePoint);
        plain = i + length;
      }
      i += length;
    }
    out.raw(bytes, plain, i - plain);
    return i;
  }

  private void escape(int codePoint) {
    out.u8('\\');
    switch (codePoint) {
      case '"', '\\' -> out.u8(codePoint);
      case '\n' -> out.u8('n');
      case '\r' -> out.u8('r');
      case '\t' -> out.u8('t');
      default -> {
        out.u8('u').u8(HEX[codePoint >> 12]).u8(HEX[(codePoint >> 8) & 0xf]);
        out.u8(HEX[(codePoint >> 4) & 0xf]).u8(HEX[codePoint & 0xf]);
      }
    }
  }

  private static long escapedLength(byte[] bytes) {
    long length = bytes.length;
    int i = 0;
    while ((i = plainEnd(bytes, i, bytes.length)) < bytes.length) {
      int codePoint = Utf8.codePoint(bytes, i, bytes.length);
      boolean brief = "\"\\\n\r\t".indexOf(codePoint) >= 0;
      int plain = Utf8.length(codePoint);
      length += (brief ? 2 : Utf8.isUnprintable(codePoint) ? 6 : plain) - plain;
      i += plain;
    }
    return length;
  }

  private static long base64Length(int bytes) {
    return (bytes + 2L) / 3 * 4;
  }

  private void separate() {
    if (comma) {
      out.u8(',');
    }
  }
}
