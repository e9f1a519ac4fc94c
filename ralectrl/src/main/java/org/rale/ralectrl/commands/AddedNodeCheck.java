package org.rale.ralectrl.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.ServerAddress;
import org.rale.client.connection.SingleServerClient;
import org.rale.client.output.Failure;
import org.rale.ralectrl.setup.LocalNetwork;
import org.rale.request.ErrorCode;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Compares what ADD has recorded with what the node says of itself. The leader has verified only
 * its ID and TCP address. A difference is not an error, because a port may be forwarded.
 */
final class AddedNodeCheck {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private AddedNodeCheck() {}

  /**
   * @param already whether the node was a member before, so that the ADD has recorded nothing
   */
  static void run(Request.Add added, boolean already, CommandContext context)
      throws Failure, IOException {
    List<String> doubts;
    try (SingleServerClient node = connect(added, context)) {
      doubts =
          discrepancies(
              added,
              node.ask(new Request.Status()).as(Response.StatusReport.class),
              node.ask(new Request.ListNodes()).as(Response.Nodes.class).nodes());
    } catch (Failure e) {
      // Perhaps only the members may connect to the node.
      if (context.terminal()) {
        context
            .output()
            .note("could not verify the node's name and rale_port from here: " + e.text());
      }
      return;
    }
    for (String doubt : doubts) {
      context.output().warning(doubt);
    }
    if (!doubts.isEmpty()) {
      context
          .output()
          .hint(
              already
                  ? "The ADD has changed nothing. LIST shows what the cluster has recorded."
                  : "To correct node %d, REMOVE it and ADD it again. In a cluster that INIT has made, it must JOIN instead. MOVE changes a member's address."
                      .formatted(added.id()));
    }
  }

  /**
   * Checks whether a node without a cluster answers at the address, not a member that has moved.
   */
  static boolean isInNoCluster(Request.Add add, CommandContext context) {
    try (SingleServerClient node = connect(add, context)) {
      return "no_cluster"
          .equals(node.ask(new Request.Status()).as(Response.StatusReport.class).text("state"));
    } catch (Failure e) {
      // Such a node gives a machine that it does not trust no STATUS.
      return e.code() == ErrorCode.NOT_MEMBER;
    }
  }

  private static Duration timeout(CommandContext context) throws Failure {
    return Collections.min(List.of(TIMEOUT, context.timeout(TIMEOUT)));
  }

  private static SingleServerClient connect(Request.Add node, CommandContext context)
      throws Failure {
    return new SingleServerClient(
        new ServerAddress.Tcp(node.host(), node.dstorePort()), context.access(), timeout(context));
  }

  /**
   * Corrects the refusal of a node that is in another cluster. The leader can't see whether the
   * node is the last member of that cluster, or whether that cluster is at work, and may be the one
   * to keep.
   */
  static Failure explained(
      Failure refusal, Request.Add add, List<ServerAddress> servers, CommandContext context) {
    try (SingleServerClient client = connect(add, context)) {
      Response.StatusReport node = client.ask(new Request.Status()).as(Response.StatusReport.class);
      if (node.number("cluster_size") > 1 && isInOtherCluster(node, servers, context)) {
        return Failure.replied(
            refusal.code(),
            "node %d can't join: it is in cluster %s, which has %d members"
                .formatted(add.id(), node.text("cluster_id"), node.number("cluster_size")),
            List.of(),
            "Keep its data while it is a member there. If this cluster was founded by mistake, as"
                + " on a rebuilt machine, see \"Two clusters claim one node\" in"
                + " repair/STORE_REPAIR.md. Otherwise REMOVE it there first.",
            refusal.json());
      }
      if (node.number("node_id") != add.id()
          || node.number("cluster_size") != 1
          || "removed".equals(node.text("state"))) {
        return refusal;
      }
      List<NodeInfo> members = Members.list(context, servers, timeout(context));
      if (members.isEmpty() || members.stream().anyMatch(member -> member.id() == add.id())) {
        return refusal;
      }
      List<String> addresses =
          members.stream()
              .map(member -> new ServerAddress.Tcp(member.host(), member.dstorePort()).toString())
              .toList();
      return Failure.replied(
          refusal.code(),
          "node %d can't join: it is in cluster %s, as its only member"
              .formatted(add.id(), node.text("cluster_id")),
          List.of(
              "That cluster has %d keys. If the node joins this one, they remain only in its file cluster.db.old-TIME."
                  .formatted(node.number("keys"))),
          "%s node %d, and start it with: raled --config FILE --rejoin --replace --server %s"
              .formatted(
                  node.number("keys") == 0 ? "Stop" : "Only if those keys are not needed, stop",
                  add.id(),
                  String.join(",", addresses)),
          refusal.json());
    } catch (Failure e) {
      // A node of another cluster does not trust the machines of this one.
      return e.code() == ErrorCode.FORBIDDEN
          ? refusal.with(
              List.of(
                  "Node %d does not show its STATUS to this machine. If it is in another cluster, run ralectrl DOCTOR on its machine before you delete any data."
                      .formatted(add.id())))
          : refusal;
    }
  }

  private static boolean isInOtherCluster(
      Response.StatusReport node, List<ServerAddress> servers, CommandContext context)
      throws Failure {
    Response.StatusReport own =
        new ClusterClient(servers, context.access(), timeout(context))
            .ask(new Request.Status())
            .as(Response.StatusReport.class);
    return "ok".equals(node.text("state"))
        && own.number("cluster_size") > 0
        && !Objects.equals(node.text("cluster_id"), own.text("cluster_id"));
  }

  static List<String> discrepancies(
      Request.Add added, Response.StatusReport status, List<NodeInfo> members) {
    List<String> doubts = new ArrayList<>();
    if (status.number("node_id") != added.id()) {
      // The address means another node on this machine than on the leader's.
      return doubts;
    }
    long port = status.number("rale_port");
    if (port != added.ralePort()) {
      doubts.add(
          "node %d was added with rale_port %d, but listens on %d"
              .formatted(added.id(), added.ralePort(), port));
    }
    String name = status.text("node_name");
    if (name != null && !name.equals("default") && !name.equals(added.name())) {
      doubts.add(
          "node %d was added as %s, but its node_name is %s"
              .formatted(added.id(), added.name(), name));
    }
    for (NodeInfo other : members) {
      if (other.id() != added.id() && other.name().equals(added.name())) {
        doubts.add("node %d is also named %s".formatted(other.id(), other.name()));
      }
      if (LocalNetwork.isLoopback(other.host()) != LocalNetwork.isLoopback(added.host())) {
        doubts.add(
            "node %d is at %s and node %d at %s, but other machines cannot reach a loopback address"
                .formatted(other.id(), other.host(), added.id(), added.host()));
      }
    }
    return doubts;
  }
}
