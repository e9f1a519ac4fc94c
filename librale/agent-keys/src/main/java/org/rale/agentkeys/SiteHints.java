package org.rale.agentkeys;

/**
 * The advice that agents and commands share for two sites of which neither follows. A drill on a
 * cut line looks like a disaster, so no program can tell which site production uses. Each command
 * therefore comes after its condition, and the one that cannot cost production anything comes
 * first. The simulator's {@code HintJudge} follows them.
 */
public final class SiteHints {
  /** For a site whose promotion is the earlier one. */
  public static final String SUPERSEDED =
      "if the other site was promoted only for a drill, run rale-pg site demote there; if the other"
          + " site has taken over, run rale-pg site demote here";

  /** For a site that the other one has replaced. */
  public static final String REPLACED =
      "if the other site has taken over, run rale-pg site demote here; if the other site is to be"
          + " given up, with its commits since the takeover, run rale-pg site demote --force there,"
          + " and then rale-pg site promote --force here";

  /** What is wrong at a site that has booted cold, and has no answer of the other. */
  public static final String WAITING =
      "this site has started again, and elects no primary until it knows that the other site has"
          + " not taken over";

  /** For a site that is {@link #WAITING}. */
  public static final String UNCONFIRMED =
      "run rale-pg list there, and repair the connection if you can; if the other site has not"
          + " taken over, run rale-pg site confirm here; if the other site has taken over, run"
          + " rale-pg site demote --force here";

  /** For a site that holds a drill. */
  public static final String IN_DRILL =
      "to end the drill, run rale-pg site demote --drill here; only if production is lost, take"
          + " over with rale-pg site promote --force here, which keeps the drill's writes";

  /** For production, if it has been demoted while the other site has the data of a drill. */
  public static final String BESIDE_DRILL =
      "if the other site has not taken over, take the demotion back with rale-pg site promote"
          + " --force here; if this site is to be given up, with its commits since the start of the"
          + " drill, run rale-pg site promote --force there";

  /** For the site with the data of that drill. */
  public static final String PRODUCTION_DEMOTED =
      "to let production write again, run rale-pg site promote --force there";

  private SiteHints() {}

  /** Returns the advice for a site whose promotion is the earlier one. */
  public static String ofSuperseded(ClusterState state) {
    return state.otherSite().hasReplaced(state.site().state()) ? REPLACED : SUPERSEDED;
  }

  /** Returns the advice for a site that has been promoted, while the other has not been demoted. */
  public static String ofSplit(ClusterState state, SiteState other) {
    if (other.supersedes(state.site().state())) {
      return ofSuperseded(state);
    }
    String drill = "if this site was promoted only for a drill, run rale-pg site demote here";
    String takeover =
        "if this site has taken over, run rale-pg site demote there when its servers run";
    return SiteSplit.of(state).bothWrite() ? drill + "; " + takeover : takeover + "; " + drill;
  }
}
