package org.rale.ralectrl.commands;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.Failure;
import org.rale.request.Enrollment;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Finds the way back for a node that was removed. Its replies advise to ADD it again, but it
 * refuses that request like any other, and is often the only server that the user has named.
 */
final class RemovedNode {
  private RemovedNode() {}

  /**
   * Returns a member that can add the node, which has itself refused the ADD. Empty if the server
   * is not that node, or was not removed.
   *
   * @param command the ADD and its values
   * @throws Failure the refusal with a better hint, if no member will do
   */
  static Optional<ServerAddress> formerPeer(
      Failure refusal, int id, List<ServerAddress> servers, String command, CommandContext context)
      throws Failure {
    Duration timeout = context.timeout(CommandContext.REQUEST_TIMEOUT);
    Map<String, String> own;
    try {
      own = status(servers, timeout, context);
    } catch (Failure _) {
      return Optional.empty();
    }
    if (!"removed".equals(own.get("state")) || !Integer.toString(id).equals(own.get("node_id"))) {
      return Optional.empty();
    }
    if (Enrollment.of(own) != Enrollment.BY_HAND) {
      throw withHint(
          refusal,
          "Its keys are no longer valid, so it needs a token: see \"Remove a node\" in"
              + " operate/OPERATIONS.md.");
    }
    List<ServerAddress> known =
        Members.list(context, servers, timeout).stream()
            .filter(member -> member.id() != id)
            .<ServerAddress>map(member -> new ServerAddress.Tcp(member.host(), member.dstorePort()))
            .toList();
    Failure forbidden = null;
    for (ServerAddress peer : known) {
      try {
        // The list is as old as the removal, and another cluster may have the address by now.
        Map<String, String> status =
            status(List.of(peer), timeout.dividedBy(known.size()), context);
        if ("ok".equals(status.get("state"))
            && Objects.equals(status.get("cluster_id"), own.get("cluster_id"))) {
          return Optional.of(peer);
        }
      } catch (Failure e) {
        forbidden = e.code() == ErrorCode.FORBIDDEN ? e : forbidden;
      }
    }
    // The members do not trust a removed node's machine, so --server would not help.
    throw forbidden == null
        ? withHint(refusal, Members.sendToMember(command))
        : withHint(
            refusal.with(List.of("Its former peers refuse this machine: " + forbidden.text())),
            "Run this on a member's machine: ralectrl " + command);
  }

  private static Map<String, String> status(
      List<ServerAddress> servers, Duration timeout, CommandContext context) throws Failure {
    return new ClusterClient(servers, context.access(), timeout)
        .ask(new Request.Status())
        .as(Response.StatusReport.class)
        .values();
  }

  private static Failure withHint(Failure refusal, String hint) {
    return Failure.replied(refusal.code(), refusal.text(), refusal.details(), hint, refusal.json());
  }
}
