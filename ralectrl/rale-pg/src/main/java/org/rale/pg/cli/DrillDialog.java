package org.rale.pg.cli;

import org.rale.agentkeys.ClusterState;
import org.rale.client.output.Failure;
import org.rale.pg.admin.SiteRoleChange;
import org.rale.pg.admin.SiteRoleChange.Proposal;

/** The questions and results with which a drill begins and ends. */
final class DrillDialog implements SiteRoleChange.Consent {
  private final Dialog dialog;
  private boolean agreed;

  DrillDialog(Dialog dialog) {
    this.dialog = dialog;
  }

  @Override
  public boolean obtain(Proposal proposal) throws Failure, InterruptedException {
    if (agreed) {
      return false;
    }
    var _ =
        proposal.basis().cluster().site().state().isDrill()
            ? dialog.agree("End the drill?", DrillPlans.end(proposal))
            : dialog.agree("Begin the drill?", DrillPlans.beginning(proposal));
    agreed = true;
    return !dialog.arguments.yes();
  }

  @Override
  public boolean acceptsBothWrite() {
    return false;
  }

  void report(SiteRoleChange.Result result) {
    ClusterState state = result.state();
    dialog
        .json
        .field("changed", result.changed())
        .field("role", state.site().state().role().word())
        .fieldOrNull("primary", state.holder());
    if (state.site().state().isDrill()) {
      dialog.say("This site holds a drill, and its primary is " + state.holder() + ".");
      dialog.say("To write, connect with options='-c default_transaction_read_only=off'.");
      dialog.say("To end the drill, run rale-pg site demote --drill here.");
    } else if (result.changed()) {
      dialog.say("The drill has ended, and this site accepts no writes.");
      dialog.say(
          "Its servers follow production once its primary answers: rale-pg list shows the"
              + " progress.");
    } else {
      dialog.say("This site holds no drill, and accepts no writes.");
    }
  }
}
