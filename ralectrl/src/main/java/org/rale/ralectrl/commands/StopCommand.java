package org.rale.ralectrl.commands;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.rale.client.config.DefaultNode;
import org.rale.client.connection.Deadline;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;

final class StopCommand implements Subcommand {
  @Override
  public Syntax syntax() {
    return new Syntax(
        "STOP",
        "stop a node on this machine",
        List.of("ralectrl [GLOBAL OPTIONS] STOP [--config FILE]"),
        List.of(
            "Stops a node through its control socket and waits until its process has exited."
                + " --config FILE or --socket PATH selects the node; the default is the node of"
                + " /etc/rale/raled.conf."),
        null,
        List.of());
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    Deadline deadline = Deadline.in(context.timeout(CommandContext.LONG_TIMEOUT));
    LocalNode node = find(context, deadline);
    node.stop(deadline);
    node.report(context.output(), "stopped");
  }

  /**
   * Finds the node by its control socket. No other way to name the node is allowed, because only
   * local users may stop it.
   */
  private static LocalNode find(CommandContext context, Deadline deadline) throws Failure {
    if (context.options().config() != null || context.options().socket() != null) {
      ServerAddress socket =
          ServerSelection.servers(context.options(), context.environment()).getFirst();
      return LocalNode.find((ServerAddress.Unix) socket, context.expectedNode(), deadline);
    }
    Path found = DefaultNode.find(context.environment()).configuration();
    if (context.options().hasServer() || found == null) {
      throw CommandValues.usageError("STOP", "--config FILE is missing");
    }
    return LocalNode.of(found, context.environment(), deadline);
  }
}
