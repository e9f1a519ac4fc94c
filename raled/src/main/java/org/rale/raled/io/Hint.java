package org.rale.raled.io;

/**
 * What the operator can do about an error. raled prints it on the same line as the reason.
 *
 * @param separator stands between the reason and the text
 */
public record Hint(String separator, String text) {
  public static final Hint NONE = new Hint("", "");

  /** A hint that follows a colon. */
  public static Hint phrase(String text) {
    return new Hint(": ", text);
  }

  /** A hint that follows a semicolon. */
  public static Hint clause(String text) {
    return new Hint("; ", text);
  }

  /** A hint for a reason that ends with its own full stop. */
  public static Hint sentence(String text) {
    return new Hint(" ", text);
  }

  /** Returns the line for the operator. */
  public String after(String reason) {
    return reason + separator + text;
  }
}
