package org.rale.raled.config;

import java.util.List;
import java.util.Locale;
import org.rale.settings.BadValueException;

/**
 * The definition of one raled setting.
 *
 * @param name in lower case, with underscores
 * @param aliases other names of the same setting
 * @param kind the type and range of its values
 * @param defaultText the default as it would be written in the file; for a derived default, a
 *     description of it
 * @param isDerived whether the default depends on other keys
 * @param isReloadable whether a running daemon accepts a new value on SIGHUP
 * @param effect whether setting the key has an effect
 * @param help one or two sentences for the operator
 */
record ConfigKey<T>(
    String name,
    List<String> aliases,
    Kind<T> kind,
    String defaultText,
    boolean isDerived,
    boolean isReloadable,
    Effect effect,
    String help) {

  /** What happens if the key is set. */
  enum Effect {
    /** The key does what its help says. */
    FULL,
    /** The key has no effect yet, and setting it causes a warning. */
    NONE
  }

  ConfigKey {
    aliases = List.copyOf(aliases);
  }

  static <T> ConfigKey<T> of(String name, Kind<T> kind, String defaultText, String help) {
    return new ConfigKey<>(name, List.of(), kind, defaultText, false, false, Effect.FULL, help);
  }

  ConfigKey<T> alias(String... names) {
    return new ConfigKey<>(
        name, List.of(names), kind, defaultText, isDerived, isReloadable, effect, help);
  }

  ConfigKey<T> derived() {
    return new ConfigKey<>(name, aliases, kind, defaultText, true, isReloadable, effect, help);
  }

  ConfigKey<T> reloadable() {
    return new ConfigKey<>(name, aliases, kind, defaultText, isDerived, true, effect, help);
  }

  ConfigKey<T> effect(Effect other) {
    return new ConfigKey<>(name, aliases, kind, defaultText, isDerived, isReloadable, other, help);
  }

  /** The value if the key is not set. Not for a key with a derived default. */
  T defaultValue() {
    if (isDerived) {
      throw new IllegalStateException("the default of " + name + " depends on other keys");
    }
    try {
      return kind.parse(defaultText);
    } catch (BadValueException e) {
      throw new IllegalStateException("the default of " + name + " is out of its own range", e);
    }
  }

  /** Whether no message may show the value. */
  boolean isSecret() {
    return kind.type().equals(SharedSecretKind.class);
  }

  /** The environment variable that overrides the key in the file. */
  static String variable(String nameOrAlias) {
    return "RALE_" + nameOrAlias.toUpperCase(Locale.ROOT);
  }
}
