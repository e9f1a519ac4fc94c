package org.rale.settings;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * An error or warning in the configuration. Like a message of PostgreSQL, it says what is wrong,
 * and may add a detail and a hint.
 *
 * @param detail what was expected, or null if the message says it all
 * @param hint what to do, or null if there is nothing to recommend
 */
public record ConfigProblem(
    Severity severity,
    Place place,
    String message,
    @Nullable String detail,
    @Nullable String hint) {

  /** Whether the daemon can start: an error prevents it, a warning does not. */
  public enum Severity {
    WARNING,
    ERROR
  }

  public static ConfigProblem error(
      Place place, String message, @Nullable String detail, @Nullable String hint) {
    return new ConfigProblem(Severity.ERROR, place, message, detail, hint);
  }

  public static ConfigProblem warning(Place place, String message, @Nullable String detail) {
    return new ConfigProblem(Severity.WARNING, place, message, detail, null);
  }

  public boolean isError() {
    return severity == Severity.ERROR;
  }

  /**
   * Returns the problem as one to three lines, without a line end after the last one. The texts may
   * quote anything from the file, so control characters are shown as \xNN.
   */
  public String render() {
    StringBuilder text = new StringBuilder();
    text.append(place).append(isError() ? ": error: " : ": warning: ").append(shown(message));
    if (detail != null) {
      text.append("\n  detail: ").append(shown(detail));
    }
    if (hint != null) {
      text.append("\n  hint: ").append(shown(hint));
    }
    return text.toString();
  }

  private static String shown(String text) {
    StringBuilder shown = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (Character.isISOControl(c)) {
        shown.append(String.format(Locale.ROOT, "\\x%02x", (int) c));
      } else {
        shown.append(c);
      }
    }
    return shown.toString();
  }

  public static boolean anyError(List<ConfigProblem> problems) {
    return problems.stream().anyMatch(ConfigProblem::isError);
  }
}
