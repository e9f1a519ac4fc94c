package org.rale.pg.cli;

import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.Maintenance;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.Syntax;

/** Ends maintenance. */
final class ResumeCommand extends ClusterCommand {

  @Override
  public Syntax syntax() {
    return Subcommand.describe(
        "resume",
        "end maintenance",
        "The agents manage their servers again. The command waits for every running agent.");
  }

  @Override
  int run(CommandContext context, ClusterAdmin admin) throws Failure, InterruptedException {
    Maintenance.RESUME.run(admin, Maintenance.PATIENCE);
    return ExitCode.DONE;
  }
}
