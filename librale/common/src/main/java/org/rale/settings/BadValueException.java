package org.rale.settings;

import org.jspecify.annotations.Nullable;

/** Thrown if a text is not a valid value for a setting. */
public final class BadValueException extends Exception {
  private final @Nullable String reason;

  /** For a value that needs no explanation beyond the setting's expected format. */
  public BadValueException() {
    this(null);
  }

  /**
   * @param reason a sentence that explains more than the setting's expected format, or null
   */
  public BadValueException(@Nullable String reason) {
    super(reason, null, false, false);
    this.reason = reason;
  }

  /** Returns a sentence that explains more than the setting's expected format, or null. */
  public @Nullable String reason() {
    return reason;
  }
}
