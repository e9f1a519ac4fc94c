package org.rale.raled.config;

import java.util.Optional;
import org.rale.raled.security.SharedSecret;
import org.rale.settings.BadValueException;
import org.rale.settings.Kind;

/** Parses {@code shared_secret}. An empty text means that there is no secret. */
final class SharedSecretValue {
  static final String HINT = "Generate a secret with: openssl rand -hex 32";

  /** Parses the value, with errors that never quote the secret. */
  static final Kind<Optional<SharedSecret>> KIND =
      new Kind<>(
          "a string of at most " + SharedSecret.MAX_CHARS + " characters",
          "at most " + SharedSecret.MAX_CHARS + " characters",
          SharedSecretValue::parse);

  private SharedSecretValue() {}

  private static Optional<SharedSecret> parse(String text) throws BadValueException {
    if (text.isEmpty()) {
      return Optional.empty();
    }
    if (text.length() > SharedSecret.MAX_CHARS) {
      throw new BadValueException(
          "It has %s characters: expected at most %s."
              .formatted(text.length(), SharedSecret.MAX_CHARS));
    }
    if (text.chars().anyMatch(Character::isISOControl)) {
      throw new BadValueException("It contains a control character. " + HINT);
    }
    return Optional.of(new SharedSecret(text));
  }
}
