package org.rale.pg.cli;

import org.rale.client.output.Failure;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.config.ClientSettings;

/** A command that works through the store, and so needs no more than a connection to raled. */
public abstract non-sealed class ClusterCommand implements Subcommand {
  ClusterCommand() {}

  /** Connects, runs the command, and returns its exit code. */
  public int execute(ParsedCommand arguments, Terminal terminal)
      throws Failure, InterruptedException {
    ClientSettings configured = ClientSettings.read(arguments.config());
    ClientSettings settings =
        connectsAsAgent() ? configured : configured.withLocalSocket(System.getenv());
    CommandContext context = new CommandContext(arguments, terminal, settings);
    try (ClusterAdmin admin = new ClusterAdmin(settings, context)) {
      try {
        return run(context, admin);
      } finally {
        admin.warnOfWrongCluster();
      }
    }
  }

  /** Returns whether it examines the agent's own way to raled, or its rights there. */
  boolean connectsAsAgent() {
    return false;
  }

  /** Prints the result, and returns the exit code. */
  abstract int run(CommandContext context, ClusterAdmin admin) throws Failure, InterruptedException;
}
