package org.rale.client.output;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import org.rale.bytes.Bytes;
import org.rale.protocol.JsonLine;

/**
 * Formats bytes as one line of quoted text. UTF-8 stays as it is, except for {@code \"} and {@code
 * \\}. Bytes that are not UTF-8 or would break the line become {@code \xNN}.
 */
public final class Quoted {
  private Quoted() {}

  public static String of(Bytes bytes) {
    if (JsonLine.plainEnd(bytes.shared(), 0, bytes.length()) == bytes.length()) {
      return '"' + bytes.toText() + '"';
    }
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    ByteBuffer in = ByteBuffer.wrap(bytes.toByteArray());
    CharBuffer chars = CharBuffer.allocate(bytes.length() + 1);
    StringBuilder text = new StringBuilder(bytes.length() + 2).append('"');
    while (true) {
      CoderResult result = decoder.decode(in, chars, /* endOfInput= */ true);
      append(text, chars.flip());
      chars.clear();
      if (!result.isError()) {
        return text.append('"').toString();
      }
      for (int i = 0; i < result.length(); i++) {
        hex(text, in.get());
      }
      decoder.reset();
    }
  }

  private static void append(StringBuilder text, CharBuffer chars) {
    for (int i = 0; i < chars.length(); i++) {
      char each = chars.charAt(i);
      if (each == '"' || each == '\\') {
        text.append('\\').append(each);
      } else if (Character.isISOControl(each) || each == '\u2028' || each == '\u2029') {
        for (byte part : String.valueOf(each).getBytes(StandardCharsets.UTF_8)) {
          hex(text, part);
        }
      } else {
        text.append(each);
      }
    }
  }

  private static void hex(StringBuilder text, byte value) {
    text.append("\\x");
    text.append(Character.forDigit((value >> 4) & 0xf, 16));
    text.append(Character.forDigit(value & 0xf, 16));
  }
}
