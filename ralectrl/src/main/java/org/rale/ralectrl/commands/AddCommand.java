package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.Option;
import org.rale.ralectrl.syntax.ParsedArguments;
import org.rale.ralectrl.syntax.Syntax;
import org.rale.ralectrl.syntax.ValueParser;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

final class AddCommand implements Subcommand {
  private static final Option NODE_ID =
      Option.text("ID", "The node ID, 1 to 10000.", "-i", "--node-id");
  private static final Option NODE_NAME =
      Option.text("NAME", "The node name: 1 to 64 letters, digits, _ and -.", "-n", "--node-name");
  private static final Option NODE_IP =
      Option.text("IP", "The node's node_ip: an address or a host name.", "-p", "--node-ip");
  private static final Option RALE_PORT =
      Option.text("PORT", "The node's rale_port.", "-r", "--rale-port");
  private static final Option DSTORE_PORT =
      Option.text("PORT", "The node's dstore_port.", "-d", "--dstore-port");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "ADD",
        "add a node to the cluster, or found a new cluster",
        List.of(
            "ralectrl [GLOBAL OPTIONS] ADD --node-id ID --node-name NAME --node-ip IP",
            "           --rale-port PORT --dstore-port PORT",
            "       ralectrl [GLOBAL OPTIONS] ADD ID NAME IP RALE_PORT DSTORE_PORT"),
        List.of(
            "Adds a node to the cluster and waits until it is a voting member. If the server"
                + " is not in a cluster and ADD names the server itself, it founds a new cluster."
                + " After ADD, the option -p means --node-ip."),
        new Syntax.Positions("VALUE", "The five values, in the order shown above."),
        List.of(NODE_ID, NODE_NAME, NODE_IP, RALE_PORT, DSTORE_PORT));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    List<String> values =
        CommandValues.of(
            "ADD",
            arguments.positions(),
            new CommandValues.Value(NODE_ID, arguments),
            new CommandValues.Value(NODE_NAME, arguments),
            new CommandValues.Value(NODE_IP, arguments),
            new CommandValues.Value(RALE_PORT, arguments),
            new CommandValues.Value(DSTORE_PORT, arguments));
    Request.Add request =
        new Request.Add(
            ValueParser.nodeId("--node-id", values.get(0)),
            ValueParser.notEmpty("--node-name", values.get(1)),
            ValueParser.notEmpty("--node-ip", values.get(2)),
            ValueParser.port("--rale-port", values.get(3)),
            ValueParser.port("--dstore-port", values.get(4)));
    try {
      add(request, context);
    } catch (Failure e) {
      if (e.code() != ErrorCode.NOT_MEMBER || !context.terminal()) {
        throw e;
      }
      // The server's own hint also serves clients other than ralectrl, so it names no option.
      throw Failure.replied(
          e.code(),
          e.text(),
          Stream.concat(e.details().stream(), Stream.ofNullable(e.hint())).toList(),
          "Send the command to a current member: ralectrl --server HOST:PORT ADD "
              + String.join(" ", values),
          e.json());
    }
    AddedNodeCheck.run(request, context);
  }

  private static void add(Request.Add request, CommandContext context) throws Failure, IOException {
    context.show(
        context.membersFirst(),
        request,
        CommandContext.LONG_TIMEOUT,
        Response.Added.class,
        reply -> {
          context
              .output()
              .line(
                  reply.already()
                      ? "node %d is already a member".formatted(reply.id())
                      : "node %d added".formatted(reply.id()));
          if (reply.founded()) {
            context.output().note(foundedNote(reply.id()));
          }
        });
  }

  /**
   * Warns of a likely mistake: a member whose data directory was emptied and that then receives an
   * ADD for itself founds a second cluster instead of rejoining the old one.
   */
  private static String foundedNote(int id) {
    return "node "
        + id
        + " founded a new cluster and is its only member. Add the other nodes with ADD. (A node"
        + " that should return to an existing cluster needs raled --rejoin --replace instead.)";
  }
}
