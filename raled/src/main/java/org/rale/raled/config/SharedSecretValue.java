package org.rale.raled.config;

import java.util.Optional;
import org.rale.raled.security.SharedSecret;
import org.rale.settings.BadValueException;

/**
 * The value of {@code shared_secret}.
 *
 * @param secret empty if the key is set to nothing
 */
record SharedSecretValue(Optional<SharedSecret> secret) {
  static final String HINT = "Generate a secret with: openssl rand -hex 32";

  /** Its errors never quote the text. */
  static final Kind<SharedSecretValue> KIND =
      new Kind<>(
          SharedSecretValue.class,
          "a string of at most " + SharedSecret.MAX_CHARS + " characters",
          "at most " + SharedSecret.MAX_CHARS + " characters",
          SharedSecretValue::parse);

  private static SharedSecretValue parse(String text) throws BadValueException {
    if (text.isEmpty()) {
      return new SharedSecretValue(Optional.empty());
    }
    if (text.length() > SharedSecret.MAX_CHARS) {
      throw new BadValueException(
          "It has "
              + text.length()
              + " characters: expected at most "
              + SharedSecret.MAX_CHARS
              + ".");
    }
    if (text.chars().anyMatch(Character::isISOControl)) {
      throw new BadValueException("It contains a control character. " + HINT);
    }
    return new SharedSecretValue(Optional.of(new SharedSecret(text)));
  }
}
