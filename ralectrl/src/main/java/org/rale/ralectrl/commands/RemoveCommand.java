package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import org.rale.ralectrl.client.ServerAddress;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.Option;
import org.rale.ralectrl.syntax.ParsedArguments;
import org.rale.ralectrl.syntax.Syntax;
import org.rale.ralectrl.syntax.ValueParser;
import org.rale.request.Request;
import org.rale.request.Response;

final class RemoveCommand implements Subcommand {
  private static final Option NODE_ID = Option.text("ID", "The same as ID.", "-i", "--node-id");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "REMOVE",
        "remove a node from the cluster",
        List.of("ralectrl [GLOBAL OPTIONS] REMOVE ID"),
        List.of(
            "Removes a node from the cluster; a leader transfers leadership first. The node keeps"
                + " running, but no longer votes or takes part in the cluster. In a cluster that"
                + " INIT has made, ROTATE follows, so that the node cannot return without a"
                + " token."),
        new Syntax.Positions("ID", "The node ID."),
        List.of(NODE_ID));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    String id =
        CommandValues.of(
                "REMOVE", arguments.positions(), new CommandValues.Value(NODE_ID, arguments))
            .get(0);
    List<ServerAddress> servers = context.servers();
    context.show(
        servers,
        new Request.Remove(ValueParser.nodeId("--node-id", id)),
        CommandContext.REQUEST_TIMEOUT,
        Response.Removed.class,
        reply -> context.output().line("node %d removed".formatted(reply.id())));
    RotateCommand.afterRemoval(context, servers, context.access());
  }
}
