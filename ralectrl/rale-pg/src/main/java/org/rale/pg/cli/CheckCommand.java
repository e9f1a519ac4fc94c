package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.OUTPUT;

import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;

/** Gives monitoring a verdict. */
final class CheckCommand extends ClusterCommand {

  @Override
  public Syntax syntax() {
    return Subcommand.describe(
        "check [--output json]",
        "print a verdict for monitoring",
        "Exits with 0 for OK, 1 for WARNING and 2 for CRITICAL.",
        OUTPUT);
  }

  @Override
  int run(CommandContext context, ClusterAdmin admin) {
    CheckOutput output = new CheckOutput(context.settings().cluster(), admin.check());
    context.out().print(context.arguments().json() ? output.json() : output.text());
    return output.level().exitCode;
  }

  @Override
  boolean connectsAsAgent() {
    return true;
  }
}
