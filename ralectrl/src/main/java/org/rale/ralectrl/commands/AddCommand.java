package org.rale.ralectrl.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.rale.client.config.NodeDescription;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.ServerAddress;
import org.rale.client.connection.ServerReply;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.raft.Hosts;
import org.rale.request.ErrorCode;
import org.rale.request.NodeInfo;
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
  private static final Option NEW_CLUSTER =
      Option.flag("With FILE: found a cluster. Send this to the node itself.", "--new-cluster");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "ADD",
        "add a node to the cluster, or found a new cluster",
        List.of(
            "ralectrl [GLOBAL OPTIONS] ADD [--new-cluster] FILE",
            "       ralectrl [GLOBAL OPTIONS] ADD --node-id ID --node-name NAME --node-ip IP",
            "           --rale-port PORT --dstore-port PORT",
            "       ralectrl [GLOBAL OPTIONS] ADD ID NAME IP RALE_PORT DSTORE_PORT"),
        List.of(
            "Adds a running node to the cluster and waits until it is a voting member. Send ADD to"
                + " a member, not to the new node. FILE is the new node's configuration; options"
                + " override its values.",
            "If the server is not in a cluster and the five values name the server itself, it"
                + " founds a new cluster. With FILE, that needs --new-cluster. After ADD, the"
                + " option -p means --node-ip."),
        new Syntax.Positions("VALUE", "The file, or the five values in the order shown above."),
        List.of(NODE_ID, NODE_NAME, NODE_IP, RALE_PORT, DSTORE_PORT, NEW_CLUSTER));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    List<String> positions = arguments.positions();
    boolean fromFile = positions.size() == 1 && !positions.get(0).matches("[0-9]*");
    if (arguments.has(NEW_CLUSTER) && !fromFile) {
      throw CommandValues.usageError("ADD", "--new-cluster needs FILE");
    }
    List<String> values = fromFile ? fileValues(arguments, context) : givenValues(arguments);
    Request.Add request =
        new Request.Add(
            ValueParser.nodeId("--node-id", values.get(0)),
            ValueParser.notEmpty("--node-name", values.get(1)),
            ValueParser.notEmpty("--node-ip", values.get(2)),
            ValueParser.port("--rale-port", values.get(3)),
            ValueParser.port("--dstore-port", values.get(4)));
    String command = "ADD " + String.join(" ", values);
    List<ServerAddress> servers = context.membersFirst();
    if (fromFile) {
      servers = fitServers(servers, request.id(), arguments.has(NEW_CLUSTER), command, context);
    }
    AddedNodeCheck.run(request, send(request, servers, command, context).already(), context);
  }

  private static Response.Added send(
      Request.Add request, List<ServerAddress> servers, String command, CommandContext context)
      throws Failure, IOException {
    try {
      return add(request, servers, context);
    } catch (Failure e) {
      if (e.code() == ErrorCode.MEMBERSHIP_REFUSED) {
        throw AddedNodeCheck.explained(
            withRemedy(e, request, servers, context), request, servers, context);
      }
      if (e.code() != ErrorCode.NOT_MEMBER) {
        throw e;
      }
      ServerAddress member =
          RemovedNode.formerPeer(e, request.id(), servers, command, context)
              .orElseThrow(() -> Members.redirected(e, command, context));
      return send(request, List.of(member), command, context);
    }
  }

  /**
   * Offers MOVE for a member that is added again at another address, unless the ADD means another
   * node with the same ID. Offers REMOVE for an offline member at the address of a new ID, where
   * the server advises other ports.
   */
  private static Failure withRemedy(
      Failure refusal, Request.Add add, List<ServerAddress> servers, CommandContext context) {
    try {
      List<NodeInfo> members =
          Members.list(context, servers, context.timeout(CommandContext.REQUEST_TIMEOUT));
      if (members.stream().noneMatch(node -> node.id() == add.id())) {
        return refusal.with(
            members.stream()
                .filter(node -> !node.online() && Hosts.same(node.host(), add.host()))
                .filter(node ->
                    node.ralePort() == add.ralePort() || node.dstorePort() == add.dstorePort())
                .map(node ->
                    "Member %d is offline. If node %d replaces it, keep the ports, and first run: ralectrl REMOVE %d"
                        .formatted(node.id(), add.id(), node.id()))
                .toList());
      }
      return members.stream()
                  .anyMatch(node ->
                      node.id() == add.id()
                          && !Hosts.same(node.host(), add.host())
                          && (!node.online() || node.name().equals(add.name())))
              && !AddedNodeCheck.isInNoCluster(add, context)
          ? refusal.with(
              List.of(
                  "If it has only moved, run on its machine instead: ralectrl MOVE --address "
                      + add.host()))
          : refusal;
    } catch (Failure _) {
      return refusal;
    }
  }

  private static List<String> givenValues(ParsedArguments arguments) throws Failure {
    return CommandValues.of(
        "ADD",
        arguments.positions(),
        new CommandValues.Value(NODE_ID, arguments),
        new CommandValues.Value(NODE_NAME, arguments),
        new CommandValues.Value(NODE_IP, arguments),
        new CommandValues.Value(RALE_PORT, arguments),
        new CommandValues.Value(DSTORE_PORT, arguments));
  }

  private static List<String> fileValues(ParsedArguments arguments, CommandContext context)
      throws Failure {
    NodeDescription node =
        NodeDescription.read(
            ValueParser.path("FILE", arguments.positions().get(0)), context.environment());
    return List.of(
        Objects.requireNonNullElse(arguments.text(NODE_ID), node.id()),
        Objects.requireNonNullElse(arguments.text(NODE_NAME), node.name()),
        Objects.requireNonNullElse(arguments.text(NODE_IP), node.ip()),
        Objects.requireNonNullElse(arguments.text(RALE_PORT), node.ralePort()),
        Objects.requireNonNullElse(arguments.text(DSTORE_PORT), node.dstorePort()));
  }

  /**
   * Returns the servers at which ADD does what the user has asked for: the node itself if it is to
   * found a cluster, and otherwise all that can't found one.
   */
  private static List<ServerAddress> fitServers(
      List<ServerAddress> servers, int id, boolean founds, String command, CommandContext context)
      throws Failure {
    Duration each = context.timeout(CommandContext.REQUEST_TIMEOUT).dividedBy(servers.size());
    List<ServerAddress> fit = new ArrayList<>();
    Failure silence = null;
    boolean called = false;
    for (ServerAddress server : servers) {
      try {
        Response.StatusReport status =
            new ClusterClient(List.of(server), context.access(), each)
                .ask(new Request.Status())
                .as(Response.StatusReport.class);
        boolean itself = status.number("node_id") == id;
        called |= status.text("called_by") != null;
        if (founds ? itself : !itself || status.number("cluster_size") > 0) {
          fit.add(server);
        }
      } catch (Failure e) {
        silence = e;
      }
    }
    if (!fit.isEmpty()) {
      return fit;
    }
    if (silence != null) {
      throw silence;
    }
    throw founds
        ? Failure.replied(
            ErrorCode.MEMBERSHIP_REFUSED,
            "only node %d itself can found its cluster, and the server is another node"
                .formatted(id),
            List.of(),
            "Send the command to node %d, or omit --new-cluster to add it to the server's cluster."
                .formatted(id),
            null)
        : Failure.replied(
            ErrorCode.NOT_MEMBER,
            "the server is node %d itself, which is in no cluster".formatted(id),
            // A node that a cluster has called refuses to found another.
            called ? List.of() : List.of("For the first node of a new cluster, add --new-cluster."),
            Members.sendToMember(command),
            null);
  }

  private static Response.Added add(
      Request.Add request, List<ServerAddress> servers, CommandContext context)
      throws Failure, IOException {
    ServerReply answer =
        new ClusterClient(servers, context.access(), context.timeout(CommandContext.LONG_TIMEOUT))
            .ask(request);
    context.show(
        answer,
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
    return answer.as(Response.Added.class);
  }

  /** Warns of a likely mistake: the ADD was sent to the new node instead of to a member. */
  private static String foundedNote(int id) {
    return "node "
        + id
        + " founded a new cluster and is its only member. Add the other nodes with ADD. (If it was"
        + " meant to join an existing cluster, stop it, and start it with the options --rejoin"
        + " --replace --server HOST:PORT, naming a member of that cluster.)";
  }
}
