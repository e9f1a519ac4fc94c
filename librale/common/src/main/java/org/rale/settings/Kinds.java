package org.rale.settings;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** The kinds of values that the tables of settings are made of. */
public final class Kinds {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_-]{0,63}");

  public static final Kind<String> NODE_NAME =
      new Kind<>(
          "1 to 64 letters, digits, '_' or '-', starting with a letter or a digit",
          "1 to 64 of A-Z a-z 0-9 _ -, first alphanumeric",
          text -> {
            require(NAME.matcher(text).matches());
            return text;
          });

  public static final Kind<Path> PATH =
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
  public static final Kind<Path> FILE =
      new Kind<>("a path", "a path", text -> text.isEmpty() ? Path.of("") : PATH.parse(text));

  public static final Kind<Boolean> BOOL =
      new Kind<>(
          "true or false (or on, off, yes, no, 1, 0)",
          "true, false",
          text -> ValueSyntax.bool(text).orElseThrow(BadValueException::new));

  private Kinds() {}

  /**
   * A whole number.
   *
   * @param unit the unit in the plural, or an empty text. If it names a {@link Unit}, a value may
   *     have another unit of that kind, and is converted
   */
  public static Kind<Integer> number(int min, int max, String unit) {
    String ofUnit = unit.isEmpty() ? "" : " of " + unit;
    String inUnit = unit.isEmpty() ? "" : " " + unit;
    return new Kind<>(
        "a whole number" + ofUnit + " from " + min + " to " + max,
        min + " to " + max + inUnit,
        text -> {
          Unit bare = Unit.named(unit);
          if (bare == null) {
            return (int) ValueSyntax.integer(text, min, max);
          }
          long amount = ValueSyntax.amount(text, bare, min * bare.factor, max * bare.factor);
          require(amount % bare.factor == 0);
          return (int) (amount / bare.factor);
        });
  }

  /** A number of bytes, with or without a unit. */
  public static Kind<Long> size(long min, long max) {
    return amount(min, max, Unit.BYTES);
  }

  /**
   * A time in milliseconds or a size in bytes, as are {@code min} and {@code max}.
   *
   * @param bare the unit of a number that has none
   */
  public static Kind<Long> amount(long min, long max, Unit bare) {
    String range = bare.format(min) + " to " + bare.format(max);
    String units = bare.isTime() ? "ms, s, min, h or d" : "kB, MB, GB or TB";
    return new Kind<>(
        "a number of " + bare.plural() + " from " + range + ", optionally in " + units,
        range + " (" + bare.plural() + ", " + units.replace(" or", ",") + ")",
        text -> ValueSyntax.amount(text, bare, min, max));
  }

  /** One constant of an enum, written in lower case. */
  public static <E extends Enum<E>> Kind<E> choice(Class<E> type) {
    return oneOf(List.of(type.getEnumConstants()));
  }

  /** One of a few words, kept as a string. */
  public static Kind<String> word(String... words) {
    return oneOf(List.of(words));
  }

  private static <T> Kind<T> oneOf(List<T> values) {
    List<String> words = new ArrayList<>();
    for (T value : values) {
      words.add(value.toString().toLowerCase(Locale.ROOT));
    }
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

  public static void require(boolean valid) throws BadValueException {
    if (!valid) {
      throw new BadValueException();
    }
  }

  /** Any text in a single line. */
  public static Kind<String> text(int maxChars) {
    return new Kind<>(
        "a string of at most " + maxChars + " characters",
        "text",
        text -> {
          require(text.length() <= maxChars);
          return text;
        });
  }
}
