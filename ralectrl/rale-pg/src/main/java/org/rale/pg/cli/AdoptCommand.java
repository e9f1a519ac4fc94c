package org.rale.pg.cli;

import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.SystemAdoption;

/** Makes the local data the cluster's database. */
final class AdoptCommand extends ChangeCommand {

  @Override
  public Syntax syntax() {
    return describe(
        "adopt [--yes]",
        "make this server's data the cluster's database",
        "Use it after pg_upgrade.");
  }

  @Override
  void change(Dialog dialog, CommandContext context, ClusterAdmin admin) throws Failure {
    SystemAdoption adoption = SystemAdoption.plan(admin);
    ClusterState state = adoption.state();
    String consequences =
        """
        %s has the database system %s, and cluster %s has %s.
        If it is adopted, no server with the previous database can be promoted, and rows that only
        those servers have are no longer part of the cluster.
        """
            .formatted(
                adoption.dataDirectory(),
                adoption.system(),
                context.settings().cluster(),
                state.system().isEmpty() ? "none" : state.system());
    dialog.confirm(
        "Adopt the data of " + context.settings().node() + "?", consequences.lines().toList());
    adoption.run(admin);
    dialog.json.field("changed", true).field("system", adoption.system());
    String advice =
        """
        The data of %s is now the cluster's database. Start rale-pg here if it is not running%s.
        Then, on each standby, set the new bin_directory, start rale-pg, and run rale-pg reinit.
        """
            .formatted(
                context.settings().node(), state.has(Key.PAUSE) ? ", and run rale-pg resume" : "");
    advice.lines().forEach(dialog::progress);
  }
}
