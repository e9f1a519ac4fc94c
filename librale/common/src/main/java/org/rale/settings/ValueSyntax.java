package org.rale.settings;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The syntax of values in the settings and options of all programs. It uses no regular expressions
 * or lambdas, which would slow the start of every command.
 */
public final class ValueSyntax {
  private static final int MAX_NUMBER_CHARS = 24;

  private ValueSyntax() {}

  /** Parses on, true, yes or 1, or their opposites, in any case. Returns empty for other text. */
  public static Optional<Boolean> bool(String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "true", "on", "yes", "1" -> Optional.of(true);
      case "false", "off", "no", "0" -> Optional.of(false);
      default -> Optional.empty();
    };
  }

  /** Parses a decimal integer from {@code min} to {@code max}, inclusive. */
  public static long integer(String text, long min, long max) throws BadValueException {
    requireNumeric(text);
    try {
      long number = Long.parseLong(text);
      if (number >= min && number <= max) {
        return number;
      }
    } catch (NumberFormatException _) {
      // Malformed and too large are reported alike.
    }
    throw new BadValueException();
  }

  /**
   * Parses a time or a size, such as {@code 1.5s} or {@code 16 MB}.
   *
   * @param bare the unit of a number that has none
   * @param min the least result, in milliseconds or bytes, as is {@code max}
   * @return milliseconds or bytes, rounded down
   */
  public static long amount(String text, Unit bare, long min, long max) throws BadValueException {
    int end = text.length();
    while (end > 0 && Character.isLetter(text.charAt(end - 1))) {
      end--;
    }
    Unit unit = end == text.length() ? bare : Unit.named(text.substring(end));
    if (unit == null || unit.isTime() != bare.isTime()) {
      throw new BadValueException();
    }
    BigDecimal number = decimal(text.substring(0, end).stripTrailing());
    if (unit.factor == 1 && number.scale() > 0) {
      // The author of "1.5" did not mean milliseconds or bytes.
      throw new BadValueException();
    }
    BigDecimal amount = number.multiply(BigDecimal.valueOf(unit.factor));
    if (amount.compareTo(BigDecimal.valueOf(min)) < 0
        || amount.compareTo(BigDecimal.valueOf(max)) > 0) {
      throw new BadValueException();
    }
    return amount.longValue();
  }

  /** Splits a list at commas and blanks. No item of the result is empty. */
  public static List<String> list(String text) {
    List<String> items = new ArrayList<>();
    for (String item : text.replace('\t', ',').replace(' ', ',').split(",", -1)) {
      if (!item.isBlank()) {
        items.add(item.strip());
      }
    }
    return items;
  }

  /** Java's parsers would also accept exponents, and the digits of other scripts. */
  private static void requireNumeric(String text) throws BadValueException {
    for (int index = 0; index < text.length(); index++) {
      if (index == MAX_NUMBER_CHARS || "+-.0123456789".indexOf(text.charAt(index)) < 0) {
        throw new BadValueException();
      }
    }
  }

  private static BigDecimal decimal(String text) throws BadValueException {
    requireNumeric(text);
    try {
      return new BigDecimal(text);
    } catch (NumberFormatException _) {
      throw new BadValueException();
    }
  }
}
