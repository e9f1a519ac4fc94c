package org.rale.diagnosis;

import java.util.List;
import org.rale.agentkeys.Cause.Step;

/**
 * Something that is wrong with the store or with a PostgreSQL cluster, or could be better.
 *
 * @param headline one short sentence without a full stop. It has no figures that change all the
 *     time, because screen readers announce each change
 * @param message more about it; may be empty. {@link StoreDiagnosis} gives DOCTOR's phrase, which
 *     scripts match. The status page shows sentences
 * @param consequences sentences
 * @param offlineNode the member of the store whose silence it reports; may be empty
 */
public record Finding(
    Level level,
    String headline,
    String message,
    List<String> consequences,
    List<Step> remedy,
    String offlineNode) {
  /** How bad it is, worst first. */
  public enum Level {
    /** Writes fail, or may be lost. */
    BROKEN,
    /** Something has failed, which by itself does not stop the cluster. */
    FAULT,
    /** A fault that the finding on the missing leader accounts for, so a summary may omit it. */
    SYMPTOM,
    /** The cluster works, but needs attention. */
    WARNING,
    /** A condition that may be deliberate, or pass by itself. */
    HINT
  }

  public Finding(
      Level level, String headline, String message, List<String> consequences, List<Step> remedy) {
    this(level, headline, message, consequences, remedy, "");
  }

  public Finding(Level level, String headline, String message) {
    this(level, headline, message, List.of(), List.of());
  }

  Finding(Level level, String headline, String message, String remedy) {
    this(level, headline, message, List.of(Step.of(remedy)));
  }

  Finding(Level level, String headline, String message, List<Step> remedy, String... consequences) {
    this(level, headline, message, List.of(consequences), remedy);
  }
}
