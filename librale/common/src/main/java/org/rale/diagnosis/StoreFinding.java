package org.rale.diagnosis;

import java.util.List;
import org.rale.agentkeys.Cause;

/**
 * Something that is wrong with the store.
 *
 * @param headline has no figures that change all the time, because screen readers announce each
 *     change
 * @param cause its message is DOCTOR's, which scripts match
 */
public record StoreFinding(Level level, String headline, Cause cause) {
  /** How bad it is, worst first. */
  public enum Level {
    /** Writes fail, or may be lost. */
    OUTAGE,
    /** Something has failed, which by itself does not stop the cluster. */
    FAULT,
    /** A fault that the finding on the missing leader accounts for, so a summary may omit it. */
    SYMPTOM,
    /** Nothing has failed, but the cluster needs attention. */
    WARNING,
    /** It may be deliberate, or pass by itself. */
    HINT
  }

  StoreFinding(Level level, String headline, String message, String remedy) {
    this(level, headline, message, List.of(Cause.Step.of(remedy)));
  }

  StoreFinding(
      Level level,
      String headline,
      String message,
      List<Cause.Step> remedy,
      String... consequences) {
    this(
        level,
        headline,
        new Cause(Cause.Kind.STORE_NODE, message, List.of(consequences), remedy, List.of(), ""));
  }
}
