package org.rale.pg.cli;

import org.rale.pg.admin.ClusterAdmin;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Key;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.Syntax;

/** Asks for a new clone of the local standby. */
final class ReinitCommand extends ChangeCommand {

  @Override
  public Syntax syntax() {
    return describe(
        "reinit", "replace this standby's data with a new clone", "Its agent must be running.");
  }

  @Override
  void change(Dialog dialog, CommandContext context, ClusterAdmin admin) throws Failure {
    ClusterState state = admin.reinit();
    dialog.json.field("changed", true).field("server", context.settings().node());
    String when =
        state.member(context.settings().node()) == null
            ? " when its agent runs"
            : state.has(Key.PAUSE) ? " after rale-pg resume" : "";
    context.note(
        context.settings().node()
            + " will be cloned"
            + when
            + "; rale-pg status shows the progress");
  }
}
