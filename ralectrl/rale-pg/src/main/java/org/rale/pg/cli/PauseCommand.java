package org.rale.pg.cli;

import org.rale.client.output.Failure;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.Maintenance;

/** Begins maintenance. */
final class PauseCommand extends ChangeCommand {

  @Override
  public Syntax syntax() {
    return describe(
        "pause",
        "begin maintenance",
        "No server is promoted, restarted, rewound or cloned until rale-pg resume. The"
            + " command waits for every running agent.");
  }

  @Override
  void change(Dialog dialog, CommandContext context, ClusterAdmin admin)
      throws Failure, InterruptedException {
    dialog.json.field("changed", Maintenance.PAUSE.run(admin, Maintenance.PATIENCE, dialog::warn));
  }
}
