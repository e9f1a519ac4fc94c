package org.rale.raled.config;

import org.rale.settings.BadValueException;

/**
 * A type of value: its parser, and descriptions of the allowed values.
 *
 * @param expected the allowed values, to follow "expected": "a whole number from 1 to 100"
 * @param range a shorter form for tables: "1 to 100"
 * @param parser receives the text without quotes and surrounding spaces
 */
record Kind<T>(String expected, String range, Parser<T> parser) {

  /** Parses a value. */
  @FunctionalInterface
  interface Parser<T> {
    T parse(String text) throws BadValueException;
  }

  T parse(String text) throws BadValueException {
    return parser.parse(text);
  }
}
