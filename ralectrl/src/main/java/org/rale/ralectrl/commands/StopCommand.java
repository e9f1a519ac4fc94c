package org.rale.ralectrl.commands;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.rale.ralectrl.client.Deadline;
import org.rale.ralectrl.client.ServerAddress;
import org.rale.ralectrl.output.Failure;

final class StopCommand implements Command {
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
    ServerAddress.Unix socket = socket(context);
    Deadline deadline = Deadline.in(context.timeout(CommandContext.LONG_TIMEOUT));
    LocalNode node = LocalNode.find(socket, deadline);
    node.stop(deadline);
    context
        .output()
        .line(
            context.output().isJson()
                ? "{\"status\":\"ok\",\"node_id\":%d}".formatted(node.id())
                : "node %d stopped".formatted(node.id()));
  }

  /**
   * Returns the node's control socket. No other way to name the node is allowed, because only local
   * users may stop it.
   */
  private static ServerAddress.Unix socket(CommandContext context) throws Failure {
    if (context.options().config() != null || context.options().socket() != null) {
      return (ServerAddress.Unix)
          ServerSelection.servers(context.options(), context.environment()).get(0);
    }
    Path found = DefaultNode.find(context.environment()).configuration();
    if (context.options().hasServer() || found == null) {
      throw CommandValues.usageError("STOP", "--config FILE is missing");
    }
    return NodeAddresses.of(found, context.environment()).socket();
  }
}
