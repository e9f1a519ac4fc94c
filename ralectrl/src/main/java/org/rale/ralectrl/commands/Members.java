package org.rale.ralectrl.commands;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ValueParser;
import org.rale.request.ErrorCode;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;

/** What the commands that change the membership have in common. */
final class Members {
  private Members() {}

  /** Returns the members as the first server that answers knows them. */
  static List<NodeInfo> list(CommandContext context, List<ServerAddress> servers, Duration timeout)
      throws Failure {
    return new ClusterClient(servers, context.access(), timeout)
        .ask(new Request.ListNodes())
        .as(Response.Nodes.class)
        .nodes();
  }

  /** Whether the user means a name. A number is an ID, even if a node has it as its name. */
  static boolean isName(String text) {
    return !text.matches("[-+]?[0-9]*");
  }

  /**
   * Finds the only member with this name.
   *
   * @throws Failure if there is none, or more than one
   */
  static NodeInfo named(String name, CommandContext context) throws Failure {
    List<NodeInfo> all =
        list(context, context.membersFirst(), context.timeout(CommandContext.REQUEST_TIMEOUT));
    if (all.isEmpty()) {
      throw Failure.replied(
          ErrorCode.NOT_MEMBER,
          "the server is in no cluster",
          List.of(),
          "Send the command to a member, with --server HOST:PORT.",
          null);
    }
    List<NodeInfo> found = all.stream().filter(node -> node.name().equals(name)).toList();
    if (found.isEmpty()) {
      throw Failure.usage(
          "no member is named " + ValueParser.quoted(name),
          "The members are " + describe(all) + ".");
    }
    if (found.size() > 1) {
      throw Failure.usage(
          "%d members are named %s".formatted(found.size(), name),
          "Specify the ID of one: " + describe(found) + ".");
    }
    return found.getFirst();
  }

  private static String describe(List<NodeInfo> nodes) {
    return String.join(
        ", ",
        nodes.stream()
            .map(node -> "%d (%s at %s)".formatted(node.id(), node.name(), node.host()))
            .toList());
  }

  /**
   * Tells a person how to repeat a command that reached a node outside the cluster. The server's
   * own hint also serves clients other than ralectrl, so it names no option.
   *
   * @param command the command and its values
   */
  static Failure redirected(Failure refusal, String command, CommandContext context) {
    if (refusal.code() != ErrorCode.NOT_MEMBER || !context.terminal()) {
      return refusal;
    }
    List<String> details = new ArrayList<>(refusal.details());
    if (refusal.hint() != null) {
      details.add(refusal.hint());
    }
    return Failure.replied(
        refusal.code(), refusal.text(), details, sendToMember(command), refusal.json());
  }

  static String sendToMember(String command) {
    return "Send the command to a current member: ralectrl --server HOST:PORT " + command;
  }
}
