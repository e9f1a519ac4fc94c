package org.rale.pg.cli;

import org.rale.client.syntax.Syntax;

/** Declares the command that is the agent itself, which the main class starts. */
public final class RunCommand implements Subcommand {

  @Override
  public Syntax syntax() {
    return Subcommand.describe(
        "run",
        "start and supervise this server's PostgreSQL",
        "SIGTERM stops the agent and PostgreSQL, SIGHUP reloads both, and SIGUSR1 ends only"
            + " the agent, for a restart.");
  }
}
