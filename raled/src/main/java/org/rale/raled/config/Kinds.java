package org.rale.raled.config;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.rale.settings.BadValueException;

/** The kinds of values that keys may have. {@link HostKinds} has those for addresses. */
final class Kinds {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_-]{0,63}");
  private static final Pattern DIGITS = Pattern.compile("[+-]?[0-9]{1,18}");
  private static final Pattern SIZE = Pattern.compile("([0-9]{1,18})\\s*([A-Za-z]*)");

  /** As in PostgreSQL, all units are powers of 1024. */
  private static final Map<String, Long> UNITS =
      Map.of("", 1L, "b", 1L, "kb", 1L << 10, "mb", 1L << 20, "gb", 1L << 30, "tb", 1L << 40);

  static final Kind<String> NODE_NAME =
      new Kind<>(
          "1 to 64 letters, digits, '_' or '-', starting with a letter or a digit",
          "1 to 64 of A-Z a-z 0-9 _ -, first alphanumeric",
          text -> {
            require(NAME.matcher(text).matches());
            return text;
          });

  static final Kind<Path> PATH =
      new Kind<>(
          "a path",
          "a path",
          text -> {
            require(!text.isEmpty());
            try {
              return Path.of(text);
            } catch (InvalidPathException e) {
              throw new BadValueException("This is not a valid path: " + e.getReason() + ".");
            }
          });

  /** An optional file. Its value is the empty path if no file is named. */
  static final Kind<Path> FILE =
      new Kind<>("a path", "a path", text -> text.isEmpty() ? Path.of("") : PATH.parse(text));

  static final Kind<Boolean> BOOL =
      new Kind<>(
          "true or false (or on, off, yes, no, 1, 0)",
          "true, false",
          text ->
              switch (text.toLowerCase(Locale.ROOT)) {
                case "true", "on", "yes", "1" -> true;
                case "false", "off", "no", "0" -> false;
                default -> throw new BadValueException();
              });

  private Kinds() {}

  /**
   * A whole number.
   *
   * @param unit the unit in the plural, for messages, or an empty text
   */
  static Kind<Integer> number(int min, int max, String unit) {
    String ofUnit = unit.isEmpty() ? "" : " of " + unit;
    String inUnit = unit.isEmpty() ? "" : " " + unit;
    return new Kind<>(
        "a whole number" + ofUnit + " from " + min + " to " + max,
        min + " to " + max + inUnit,
        text -> {
          require(DIGITS.matcher(text).matches());
          long value = Long.parseLong(text);
          require(value >= min && value <= max);
          return (int) value;
        });
  }

  /** A number of bytes, with or without a unit. */
  static Kind<Long> size(long min, long max) {
    String least = format(min);
    String most = format(max);
    return new Kind<>(
        "a number of bytes from " + least + " to " + most + ", optionally in kB, MB, GB or TB",
        least + " to " + most + " (bytes, kB, MB, GB, TB)",
        text -> {
          var matcher = SIZE.matcher(text);
          require(matcher.matches());
          Long unit = UNITS.get(matcher.group(2).toLowerCase(Locale.ROOT));
          if (unit == null) {
            throw new BadValueException();
          }
          long number = Long.parseLong(matcher.group(1));
          require(number <= max / unit && number * unit >= min);
          return number * unit;
        });
  }

  private static String format(long bytes) {
    String[] names = {"TB", "GB", "MB", "kB"};
    for (int i = 0; i < names.length; i++) {
      long unit = 1L << (40 - 10 * i);
      if (bytes >= unit && bytes % unit == 0) {
        return bytes / unit + " " + names[i];
      }
    }
    return Long.toString(bytes);
  }

  /** One constant of an enum, written in lower case. */
  static <E extends Enum<E>> Kind<E> choice(Class<E> type) {
    return oneOf(List.of(type.getEnumConstants()));
  }

  /** One of a few words, kept as a string. */
  static Kind<String> word(String... words) {
    return oneOf(List.of(words));
  }

  private static <T> Kind<T> oneOf(List<T> values) {
    List<String> words =
        values.stream().map(each -> each.toString().toLowerCase(Locale.ROOT)).toList();
    String range = String.join(", ", words);
    return new Kind<>(
        "one of " + range,
        range,
        text -> {
          int index = words.indexOf(text.toLowerCase(Locale.ROOT));
          require(index >= 0);
          return values.get(index);
        });
  }

  static void require(boolean valid) throws BadValueException {
    if (!valid) {
      throw new BadValueException();
    }
  }

  /** Any text in a single line. */
  static Kind<String> text(int maxChars) {
    return new Kind<>(
        "a string of at most " + maxChars + " characters",
        "text",
        text -> {
          require(text.length() <= maxChars);
          return text;
        });
  }
}
