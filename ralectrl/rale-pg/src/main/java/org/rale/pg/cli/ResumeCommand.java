package org.rale.pg.cli;

import org.rale.client.output.Failure;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.Maintenance;

/** Ends maintenance. */
final class ResumeCommand extends ChangeCommand {

  @Override
  public Syntax syntax() {
    return describe(
        "resume",
        "end maintenance",
        "The agents manage their servers again. The command waits for every running agent.");
  }

  @Override
  void change(Dialog dialog, CommandContext context, ClusterAdmin admin)
      throws Failure, InterruptedException {
    dialog.json.field("changed", Maintenance.RESUME.run(admin, Maintenance.PATIENCE, dialog::warn));
  }
}
