package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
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
        List.of("ralectrl [GLOBAL OPTIONS] LIST [-p|--pretty]"),
        List.of("Prints the members of the cluster, as the server sees them."),
        null,
        List.of(PRETTY));
  }

  @Override
  public List<String> expandShortOptions(List<String> words) {
    List<String> expanded = new ArrayList<>(words);
    for (int i = 0; i < words.size(); i++) {
      if (words.get(i).equals("-p")
          && (i + 1 == words.size() || words.get(i + 1).startsWith("-"))) {
        expanded.set(i, PRETTY.name());
      }
    }
    return expanded;
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    CommandContext.Text<Response.Nodes> text =
        reply -> {
          context
              .output()
              .line(
                  arguments.has(PRETTY)
                      ? ListTable.boxed(reply.nodes())
                      : ListTable.plain(reply.nodes()));
          if (reply.nodes().isEmpty() && context.terminal()) {
            context
                .output()
                .note("this node is in no cluster yet; ralectrl HELP ADD explains how to add it");
          }
        };
    if (context.servers().size() == 1) {
      context.show(new Request.ListNodes(), Response.Nodes.class, text);
    } else {
      context.showView(
          (_, node) -> context.show(node.ask(new Request.ListNodes()), Response.Nodes.class, text));
    }
  }
}
