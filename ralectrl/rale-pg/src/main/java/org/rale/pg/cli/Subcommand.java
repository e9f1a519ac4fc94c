package org.rale.pg.cli;

import java.util.List;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.Syntax;

/** A command of rale-pg, with its options and their rules. {@link CommandTable} lists them all. */
public sealed interface Subcommand
    permits ClusterCommand, ReleaseCommand, RunCommand, SetupCommand {
  /** Describes its options and its help. */
  Syntax syntax();

  /**
   * Checks how the options are combined, before any file is read.
   *
   * @throws Failure with exit code 2
   */
  default void check(ParsedCommand arguments) throws Failure {}

  /** Returns whether rale-pg.conf must exist. */
  default boolean needsSettings() {
    return true;
  }

  /** Describes a command that takes only options. Its name is the first word of the synopsis. */
  static Syntax describe(String synopsis, String summary, String details, Option... options) {
    String description =
        Character.toUpperCase(summary.charAt(0)) + summary.substring(1) + ". " + details;
    return new Syntax(
        synopsis.split(" ", 2)[0],
        summary,
        List.of("rale-pg " + synopsis),
        List.of(description),
        null,
        List.of(options));
  }
}
