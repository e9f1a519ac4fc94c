package org.rale.pg.setup;

import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.diagnosis.SlotRisks;
import org.rale.agentkeys.diagnosis.Successors;
import org.rale.client.output.Failure;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.PlannedLosses;
import org.rale.pg.config.ClientSettings;
import org.rale.pg.config.StoreSettings;

/** A server is stopped for its new address, and a primary then hands over without any check. */
record MoveReview(DraftSettings draft, SetupListener listener) implements ClusterAdmin.Listener {

  /** Warns of what that would destroy, and returns the question; empty if there is no loss. */
  String run(ClusterState state, StoreSettings store) throws Failure, InterruptedException {
    if (!draft.moved() || !handsOver(state)) {
      return "";
    }
    ClientSettings settings =
        new ClientSettings(draft.file, draft.get("cluster"), draft.get("node"), store);
    List<String> losses = new ArrayList<>();
    try (ClusterAdmin admin = new ClusterAdmin(settings, this)) {
      PlannedLosses found = PlannedLosses.survey(admin);
      // An agent that can't reach raled at the former address loses its lock meanwhile.
      ClusterState now = admin.state();
      if (!handsOver(now)) {
        return "";
      }
      losses.addAll(found.tables());
      SlotRisks.ofAnySwitchover(found.inventory())
          .or(() -> PlannedLosses.missingCopy(now))
          .ifPresent(loss -> losses.add("A slot would be lost: " + loss.message() + "."));
    }
    losses.forEach(listener::warn);
    return losses.isEmpty()
        ? ""
        : ("This server is the primary, and a standby takes over when it stops for its new address."
                + " A script can accept those losses with rale-pg setup --host %s --yes.")
            .formatted(draft.get("host"));
  }

  private boolean handsOver(ClusterState state) {
    return state.hasPrimary()
        && state.holder().equals(draft.get("node"))
        && !Successors.ready(state).isEmpty();
  }

  @Override
  public void note(String text) {
    listener.waiting(text);
  }

  @Override
  public void interrupted(String outcome) {
    // A survey changes nothing, and the set-up reports its own interruption.
  }
}
