package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.OUTPUT;

import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;

/** Shows the servers and their problems. */
final class StatusCommand extends ClusterCommand {
  private static final int NO_PRIMARY = 3;

  @Override
  public Syntax syntax() {
    return Subcommand.describe(
        "status [--output json]",
        "show the servers in a fixed form, for scripts",
        "Exits with 0 if a primary answers, 3 if none does, and 1 if no raled answers. At a"
            + " following site, the primary of the other site counts.",
        OUTPUT);
  }

  @Override
  int run(CommandContext context, ClusterAdmin admin) throws Failure {
    ClusterState state = admin.state();
    StatusOutput output =
        new StatusOutput(
            context.settings().cluster(),
            state,
            admin.configurationReports(state),
            admin.zoneObstacles(state));
    context.out().print(context.arguments().json() ? output.json() : output.text());
    return exitCode(state);
  }

  static int exitCode(ClusterState state) {
    return SiteSummary.source(state).isPresent() ? ExitCode.DONE : NO_PRIMARY;
  }
}
