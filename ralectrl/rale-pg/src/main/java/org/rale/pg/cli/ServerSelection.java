package org.rale.pg.cli;

import java.util.List;
import org.rale.agentkeys.ClusterState;
import org.rale.client.output.Failure;
import org.rale.pg.admin.AgentRequests;
import org.rale.pg.admin.ClusterAdmin;

/** The servers that --node or --all selects; by default, the local one. */
final class ServerSelection {
  private ServerSelection() {}

  static void check(ParsedCommand arguments) throws Failure {
    if (arguments.has(CommonOptions.NODE) && arguments.all()) {
      throw arguments.usage("specify --node NODE or --all, not both");
    }
  }

  static List<String> of(CommandContext context, ClusterAdmin admin) throws Failure {
    if (context.arguments().all()) {
      ClusterState state = admin.state();
      for (String server : state.missing()) {
        context.note(server + " is skipped, because its agent is not running");
      }
      return AgentRequests.order(state);
    }
    String only =
        context.arguments().node().isEmpty()
            ? context.settings().node()
            : context.arguments().node();
    if (only.isEmpty()) {
      throw Failure.usage(
          context.settings().file() + " names no node", "Use --node NODE or --all.");
    }
    return List.of(only);
  }
}
