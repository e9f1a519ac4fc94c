package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.TO;

import org.rale.client.output.Failure;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.ForcedFailover;

/** Forces a promotion, after showing what it loses. */
final class FailoverCommand extends ChangeCommand {

  @Override
  public Syntax syntax() {
    return describe(
        "failover --to NODE [--yes]",
        "promote a standby even if it lacks commits",
        "Use it when there is no primary. It shows what would be lost, and asks first.",
        TO);
  }

  @Override
  public void check(ParsedCommand arguments) throws Failure {
    if (!arguments.has(TO)) {
      throw arguments.usage("failover needs --to NODE");
    }
  }

  @Override
  void change(Dialog dialog, CommandContext context, ClusterAdmin admin)
      throws Failure, InterruptedException {
    ForcedFailover failover = ForcedFailover.plan(admin.state(), context.arguments().to());
    dialog.confirm("Promote " + context.arguments().to() + "?", failover.consequences());
    String primary = failover.run(admin) ? context.arguments().to() : "";
    dialog.json.field("changed", true).fieldOrNull("primary", primary);
    dialog.say(
        primary.isEmpty()
            ? "raled is in use again. No server was promoted, because this site follows the other."
            : "primary is " + primary);
  }
}
