package org.rale.pg.cli;

import java.time.Instant;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.StoreNodes;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.ClusterHistory;
import org.rale.request.ErrorCode;

/** Shows the cluster to people. */
final class ListCommand extends ClusterCommand {
  /** The launcher sets it, because Java cannot tell whether a single stream is a terminal. */
  private static final String TERMINAL_OUTPUT = "rale.terminal.output";

  @Override
  public Syntax syntax() {
    return Subcommand.describe(
        "list",
        "show the cluster, its problems and their remedies",
        "The layout may change, so scripts should use status or check. It has color on a terminal,"
            + " unless NO_COLOR is set. The exit codes are those of status.");
  }

  @Override
  int run(CommandContext context, ClusterAdmin admin) throws Failure {
    Screen screen = new Screen(Boolean.getBoolean(TERMINAL_OUTPUT), System.getenv());
    StoreNodes store = admin.storeNodes();
    ListOutput output = new ListOutput(screen, context.settings().cluster(), store, Instant.now());
    try {
      ClusterState state = admin.state();
      output.show(state, ClusterHistory.read(admin));
      context.out().print(screen);
      return StatusCommand.exitCode(state);
    } catch (Failure e) {
      if (e.code() != ErrorCode.NO_LEADER) {
        throw e;
      }
      output.showWithoutStore(e.text());
      context.out().print(screen);
      return ExitCode.FAILED;
    }
  }
}
