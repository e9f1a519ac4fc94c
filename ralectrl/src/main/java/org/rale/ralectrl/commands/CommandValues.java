package org.rale.ralectrl.commands;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;

/**
 * Collects the values of a command. The user may give them all by position or all by option, but
 * not mixed.
 */
final class CommandValues {
  private CommandValues() {}

  /**
   * A value that may be given by option.
   *
   * @param option the long name of the option
   * @param text the value of the option; null if it was not given
   */
  record Value(String option, @Nullable String text) {
    Value(Option option, ParsedArguments arguments) {
      this(option.name(), arguments.text(option));
    }
  }

  /**
   * Returns all values, in the order of {@code values}.
   *
   * @param positions the values that were given by position
   * @throws Failure if a value is missing, or given twice
   */
  static List<String> of(String command, List<String> positions, Value... values) throws Failure {
    List<String> missing = new ArrayList<>();
    List<String> byOption = new ArrayList<>();
    for (Value value : values) {
      if (value.text() == null) {
        missing.add(value.option());
      } else {
        byOption.add(value.text());
      }
    }
    if (positions.isEmpty()) {
      if (!missing.isEmpty()) {
        throw usageError(command, "%s is missing".formatted(String.join(", ", missing)));
      }
      return byOption;
    }
    if (!byOption.isEmpty()) {
      throw usageError(command, "values are given both by position and by option");
    }
    if (positions.size() != values.length) {
      throw usageError(
          command,
          "expected %d %s, got %d"
              .formatted(values.length, values.length == 1 ? "value" : "values", positions.size()));
    }
    return positions;
  }

  /**
   * Returns the value of a command that takes at most one; null if it was not given.
   *
   * @param option the value that was given by option; null if there is none
   */
  static @Nullable String optional(String command, List<String> positions, @Nullable String option)
      throws Failure {
    if (positions.isEmpty()) {
      return option;
    }
    if (option != null) {
      throw usageError(command, "the value is given both by position and by option");
    }
    if (positions.size() > 1) {
      throw usageError(command, "expected at most 1 value, got " + positions.size());
    }
    return positions.get(0);
  }

  /**
   * Checks how many words follow the subcommand.
   *
   * @param expected the words that should follow, for messages
   * @return the first word after the subcommand; empty if none follows
   */
  static String afterSubcommand(
      String command, List<String> words, int min, int max, String expected) throws Failure {
    int count = words.size() - 1;
    if (count < min || count > max) {
      throw usageError(
          command, "expected %s after %s, got %d".formatted(expected, words.get(0), count));
    }
    return count == 0 ? "" : words.get(1);
  }

  static Failure usageError(String command, String message) {
    return Failure.usage(command + ": " + message, GlobalOptions.PROGRAM.helpHint(command));
  }
}
