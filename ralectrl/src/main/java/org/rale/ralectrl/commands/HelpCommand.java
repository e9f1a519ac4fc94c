package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;

final class HelpCommand implements Subcommand {
  @Override
  public Syntax syntax() {
    return new Syntax(
        "HELP",
        "show help for a command",
        List.of("ralectrl HELP [COMMAND]"),
        List.of("Shows help for a command, or lists all commands."),
        new Syntax.Positions("COMMAND", "The command, in any case."),
        List.of());
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    String name = CommandValues.optional("HELP", arguments.positions(), null);
    if (name == null) {
      context.output().line(Usage.program());
      return;
    }
    Subcommand command = Catalog.find(name);
    if (command == null) {
      throw Failure.usage(
          "unknown command \"%s\"".formatted(name), "Commands: " + Catalog.names() + ".");
    }
    context.output().line(Usage.command(command));
  }
}
