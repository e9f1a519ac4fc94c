package org.rale.pg.cli;

import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.Maintenance;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.Syntax;

/** Begins maintenance. */
final class PauseCommand extends ClusterCommand {

  @Override
  public Syntax syntax() {
    return Subcommand.describe(
        "pause",
        "begin maintenance",
        "No server is promoted, restarted, rewound or cloned until rale-pg resume. The"
            + " command waits for every running agent.");
  }

  @Override
  int run(CommandContext context, ClusterAdmin admin) throws Failure, InterruptedException {
    Maintenance.PAUSE.run(admin, Maintenance.PATIENCE);
    return ExitCode.DONE;
  }
}
