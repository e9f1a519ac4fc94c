package org.rale.settings;

import java.util.Locale;
import java.util.Optional;

/**
 * The characters outside ASCII that look like a space or like nothing. They come with text that is
 * copied from a web page or a word processor.
 */
public final class Invisible {
  private Invisible() {}

  static boolean is(char c) {
    return isSpace(c) || hasNoWidth(c);
  }

  private static boolean isSpace(char c) {
    return c > 0x7f && (Character.isSpaceChar(c) || c == '\u0085');
  }

  private static boolean hasNoWidth(char c) {
    return c > 0x7f && Character.getType(c) == Character.FORMAT;
  }

  /** Returns the text as it looks: with ordinary spaces, and without characters of no width. */
  public static String cleaned(String text) {
    StringBuilder cleaned = new StringBuilder(text.length());
    for (int index = 0; index < text.length(); index++) {
      char c = text.charAt(index);
      if (!hasNoWidth(c)) {
        cleaned.append(isSpace(c) ? ' ' : c);
      }
    }
    return cleaned.toString();
  }

  /** Names the first such character: "the invisible character U+00A0 (no-break space)". */
  public static Optional<String> in(String text) {
    for (int index = 0; index < text.length(); index++) {
      char c = text.charAt(index);
      if (is(c)) {
        return Optional.of(
            String.format(
                Locale.ROOT,
                "the invisible character U+%04X (%s)",
                (int) c,
                Character.getName(c).toLowerCase(Locale.ROOT)));
      }
    }
    return Optional.empty();
  }
}
