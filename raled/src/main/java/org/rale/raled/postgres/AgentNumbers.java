package org.rale.raled.postgres;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses the agents' numbers. */
final class AgentNumbers {
  private static final Pattern DIGITS = Pattern.compile("[0-9]{1,18}");

  private AgentNumbers() {}

  /** Returns a number that is not negative; -1 in place of any other text. */
  static long parse(@Nullable String text) {
    return text != null && DIGITS.matcher(text).matches() ? Long.parseLong(text) : -1;
  }
}
