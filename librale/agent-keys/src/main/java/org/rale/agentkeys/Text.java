package org.rale.agentkeys;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.rale.text.Assignments;

/** The encoding of values in the store. It is simple enough for a shell. */
public final class Text {
  /** Stands for a number that is missing or malformed. */
  public static final long UNKNOWN = -1;

  private static final int MAX_VALUE_CHARS = 16 << 10;

  private static final int MAX_NAME_CHARS = 40;
  private static final int MAX_DIGITS = 18;

  private Text() {}

  /** Returns a decimal number, or {@link #UNKNOWN}. Leading zeros are allowed. */
  public static long number(String text) {
    if (text.isEmpty() || text.length() > MAX_DIGITS) {
      return UNKNOWN;
    }
    long number = 0;
    for (int index = 0; index < text.length(); index++) {
      char digit = text.charAt(index);
      if (digit < '0' || digit > '9') {
        return UNKNOWN;
      }
      number = number * 10 + (digit - '0');
    }
    return number;
  }

  /** Returns whether the text is 1 to 40 letters, digits, {@code _} and {@code -}. */
  public static boolean isName(String text) {
    return text.length() <= MAX_NAME_CHARS && consistsOf(text, "_-");
  }

  /** Returns whether the text is not empty, and has only ASCII letters, digits and these marks. */
  public static boolean consistsOf(String text, String marks) {
    for (int index = 0; index < text.length(); index++) {
      if (!isAllowed(text.charAt(index), marks)) {
        return false;
      }
    }
    return !text.isEmpty();
  }

  /** Cuts a value from the store, and replaces each character that no agent writes. */
  static String clean(String value) {
    char[] kept = value.substring(0, Math.min(MAX_VALUE_CHARS, value.length())).toCharArray();
    for (int index = 0; index < kept.length; index++) {
      if (!isAllowed(kept[index], "_.,:;/()+~'=# -")) {
        kept[index] = '_';
      }
    }
    return new String(kept);
  }

  /** Truncates a text, and replaces each character that could control a terminal. */
  static String printable(String text, int maxChars) {
    String kept = text.length() > maxChars ? text.substring(0, maxChars - 1) + "…" : text;
    StringBuilder printable = new StringBuilder(kept.length());
    int index = 0;
    while (index < kept.length()) {
      int c = kept.codePointAt(index);
      index += Character.charCount(c);
      printable.appendCodePoint(
          switch (Character.getType(c)) {
            case Character.CONTROL,
                Character.FORMAT,
                Character.SURROGATE,
                Character.LINE_SEPARATOR,
                Character.PARAGRAPH_SEPARATOR ->
                '_';
            default -> c;
          });
    }
    return printable.toString();
  }

  /** Returns the stored form of a constant: its name in lower case. */
  static String word(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }

  /** Reverses {@link #word}. */
  static <E extends Enum<E>> E constant(String word, E fallback) {
    for (E constant : fallback.getDeclaringClass().getEnumConstants()) {
      if (constant.name().equalsIgnoreCase(word)) {
        return constant;
      }
    }
    return fallback;
  }

  private static boolean isAllowed(char c, String marks) {
    return (c >= 'a' && c <= 'z')
        || (c >= '0' && c <= '9')
        || (c >= 'A' && c <= 'Z')
        || marks.indexOf(c) >= 0;
  }

  /** Parses {@code name=value} pairs with blanks between them. The first of a name counts. */
  public static Map<String, String> fields(String value) {
    return Assignments.firstWins(List.of(value.split(" ")));
  }

  /** Formats a size as PostgreSQL's {@code pg_size_pretty} does, such as "312 bytes" or "30 MB". */
  public static String size(long bytes) {
    List<String> units = List.of("bytes", "kB", "MB", "GB", "TB");
    int unit = 0;
    long amount = bytes;
    while (amount >= 10 * 1024 && unit < units.size() - 1) {
      amount = (amount + 512) / 1024;
      unit++;
    }
    return amount + " " + units.get(unit);
  }
}
