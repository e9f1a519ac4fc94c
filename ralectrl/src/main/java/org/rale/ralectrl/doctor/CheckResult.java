package org.rale.ralectrl.doctor;

import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Cause;

/**
 * One result of a check, as DOCTOR prints it. It may also say that all is well.
 *
 * @param message what was found, without a full stop
 * @param hint what to do, in sentences; empty if there is nothing to do
 * @param code the stable code of a PostgreSQL problem; empty for other findings
 * @param origin lets the text show the findings with one cause together; null if it stands alone
 */
record CheckResult(
    Level level, String check, String message, String hint, String code, @Nullable Origin origin) {
  CheckResult(Level level, String check, String message, String hint) {
    this(level, check, message, hint, "", null);
  }

  sealed interface Origin {}

  record SilentNode(String name) implements Origin {}

  record InPostgres(String cluster, Cause cause) implements Origin {}

  /** Ordered from best to worst. */
  enum Level {
    OK,
    /** The cluster works, but needs attention, or a part of it could not be checked. */
    WARNING,
    /** Something has failed, or the next failure would not be survived as planned. */
    PROBLEM;

    String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
