package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.NODE;

import org.rale.client.output.Failure;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;

/** Drops a stopped server from the cluster. */
final class ForgetCommand extends ChangeCommand {

  @Override
  public Syntax syntax() {
    return describe(
        "forget --node NODE",
        "stop reporting a removed server as missing",
        "Stop its agent first.",
        NODE);
  }

  @Override
  public void check(ParsedCommand arguments) throws Failure {
    if (!arguments.has(NODE)) {
      throw arguments.usage("forget needs --node NODE");
    }
  }

  @Override
  void change(Dialog dialog, CommandContext context, ClusterAdmin admin) throws Failure {
    admin.forget(context.arguments().node());
    dialog.json.field("changed", true).field("server", context.arguments().node());
    dialog.say(context.arguments().node() + " is no longer part of the cluster");
  }
}
