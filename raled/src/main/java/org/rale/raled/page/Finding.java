package org.rale.raled.page;

import java.util.Comparator;
import java.util.Locale;

/**
 * A problem or hint for the DBA.
 *
 * @param what the problem, in one short sentence without a full stop. It has no figures that change
 *     all the time, because screen readers read it out when it changes
 * @param advice what to do about it, in sentences; may be empty
 * @param command to be copied into a shell; may be empty
 */
record Finding(Level level, String what, String advice, String command) {
  /** How bad it is, worst first. */
  enum Level {
    /** Writes to RALE or to a PostgreSQL cluster fail. */
    BROKEN,
    /** Everything works, but would not survive the next failure, or will stop working soon. */
    WARNING,
    /** All is well, and could be better. */
    HINT
  }

  static final Comparator<Finding> WORST_FIRST = Comparator.comparing(Finding::level);

  Finding(Level level, String what, String advice) {
    this(level, what, advice, "");
  }

  /**
   * Ends a program's message with a full stop, and capitalises it unless it names a setting first.
   */
  static String sentence(String words) {
    if (words.isEmpty()) {
      return "";
    }
    String begun =
        words.split(" ", 2)[0].contains("_")
            ? words
            : words.substring(0, 1).toUpperCase(Locale.ROOT) + words.substring(1);
    return begun.endsWith(".") || begun.endsWith("…") ? begun : begun + ".";
  }
}
