package org.rale.client.syntax;

import java.util.List;
import org.rale.typo.Nearest;

/**
 * What the commands of a program have in common.
 *
 * @param options the options that may appear before or after the command
 * @param helpCommand the command line that shows help; {@code %s} stands for a blank and a command
 * @param allowsRepeats whether an option may be repeated, in which case the last one wins
 */
public record ProgramSyntax(
    String name, String synopsis, List<Option> options, String helpCommand, boolean allowsRepeats) {
  /** Returns the hint that points to the help of a command, or of the program if it is empty. */
  public String helpHint(String command) {
    return "Try \"" + helpCommand.formatted(command.isEmpty() ? "" : " " + command) + "\".";
  }

  /** Returns "Did you mean ...? " if a known word is close to the typed one, and otherwise "". */
  public static String suggestion(String typed, Iterable<String> known) {
    return Nearest.to(typed, known).map(word -> "Did you mean " + word + "? ").orElse("");
  }

  /** Returns the hint for a command whose action is missing or unknown. */
  public static String actionHint(String typed, List<String> actions) {
    return suggestion(typed, actions) + "The actions are " + String.join(", ", actions) + ".";
  }

  /** Returns the part of the command line before the command. */
  public Syntax global() {
    return new Syntax(name, "", List.of(synopsis), List.of(), null, options);
  }
}
