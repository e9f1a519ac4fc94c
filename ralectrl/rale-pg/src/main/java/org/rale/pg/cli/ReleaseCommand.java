package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.OUTPUT;
import static org.rale.pg.cli.CommonOptions.YES;

import org.rale.client.output.Failure;
import org.rale.client.syntax.Syntax;
import org.rale.pg.setup.Release;

/** Leaves the local PostgreSQL running without rale-pg. */
public final class ReleaseCommand implements Subcommand {

  @Override
  public Syntax syntax() {
    return Subcommand.describe(
        "release [--yes]",
        "leave rale-pg, and keep plain replication",
        "Run it on each standby, and then on the primary. It restarts PostgreSQL without the"
            + " agent.",
        YES,
        OUTPUT);
  }

  @Override
  public boolean needsSettings() {
    return false;
  }

  public void execute(ParsedCommand arguments, Terminal terminal)
      throws Failure, InterruptedException {
    SetupOutput output = new SetupOutput(arguments, terminal);
    try {
      output.print(Release.run(arguments.config(), arguments.yes(), output));
    } catch (Failure e) {
      output.print(e);
      throw e;
    }
  }
}
