package org.rale.raled.security;

import org.rale.tls.SigningSecret;

/**
 * A secret that must not appear in any message, log or metric.
 *
 * @param text at most {@value #MAX_CHARS} characters, none of them a control character
 */
public record SharedSecret(String text) {
  /** A shorter secret can be guessed. */
  public static final int SAFE_CHARS = 16;

  public static final int MAX_CHARS = 1024;

  public SharedSecret {
    if (text.isEmpty() || text.length() > MAX_CHARS) {
      throw new IllegalArgumentException("a secret of " + text.length() + " characters");
    }
  }

  /** Returns a new secret that {@link #isRotated}. */
  public static SharedSecret rotated() {
    return new SharedSecret(SigningSecret.generate());
  }

  /** Returns whether login tokens depend on this secret. */
  public boolean isRotated() {
    return SigningSecret.matches(text);
  }

  public boolean canBeGuessed() {
    return text.length() < SAFE_CHARS;
  }

  @Override
  public String toString() {
    return "(a secret)";
  }
}
