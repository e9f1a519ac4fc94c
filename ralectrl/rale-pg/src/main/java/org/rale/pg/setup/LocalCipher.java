package org.rale.pg.setup;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.server.configuration.SecretCipher;

/** Finds the key with which a command on this machine encrypts the shared configuration. */
public final class LocalCipher {
  private LocalCipher() {}

  /**
   * Returns null unless this user can read a local copy of the database with this system
   * identifier.
   */
  public static @Nullable SecretCipher find(Path config, String system) {
    try {
      Settings settings = Settings.read(config);
      Account owner = Account.owning(settings.dataDirectory());
      // Root must not run a program that a service may have named.
      if (owner.name().equals("root")) {
        return null;
      }
      String control =
          owner.require(
              settings.programs().resolve("pg_controldata").toString(),
              "-D",
              settings.dataDirectory().toString());
      return control.contains(" " + system + "\n")
          ? SecretCipher.of(
                  owner.readIfPresent(settings.dataDirectory().resolve(SecretCipher.KEPT_KEY))
                      + control)
              .orElse(null)
          : null;
    } catch (Failure e) {
      // A witness has neither PostgreSQL nor its settings.
      return null;
    }
  }
}
