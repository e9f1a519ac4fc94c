package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.TO;
import static org.rale.pg.cli.CommonOptions.YES;

import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.ForcedFailover;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.Syntax;

/** Forces a promotion, after showing what it loses. */
final class FailoverCommand extends ClusterCommand {

  @Override
  public Syntax syntax() {
    return Subcommand.describe(
        "failover --to NODE [--yes]",
        "promote a standby even if it lacks commits",
        "Use it when there is no primary. It shows what would be lost, and asks first.",
        TO,
        YES);
  }

  @Override
  public void check(Arguments arguments) throws Failure {
    if (!arguments.has(TO)) {
      throw arguments.usage("failover needs --to NODE");
    }
  }

  @Override
  int run(CommandContext context, ClusterAdmin admin) throws Failure, InterruptedException {
    ForcedFailover failover = ForcedFailover.plan(admin.state(), context.arguments().to());
    failover.consequences().forEach(context.out()::println);
    context.confirm("Promote " + context.arguments().to() + "?");
    failover.run(admin);
    context.out().println("primary is " + context.arguments().to());
    return ExitCode.DONE;
  }
}
