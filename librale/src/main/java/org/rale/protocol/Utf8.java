package org.rale.protocol;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** Examines UTF-8 in place, so that most lines need not be converted to a String. */
final class Utf8 {
  /** Returned by {@link #codePoint} for bytes that are not UTF-8. */
  static final int MALFORMED = -1;

  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  private static final long EACH_BYTE = 0x0101010101010101L;

  private Utf8() {}

  /** Passes over bytes from 0x20 to 0x7e, eight at a time: most text has no others. */
  private static int skipPrintableAscii(byte[] array, int from, int to) {
    int i = from;
    for (; i <= to - Long.BYTES; i += Long.BYTES) {
      long bytes = (long) LONGS.get(array, i);
      // The first other byte has its top bit set in one of the two results.
      if ((((bytes - 0x20 * EACH_BYTE) | (bytes + EACH_BYTE)) & (EACH_BYTE << 7)) != 0) {
        break;
      }
    }
    return i;
  }

  /** See {@link JsonLine#plainEnd}. */
  static int skipPlain(byte[] array, int from, int to) {
    int i = from;
    for (; i <= to - Long.BYTES; i += Long.BYTES) {
      long bytes = (long) LONGS.get(array, i);
      long others =
          (bytes - 0x20 * EACH_BYTE)
              | (bytes + EACH_BYTE)
              | ((bytes ^ ('"' * EACH_BYTE)) - EACH_BYTE)
              | ((bytes ^ ('\\' * EACH_BYTE)) - EACH_BYTE);
      if ((others & (EACH_BYTE << 7)) != 0) {
        break;
      }
    }
    while (i < to && isPlain(array[i])) {
      i++;
    }
    return i;
  }

  static boolean isPlain(int c) {
    return c >= 0x20 && c < 0x7f && c != '"' && c != '\\';
  }

  /**
   * Returns the code point that starts at the index, or {@link #MALFORMED} if the bytes are not
   * well-formed by table 3-7 of the Unicode standard.
   */
  static int codePoint(byte[] array, int index, int end) {
    int first = array[index];
    if (first >= 0) {
      return first;
    }
    int lead = first & 0xff;
    if (lead < 0xc2 || lead > 0xf4) {
      return MALFORMED;
    }
    int length = lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
    if (length > end - index) {
      return MALFORMED;
    }
    int codePoint = lead & (0xff >> (length + 1));
    for (int i = 1; i < length; i++) {
      int next = array[index + i] & 0xff;
      if ((next & 0xc0) != 0x80) {
        return MALFORMED;
      }
      codePoint = (codePoint << 6) | (next & 0x3f);
    }
    boolean overlong = codePoint < (length == 3 ? 0x800 : length == 4 ? 0x10000 : 0x80);
    boolean surrogate = codePoint >= 0xd800 && codePoint <= 0xdfff;
    return overlong || surrogate || codePoint > 0x10ffff ? MALFORMED : codePoint;
  }

  /** Returns how many bytes the code point takes. */
  static int length(int codePoint) {
    return codePoint < 0x80 ? 1 : codePoint < 0x800 ? 2 : codePoint < 0x10000 ? 3 : 4;
  }

  /** Returns the position of the first byte that is not UTF-8, or -1 if there is none. */
  static int firstMalformed(byte[] array, int from, int to) {
    int i = skipPrintableAscii(array, from, to);
    while (i < to) {
      int codePoint = codePoint(array, i, to);
      if (codePoint == MALFORMED) {
        return i;
      }
      i += length(codePoint);
    }
    return -1;
  }

  /**
   * Returns the position of the first byte that can't be in a line of JSON in UTF-8, or -1 if there
   * is none. This also excludes NUL, from which JSON libraries guess that a text has another
   * encoding.
   */
  static int firstNotJson(byte[] array, int from, int to) {
    int i = skipPrintableAscii(array, from, to);
    while (i < to) {
      int codePoint = codePoint(array, i, to);
      if (codePoint == MALFORMED || (codePoint < 0x20 && codePoint != '\t')) {
        return i;
      }
      i += length(codePoint);
    }
    return -1;
  }

  /**
   * Returns the position of the first byte that can't be in a line of text, or -1 if there is none.
   * Not allowed are control characters except the tab, and the line and paragraph separators, which
   * some programs take for the end of a line.
   */
  static int firstNotOneLine(byte[] array, int from, int to) {
    int i = skipPrintableAscii(array, from, to);
    while (i < to) {
      int codePoint = codePoint(array, i, to);
      if (codePoint == MALFORMED || (codePoint != '\t' && isUnprintable(codePoint))) {
        return i;
      }
      i += length(codePoint);
    }
    return -1;
  }

  /**
   * Returns whether this is a control character (C0, DEL, C1), or a line or paragraph separator.
   */
  static boolean isUnprintable(int codePoint) {
    return codePoint < 0x20
        || (codePoint >= 0x7f && codePoint <= 0x9f)
        || codePoint == 0x2028
        || codePoint == 0x2029;
  }

  /**
   * Returns the text with {@code \}{@code uXXXX} in place of every character that can't be in a
   * line of text, and of tabs.
   */
  static String oneLine(String text) {
    StringBuilder line = null;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      boolean paired =
          Character.isHighSurrogate(c)
              && i + 1 < text.length()
              && Character.isLowSurrogate(text.charAt(i + 1));
      if (paired) {
        i++;
        if (line != null) {
          line.append(c).append(text.charAt(i));
        }
      } else if (isUnprintable(c) || Character.isSurrogate(c)) {
        if (line == null) {
          line = new StringBuilder(text.length() + 8).append(text, 0, i);
        }
        line.append("\\u").append(Character.forDigit(c >> 12, 16));
        line.append(Character.forDigit((c >> 8) & 0xf, 16));
        line.append(Character.forDigit((c >> 4) & 0xf, 16));
        line.append(Character.forDigit(c & 0xf, 16));
      } else if (line != null) {
        line.append(c);
      }
    }
    return line == null ? text : line.toString();
  }
}
