package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.request.Request;
import org.rale.request.Response;

final class TransferCommand implements Subcommand {
  private static final Option NODE_ID = Option.text("ID", "The same as ID.", "-i", "--node-id");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "TRANSFER",
        "transfer leadership to another node",
        List.of("ralectrl [GLOBAL OPTIONS] TRANSFER [ID|NAME]"),
        List.of("Transfers leadership and prints the new leader."),
        new Syntax.Positions("ID|NAME", "The new leader (the most up-to-date node)."),
        List.of(NODE_ID));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    String id = CommandValues.optional("TRANSFER", arguments.positions(), arguments.text(NODE_ID));
    int target = 0;
    if (id != null) {
      target =
          !arguments.has(NODE_ID) && Members.isName(id)
              ? Members.named(id, context).id()
              : ValueParser.nodeId("--node-id", id);
    }
    context.show(
        new Request.Transfer(target),
        Response.Transferred.class,
        reply -> context.output().line("leader is node " + reply.leaderId()));
  }
}
