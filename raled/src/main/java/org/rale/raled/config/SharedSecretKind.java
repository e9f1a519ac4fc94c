package org.rale.raled.config;

import java.util.Optional;
import org.rale.raled.security.SharedSecret;
import org.rale.settings.BadValueException;

/**
 * The value of {@code shared_secret}.
 *
 * @param secret empty if the key is set to nothing
 */
record SharedSecretKind(Optional<SharedSecret> secret) {
  static final String HINT = "Generate a secret with: openssl rand -hex 32";

  /** Its errors never quote the text. */
  static final Kind<SharedSecretKind> KIND =
      new Kind<>(
          SharedSecretKind.class,
          "a string of at most " + SharedSecret.MAX_CHARS + " characters",
          "at most " + SharedSecret.MAX_CHARS + " characters",
          SharedSecretKind::parse);

  private static SharedSecretKind parse(String text) throws BadValueException {
    if (text.isEmpty()) {
      return new SharedSecretKind(Optional.empty());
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
    return new SharedSecretKind(Optional.of(new SharedSecret(text)));
  }
}
