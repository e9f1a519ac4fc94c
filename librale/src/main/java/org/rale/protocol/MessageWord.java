package org.rale.protocol;

import java.util.HexFormat;

/**
 * A message as one word of ASCII, as rale-pg stores it and raled displays it. A blank becomes
 * {@code ~}. A character that older agents would reject becomes {@code #} and four hexadecimal
 * digits, so that an SQL statement in a hint arrives intact.
 */
public final class MessageWord {
  /** The length at which a word is cut. */
  public static final int MAX_CHARS = 700;

  private static final String PLAIN_MARKS = "_.,:;/()+'=-";
  private static final int ESCAPE_CHARS = 5;

  private MessageWord() {}

  public static String encode(String message) {
    StringBuilder word = new StringBuilder();
    for (int index = 0; index < message.length() && word.length() < MAX_CHARS; index++) {
      char c = message.charAt(index);
      if (c == ' ') {
        word.append('~');
      } else if ((c < 128 && Character.isLetterOrDigit(c)) || PLAIN_MARKS.indexOf(c) >= 0) {
        word.append(c);
      } else {
        word.append('#').append(HexFormat.of().toHexDigits(c));
      }
    }
    return word.substring(0, Math.min(MAX_CHARS, word.length()));
  }

  /** Reverses {@link #encode}. An escape that could control a terminal yields {@code _}. */
  public static String decode(String word) {
    StringBuilder message = new StringBuilder(word.length());
    int index = 0;
    while (index < word.length()) {
      if (isEscape(word, index)) {
        char c = (char) HexFormat.fromHexDigits(word, index + 1, index + ESCAPE_CHARS);
        message.append(
            Character.isISOControl(c) || Character.getType(c) == Character.FORMAT ? '_' : c);
        index += ESCAPE_CHARS;
      } else {
        message.append(word.charAt(index) == '~' ? ' ' : word.charAt(index));
        index++;
      }
    }
    return message.toString();
  }

  private static boolean isEscape(String word, int index) {
    return word.charAt(index) == '#'
        && index + ESCAPE_CHARS <= word.length()
        && word.substring(index + 1, index + ESCAPE_CHARS).chars().allMatch(HexFormat::isHexDigit);
  }
}
