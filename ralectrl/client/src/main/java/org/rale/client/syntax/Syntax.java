package org.rale.client.syntax;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes the arguments of a command, for both the parser and the help.
 *
 * @param name the command in upper case
 * @param summary its line in the list of all commands
 * @param synopsis the ways to write it, one per line
 * @param description the paragraphs of its help
 * @param positions its positional arguments; null if it takes none
 * @param options its own options, without the global ones
 */
public record Syntax(
    String name,
    String summary,
    List<String> synopsis,
    List<String> description,
    @Nullable Positions positions,
    List<Option> options) {

  /** Positional arguments, any number of them. The command checks how many there are. */
  public record Positions(String label, String description) {}
}
