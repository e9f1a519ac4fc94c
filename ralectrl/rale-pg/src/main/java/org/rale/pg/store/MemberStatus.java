package org.rale.pg.store;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.StoreNodes;
import org.rale.client.output.Failure;
import org.rale.pg.config.MembersFile;
import org.rale.pg.config.StoreSettings;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * A member of raled, and its own answer to STATUS.
 *
 * @param report null if the member is offline or did not answer
 */
public record MemberStatus(NodeInfo node, Response.@Nullable StatusReport report) {
  /** Asks each member, one after another. */
  public static List<MemberStatus> read(StoreChannel channel, StoreSettings settings)
      throws Failure {
    List<MemberStatus> members = new ArrayList<>();
    if (channel.ask(new Request.ListNodes()) instanceof Response.Nodes list
        && channel.ask(new Request.Status()) instanceof Response.StatusReport own) {
      for (NodeInfo node : list.nodes()) {
        boolean local = node.id() == own.number("node_id");
        members.add(
            new MemberStatus(node, local ? own : node.online() ? ask(node, settings) : null));
      }
    }
    return members;
  }

  /** Asks only the raled in use; returns {@link StoreNodes#UNKNOWN} if that fails. */
  public static StoreNodes nodes(StoreChannel channel) {
    try {
      if (channel.ask(new Request.ListNodes()) instanceof Response.Nodes list
          && channel.ask(new Request.Status()) instanceof Response.StatusReport own) {
        return StoreNodes.seenBy(
            own.values(),
            list.nodes().stream().map(node -> StoreNodes.Node.of(node, node.online())).toList());
      }
    } catch (Failure ignored) {
      // The read of the cluster's keys reports a store that does not answer.
    }
    return StoreNodes.UNKNOWN;
  }

  private static Response.@Nullable StatusReport ask(NodeInfo node, StoreSettings settings) {
    StoreSettings only =
        new StoreSettings(MembersFile.addresses(List.of(node)), settings.tls(), settings.login());
    if (only.endpoints().isEmpty()) {
      return null;
    }
    try (StoreChannel channel = new StoreChannel(only, warning -> {})) {
      return channel.ask(new Request.Status()) instanceof Response.StatusReport status
          ? status
          : null;
    } catch (Failure e) {
      return null;
    }
  }
}
