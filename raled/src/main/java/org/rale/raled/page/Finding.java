package org.rale.raled.page;

import java.util.Comparator;
import java.util.List;
import org.rale.agentkeys.Cause;

/**
 * A problem or hint for the DBA.
 *
 * @param what the problem, in one short sentence without a full stop. It has no figures that change
 *     all the time, because screen readers read it out when it changes
 * @param advice more about it, in sentences; may be empty
 * @param consequences sentences
 * @param steps what to do after reading the advice
 */
record Finding(
    Level level, String what, String advice, List<String> consequences, List<Cause.Step> steps) {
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
    this(level, what, advice, List.of(), List.of());
  }

  Finding(Level level, String what, String advice, String command) {
    this(level, what, advice, List.of(), List.of(Cause.Step.of("", command)));
  }
}
