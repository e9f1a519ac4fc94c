package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.ralectrl.setup.JavaTrial;

/** A command for rale-restart and the package's scripts, which the help does not list. */
final class TryJavaCommand implements Subcommand {
  private static final String NAME = "_TRY-JAVA";

  @Override
  public Syntax syntax() {
    return new Syntax(
        NAME,
        "try a service's options for Java",
        List.of("ralectrl " + NAME + " UNIT PROGRAM"),
        List.of("Fails if the program does not start with the options of that systemd unit."),
        new Syntax.Positions("UNIT PROGRAM", "The service, and the absolute path of its launcher."),
        List.of());
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    List<String> words = arguments.positions();
    if (words.size() != 2) {
      throw CommandValues.usageError(NAME, "expected UNIT PROGRAM");
    }
    new JavaTrial(words.get(0)).require(words.get(1));
  }
}
