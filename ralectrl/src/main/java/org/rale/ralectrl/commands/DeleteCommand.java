package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.Option;
import org.rale.ralectrl.syntax.ParsedArguments;
import org.rale.ralectrl.syntax.Syntax;
import org.rale.request.Request;
import org.rale.request.Response;

final class DeleteCommand implements Subcommand {
  private static final Option KEY = Option.text("KEY", "The same as KEY.", "--key");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "DELETE",
        "remove a key",
        List.of("ralectrl [GLOBAL OPTIONS] DELETE KEY"),
        List.of(
            "Removes a key and prints \"deleted 1\", or \"deleted 0\" if the key did not"
                + " exist. Exits with 0 in both cases."),
        new Syntax.Positions("KEY", "The key."),
        List.of(KEY));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    String text =
        CommandValues.of("DELETE", arguments.positions(), new CommandValues.Value(KEY, arguments))
            .get(0);
    context.show(
        new Request.Change(new StoreCommand.Delete(Origin.NONE, KeyArguments.key(text))),
        Response.Deleted.class,
        reply -> context.output().line("deleted " + reply.count()));
  }
}
