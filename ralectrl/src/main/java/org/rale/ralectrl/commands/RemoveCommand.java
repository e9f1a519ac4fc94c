package org.rale.ralectrl.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;

final class RemoveCommand implements Subcommand {
  private static final Option NODE_ID = Option.text("ID", "The same as ID.", "-i", "--node-id");
  private static final Duration LIST_TIMEOUT = Duration.ofSeconds(2);

  @Override
  public Syntax syntax() {
    return new Syntax(
        "REMOVE",
        "remove a node from the cluster",
        List.of("ralectrl [GLOBAL OPTIONS] REMOVE ID|NAME"),
        List.of(
            "Removes a node from the cluster; a leader transfers leadership first. The node keeps"
                + " running, but no longer votes or takes part in the cluster. In a cluster that"
                + " INIT has made, ROTATE follows, so that the node cannot return without a"
                + " token."),
        new Syntax.Positions("ID|NAME", "The node's ID, or its name as LIST shows it."),
        List.of(NODE_ID));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    String id =
        CommandValues.of(
                "REMOVE", arguments.positions(), new CommandValues.Value(NODE_ID, arguments))
            .getFirst();
    List<ServerAddress> servers = context.servers();
    Request.Remove request;
    if (!arguments.has(NODE_ID) && Members.isName(id)) {
      // The server's list may be stale. The incarnation protects a node that has since got this ID.
      NodeInfo member = Members.named(id, context);
      request = new Request.Remove(member.id(), member.incarnation());
    } else {
      request = new Request.Remove(ValueParser.nodeId("--node-id", id));
    }
    try {
      context.show(
          servers,
          request,
          CommandContext.REQUEST_TIMEOUT,
          Response.Removed.class,
          reply -> context.output().line("node %d removed".formatted(reply.id())));
    } catch (Failure e) {
      throw Members.redirected(e, "REMOVE " + id, context);
    }
    warnOfFewVoters(request.id(), servers, context);
    RotateCommand.afterRemoval(context, servers, context.access());
  }

  private static void warnOfFewVoters(
      int removed, List<ServerAddress> servers, CommandContext context) throws IOException {
    long voters;
    try {
      // The server that answers may not have learned of the removal yet.
      voters =
          Members.list(context, servers, LIST_TIMEOUT).stream()
              .filter(node -> node.id() != removed && !node.role().equals("learner"))
              .count();
    } catch (Failure _) {
      // The removal has succeeded regardless.
      return;
    }
    if (voters == 1 || voters == 2) {
      context
          .output()
          .warning(
              voters == 1
                  ? "only one voter is left, and its disk has the only copy of the data"
                  : "only two voters are left, so the cluster stops if either of them fails");
      context.output().hint("A cluster needs three voters to survive a failure; use ADD or JOIN.");
    }
  }
}
