package org.rale.pg.admin;

import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Phrases;
import org.rale.agentkeys.SiteHints;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.client.output.Failure;

/** Refuses a command that needs a primary of this site, where the other site is to have it. */
public final class SiteRefusal {
  private SiteRefusal() {}

  /** Fails at a site that follows, that has yet to choose its first primary, or that stays out. */
  public static void requireOwnPrimary(ClusterState state) throws Failure {
    if (state.site().state().follows()) {
      throw Failure.failed(
          "this site follows the other site, and has no primary of its own",
          "Run this command at the writing site. To move the writes here, run rale-pg site demote"
              + " there, and then rale-pg site promote here.");
    } else if (state.site().isChoosing()) {
      throw Failure.failed(
          "this site has been promoted, and is still choosing its first primary",
          "Run rale-pg site promote, which shows what it is waiting for.");
    } else if (staysOut(state)) {
      throw Failure.failed(
          "the other site was promoted after this one, so no primary is elected here",
          Phrases.sentence(SiteHints.ofSuperseded(state)));
    } else if (SiteSummary.awaitsConfirmation(state)) {
      throw Failure.failed(SiteHints.WAITING, Phrases.sentence(SiteHints.UNCONFIRMED));
    }
  }

  /** Like {@link #requireOwnPrimary}, for a command whose effect would outlast a drill. */
  public static void requireRealPrimary(ClusterState state) throws Failure {
    requireNoDrill(state);
    requireOwnPrimary(state);
  }

  public static void requireNoDrill(ClusterState state) throws Failure {
    if (state.site().state().isDrill()) {
      throw Failure.failed(
          "this site holds a drill, and the effect of this command would outlast it",
          "Run this command at production, or first end the drill with rale-pg site demote --drill"
              + " here.");
    }
  }

  /** Returns whether the site has no primary, and elects none because of the other (P-20). */
  public static boolean staysOut(ClusterState state) {
    return state.leader() == null && state.otherSite().state().supersedes(state.site().state());
  }
}
