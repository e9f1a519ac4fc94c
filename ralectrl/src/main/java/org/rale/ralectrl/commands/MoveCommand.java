package org.rale.ralectrl.commands;

import java.io.IOException;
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

final class MoveCommand implements Subcommand {
  private static final Option NODE =
      Option.text("ID|NAME", "The member that has moved, if it is not this machine.", "--node");
  private static final Option RALE_PORT =
      Option.text("PORT", "With --node, its UDP port (the recorded one).", "--rale-port");
  private static final Option DSTORE_PORT =
      Option.text("PORT", "With --node, its TCP port (the recorded one).", "--dstore-port");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "MOVE",
        "tell the cluster that this machine has a new address",
        List.of(
            "ralectrl [GLOBAL OPTIONS] MOVE [--address ADDRESS] [--bind-address ADDRESS]",
            "ralectrl [GLOBAL OPTIONS] MOVE --node ID|NAME --address ADDRESS [OPTIONS]"),
        List.of(
            "Run it on a machine that has its new address. It updates the configuration, the"
                + " certificates and each rale-pg, restarts them, and waits until the cluster has"
                + " recorded the address. The node keeps its data and its vote, and PostgreSQL its"
                + " data. The command can be repeated.",
            "With --node, it tells the server where to find a member that runs at a new address."
                + " Use that if several machines have moved at once: it needs no leader."),
        null,
        List.of(SetupOptions.ADDRESS, SetupOptions.BIND_ADDRESS, NODE, RALE_PORT, DSTORE_PORT));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    if (arguments.has(NODE)) {
      introduce(arguments, context);
    } else if (arguments.has(RALE_PORT) || arguments.has(DSTORE_PORT)) {
      throw Failure.usage(
          "--rale-port and --dstore-port need --node",
          "To change this node's ports, edit its configuration, and run MOVE without them.");
    } else {
      NodeSetup.runOnAnyNode("MOVE", arguments, context, setup -> new LocalMove(setup).run());
    }
  }

  private static void introduce(ParsedArguments arguments, CommandContext context)
      throws Failure, IOException {
    String address = arguments.text(SetupOptions.ADDRESS);
    if (address == null || arguments.has(SetupOptions.BIND_ADDRESS)) {
      throw CommandValues.usageError("MOVE", "--node needs --address, and takes no --bind-address");
    }
    String host = SetupOptions.address(address);
    NodeInfo member = member(arguments.text(NODE, ""), context);
    Request.Move move =
        new Request.Move(
            member.id(),
            host,
            port(arguments, RALE_PORT, member.ralePort()),
            port(arguments, DSTORE_PORT, member.dstorePort()));
    context.show(
        move,
        CommandContext.LONG_TIMEOUT,
        Response.Moved.class,
        moved ->
            context
                .output()
                .line(
                    "node %d is at %s"
                        .formatted(moved.id(), new ServerAddress.Tcp(host, move.dstorePort()))));
  }

  private static NodeInfo member(String idOrName, CommandContext context) throws Failure {
    if (Members.isName(idOrName)) {
      return Members.named(idOrName, context);
    }
    int id = ValueParser.nodeId(NODE.name(), idOrName);
    return Members.list(context, context.servers(), context.timeout(CommandContext.REQUEST_TIMEOUT))
        .stream()
        .filter(member -> member.id() == id)
        .findAny()
        .orElseThrow(
            () -> NodeSetup.refusal("node " + id + " is not a member", "LIST shows the members."));
  }

  private static int port(ParsedArguments arguments, Option option, int otherwise) throws Failure {
    String text = arguments.text(option);
    return text == null ? otherwise : ValueParser.port(option.name(), text);
  }
}
