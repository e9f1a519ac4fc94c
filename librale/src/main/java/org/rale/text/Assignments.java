package org.rale.text;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * Parses lists of {@code name=value}. An entry without a name or without "=" is skipped. The maps
 * keep the order of the list.
 */
public final class Assignments {
  private Assignments() {}

  /** The first value of a name counts, as in an environment. */
  public static Map<String, String> firstWins(List<String> entries) {
    Map<String, String> values = new LinkedHashMap<>();
    forEach(entries, values::putIfAbsent);
    return values;
  }

  /** The last value of a name counts, as on PostgreSQL's command line. */
  public static Map<String, String> lastWins(List<String> entries) {
    Map<String, String> values = new LinkedHashMap<>();
    forEach(entries, values::put);
    return values;
  }

  /** Passes each name and its value to the action, in order. */
  public static void forEach(List<String> entries, BiConsumer<String, String> action) {
    for (String entry : entries) {
      int equals = entry.indexOf('=');
      if (equals > 0) {
        action.accept(entry.substring(0, equals), entry.substring(equals + 1));
      }
    }
  }
}
