package org.rale.pg.cli;

import java.util.List;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.Reinit;
import org.rale.pg.rules.Consent;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Key;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.Syntax;

/** Asks for a new clone of the local standby. */
final class ReinitCommand extends ChangeCommand {

  @Override
  public Syntax syntax() {
    return describe(
        "reinit",
        "replace this standby's data with a new clone",
        "Its agent must be running. The standby stays in service unless the clone has room.",
        CommonOptions.IN_PLACE);
  }

  @Override
  void change(Dialog dialog, CommandContext context, ClusterAdmin admin)
      throws Failure, InterruptedException {
    Reinit reinit = new Reinit(admin);
    ClusterState state = reinit.state();
    if (dialog.arguments.has(CommonOptions.IN_PLACE)) {
      Consent.ToReinit consent = reinit.planInPlace();
      dialog.agree("Overwrite the data?", plan(context.settings().node(), state, consent));
      reinit.request(consent);
    } else {
      reinit.request();
    }
    dialog.json.field("changed", true).field("server", context.settings().node());
    String when =
        state.member(context.settings().node()) == null
            ? " when its agent runs"
            : state.has(Key.PAUSE) ? " after rale-pg resume" : "";
    context.note(
        context.settings().node() + " will be cloned" + when + "; rale-pg list shows the progress");
  }

  private static List<String> plan(String node, ClusterState state, Consent.ToReinit consent) {
    boolean hasOther =
        state.members().stream().anyMatch(each -> each.streaming() && !each.name().equals(node));
    return List.of(
        "Stop %s, and overwrite its data with a clone of %s. NO COPY OF THEM IS KEPT."
            .formatted(node, state.holder()),
        consent.discards()
            ? "%s MAY HAVE COMMITS THAT EXIST NOWHERE ELSE, AND THOSE ARE LOST.".formatted(node)
            : "%s has every commit of %s, which is checked again just before."
                .formatted(state.holder(), node),
        hasOther
            ? "Until the clone is complete, %s can neither start nor take over.".formatted(node)
            : "Until the clone is complete, ONLY %s HAS THE DATABASE. There is no failover, and in mode strict commits wait."
                .formatted(state.holder()));
  }
}
