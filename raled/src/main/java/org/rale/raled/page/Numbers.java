package org.rale.raled.page;

import java.util.Locale;

/** Formats numbers for the page. */
final class Numbers {
  private Numbers() {}

  /** Such as {@code 12,345}. */
  static String count(long count) {
    return String.format(Locale.ROOT, "%,d", count);
  }

  /** Such as {@code 0.4 ms}. */
  static String micros(long micros) {
    return String.format(Locale.ROOT, "%.1f ms", micros / 1000.0);
  }
}
