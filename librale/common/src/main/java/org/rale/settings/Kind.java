package org.rale.settings;

/**
 * A type of value: its parser, and descriptions of the allowed values.
 *
 * @param expected the allowed values, to follow "expected": "a whole number from 1 to 100"
 * @param range a shorter form for tables: "1 to 100"
 * @param parser receives the text without quotes and surrounding spaces
 */
public record Kind<T>(String expected, String range, Parser<T> parser) {

  /** Parses a value. */
  @FunctionalInterface
  public interface Parser<T> {
    T parse(String text) throws BadValueException;
  }

  public T parse(String text) throws BadValueException {
    return parser.parse(text);
  }

  /** Returns a kind that also accepts an empty text, as an unset variable leaves it. */
  public Kind<T> orIfEmpty(T value) {
    return new Kind<>(expected, range, text -> text.isEmpty() ? value : parse(text));
  }

  /** Returns a sentence that says why {@link #parse} refused a value. */
  public String explain(BadValueException e) {
    String reason = e.reason();
    return reason != null ? reason : "Expected " + expected + ".";
  }
}
