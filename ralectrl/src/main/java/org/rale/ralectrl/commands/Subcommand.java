package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;

/** A command of ralectrl, such as PUT. */
public interface Subcommand {
  /** Describes the arguments and the help of this command. */
  Syntax syntax();

  /**
   * Runs the command and prints the result.
   *
   * @param arguments the arguments after the command name
   * @throws Failure if the command fails; the caller prints it
   * @throws IOException if standard input or output fails
   */
  void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException;

  /**
   * Returns the program's exit code once {@link #run} has returned. Commands with several kinds of
   * success override it.
   */
  default int exitCode() {
    return ExitCode.DONE;
  }

  /** Returns how many of the last words are meant for another program, and need not be text. */
  default int passesOn(List<String> words) {
    return 0;
  }

  /** Replaces short options that only their value distinguishes from a global option. */
  default List<String> expandShortOptions(List<String> words) {
    return words;
  }
}
