package org.rale.client.syntax;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The user's arguments, split into options and positional arguments.
 *
 * @param words all arguments, as written
 * @param options the values of the given options, by long name; a flag's value has no meaning
 * @param positions the arguments that belong to no option, in order. In the global arguments, these
 *     are the command and everything after it
 */
public record ParsedArguments(
    List<String> words, Map<String, String> options, List<String> positions) {
  public static final ParsedArguments NONE = new ParsedArguments(List.of(), Map.of(), List.of());

  /** Returns the option's value; null if it was not given. */
  public @Nullable String text(Option option) {
    return options.get(option.name());
  }

  /**
   * Returns the option's value.
   *
   * @param defaultValue the value if the option was not given
   */
  public String text(Option option, String defaultValue) {
    return options.getOrDefault(option.name(), defaultValue);
  }

  /** Returns whether the option was given. */
  public boolean has(Option option) {
    return options.containsKey(option.name());
  }
}
