package org.rale.raled.config;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.rale.settings.Place;

/**
 * The values that were set in the file and the environment. Each one is in its range.
 *
 * @param given the keys that were set, by name
 */
record Settings(Map<String, Given> given) {

  /**
   * A key that was set.
   *
   * @param value of the key's type
   * @param text the value as it was written, with variables expanded
   */
  record Given(Object value, String text, Place place) {}

  Settings {
    given = Map.copyOf(given);
  }

  /** The value that was set, or empty. */
  @SuppressWarnings("unchecked") // The key's own kind has parsed the value.
  <T> Optional<T> find(ConfigKey<T> key) {
    return Optional.ofNullable(given.get(key.name())).map(found -> (T) found.value());
  }

  /** The value that was set, or the default. */
  <T> T get(ConfigKey<T> key) {
    return find(key).orElseGet(key::defaultValue);
  }

  /** Where the key was set, for error messages. Empty if it was not set. */
  Optional<Place> place(ConfigKey<?> key) {
    return Optional.ofNullable(given.get(key.name())).map(Given::place);
  }

  /** Where the first of these keys that is set was set, for messages about several keys. */
  Place firstPlace(ConfigKey<?>... keys) {
    return Stream.of(keys)
        .flatMap(key -> place(key).stream())
        .findFirst()
        .orElse(new Place("the defaults", 0));
  }

  String bindIp() {
    return find(ConfigKeys.BIND_IP).orElse(get(ConfigKeys.NODE_IP));
  }

  String httpIp() {
    return find(ConfigKeys.HTTP_IP).orElse(bindIp());
  }

  /** The current value as it would be written in the file. */
  String text(ConfigKey<?> key) {
    Given found = given.get(key.name());
    return found == null ? key.defaultText() : found.text();
  }

  /** Returns these settings, but with the other settings' value of one key. */
  Settings with(ConfigKey<?> key, Settings other) {
    Map<String, Given> merged = new LinkedHashMap<>(given);
    merged.compute(key.name(), (name, _) -> other.given.get(name));
    return new Settings(merged);
  }
}
