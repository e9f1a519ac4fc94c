package org.rale.raled.config;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.rale.settings.BadValueException;
import org.rale.settings.Kind;

/**
 * The definition of one raled setting.
 *
 * @param name in lower case, with underscores
 * @param aliases other names of the same setting
 * @param kind the type and range of its values
 * @param defaultText the default as it would be written in the file; for a derived default, a
 *     description of it
 * @param help one or two sentences for the operator
 */
record ConfigKey<T>(
    String name,
    List<String> aliases,
    Kind<T> kind,
    String defaultText,
    String help,
    Set<Trait> traits) {

  enum Trait {
    /** The default depends on other keys. */
    DERIVED,
    /** A running daemon accepts a new value on SIGHUP. */
    RELOADABLE,
    /** The key has no effect yet, and setting it causes a warning. */
    IGNORED
  }

  boolean is(Trait trait) {
    return traits.contains(trait);
  }

  /** The name, then the aliases. */
  List<String> names() {
    return Stream.concat(Stream.of(name), aliases.stream()).toList();
  }

  /** The value if the key is not set. Not for a key with a derived default. */
  T defaultValue() {
    if (is(Trait.DERIVED)) {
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
    return kind.equals(SharedSecretValue.KIND);
  }
}
