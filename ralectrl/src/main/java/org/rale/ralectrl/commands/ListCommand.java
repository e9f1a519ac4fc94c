package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.Option;
import org.rale.ralectrl.syntax.ParsedArguments;
import org.rale.ralectrl.syntax.Syntax;
import org.rale.request.Request;
import org.rale.request.Response;

final class ListCommand implements Subcommand {
  private static final Option PRETTY =
      Option.flag("Print a table with borders, and the number of nodes.", "--pretty");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "LIST",
        "list the members of the cluster",
        List.of("ralectrl [GLOBAL OPTIONS] LIST [--pretty]"),
        List.of("Prints the members of the cluster, as the server sees them."),
        null,
        List.of(PRETTY));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    context.show(
        new Request.ListNodes(),
        Response.Nodes.class,
        reply ->
            context
                .output()
                .line(
                    arguments.has(PRETTY)
                        ? ListTable.boxed(reply.nodes())
                        : ListTable.plain(reply.nodes())));
  }
}
