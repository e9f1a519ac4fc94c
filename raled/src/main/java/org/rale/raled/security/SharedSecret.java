package org.rale.raled.security;

import java.security.SecureRandom;
import java.util.HexFormat;

/**
 * A secret that must not appear in any message, log or metric.
 *
 * @param text at most {@value #MAX_CHARS} characters, none of them a control character
 */
public record SharedSecret(String text) {
  /** A shorter secret can be guessed. */
  public static final int SAFE_CHARS = 16;

  public static final int MAX_CHARS = 1024;

  private static final String ROTATED = "rale2-";

  public SharedSecret {
    if (text.isEmpty() || text.length() > MAX_CHARS) {
      throw new IllegalArgumentException("a secret of " + text.length() + " characters");
    }
  }

  /** Returns a new secret for a rotation, which only nodes that know of rotations take part in. */
  public static SharedSecret rotated() {
    byte[] bytes = new byte[32];
    new SecureRandom().nextBytes(bytes);
    return new SharedSecret(ROTATED + HexFormat.of().formatHex(bytes));
  }

  /** Whether a rotation has made it. Login tokens then depend on it. */
  public boolean isRotated() {
    return text.startsWith(ROTATED) && text.substring(ROTATED.length()).matches("[0-9a-f]{64}");
  }

  public boolean canBeGuessed() {
    return text.length() < SAFE_CHARS;
  }

  @Override
  public String toString() {
    return "(a secret)";
  }
}
