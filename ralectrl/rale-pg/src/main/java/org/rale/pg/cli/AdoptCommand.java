package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.YES;

import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.SystemAdoption;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Key;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.Syntax;

/** Makes the local data the cluster's database. */
final class AdoptCommand extends ClusterCommand {

  @Override
  public Syntax syntax() {
    return Subcommand.describe(
        "adopt [--yes]",
        "make this server's data the cluster's database",
        "Use it after pg_upgrade.",
        YES);
  }

  @Override
  int run(CommandContext context, ClusterAdmin admin) throws Failure {
    SystemAdoption adoption = SystemAdoption.plan(admin);
    ClusterState state = adoption.state();
    context
        .out()
        .printf(
            """
            %s has the database system %s, and cluster %s has %s.
            If it is adopted, no server with the previous database can be promoted, and rows that only
            those servers have are no longer part of the cluster.
            """,
            adoption.dataDirectory(),
            adoption.system(),
            context.settings().cluster(),
            state.system().isEmpty() ? "none" : state.system());
    context.confirm("Adopt the data of " + context.settings().node() + "?");
    adoption.run(admin);
    context
        .out()
        .printf(
            """
            The data of %s is now the cluster's database. Start rale-pg here if it is not running%s.
            Then, on each standby, set the new bin_directory, start rale-pg, and run rale-pg reinit.
            """,
            context.settings().node(), state.has(Key.PAUSE) ? ", and run rale-pg resume" : "");
    return ExitCode.DONE;
  }
}
