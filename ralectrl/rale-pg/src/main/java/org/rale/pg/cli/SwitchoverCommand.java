package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.FORCE;
import static org.rale.pg.cli.CommonOptions.TO;

import org.rale.agentkeys.SwitchoverRequest;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;

/** Asks the primary to hand over to a standby. */
final class SwitchoverCommand extends ChangeCommand {

  @Override
  public Syntax syntax() {
    return describe(
        "switchover [--to NODE] [--force]",
        "change the primary without losing a commit",
        "By default, the agent chooses by zone, health and priority. It refuses to lose a"
            + " replication slot, and asks before it empties unlogged tables.",
        TO,
        FORCE);
  }

  @Override
  void change(Dialog dialog, CommandContext context, ClusterAdmin admin)
      throws Failure, InterruptedException {
    String standby =
        context.arguments().to().equals(SwitchoverRequest.ANY) ? "" : context.arguments().to();
    String target = SwitchoverReview.of(dialog, admin).beforeSwitchover(standby);
    String primary =
        new ServerRequests(admin, dialog::say).switchOver(target, context.arguments().force());
    dialog.json.field("changed", true).field("primary", primary);
  }
}
