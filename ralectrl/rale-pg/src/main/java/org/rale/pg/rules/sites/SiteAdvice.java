package org.rale.pg.rules.sites;

import java.util.List;
import java.util.stream.Collectors;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Phrases;
import org.rale.agentkeys.SiteHints;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.pg.rules.sites.SiteSwitch.Refusal;
import org.rale.pg.rules.sites.SiteSwitch.Risk;

/**
 * What the commands of the sites advise around a change. It is among the rules so that the
 * simulator can follow it, as it does {@link SiteHints}.
 */
public final class SiteAdvice {
  private SiteAdvice() {}

  /** Returns the refusal of a change whose risk needs more than --yes. */
  public static Refusal withoutConsent(SiteSwitch basis, Risk risk) {
    ClusterState cluster = basis.cluster();
    SiteState other = basis.other().state();
    if (risk == Risk.PRIMARY_GIVEN_UP) {
      return new Refusal(
          false,
          "%s accepts writes, and the other site will never receive its latest commits"
              .formatted(cluster.holder()),
          "If production uses this site, run rale-pg site demote there instead. If this site is to"
              + " be given up, with those commits, add --force.");
    }
    String insist = " If both sites are meant to write, add --both-write.";
    if (other.supersedes(cluster.site().state())) {
      return new Refusal(
          false,
          "the other site was promoted after this one, and is running",
          Phrases.sentence(SiteHints.ofSuperseded(cluster)) + insist);
    }
    if (risk == Risk.MAY_BOTH_WRITE) {
      return new Refusal(
          false,
          "a server of the other site is running, and may be its primary (" + errors(basis) + ")",
          "Repair or stop that server, and repeat the command. If the pairing has ended there, add"
              + " --both-write."
              + insist);
    }
    return new Refusal(
        false,
        "the other site still writes",
        (cluster.site().state().isDrill()
                ? "To end the drill, run rale-pg site demote --drill here."
                : cluster.site().state().follows()
                    ? "To switch without losing a commit, run rale-pg site demote there, and then"
                        + " rale-pg site promote here. For a rehearsal, run rale-pg site promote"
                        + " --drill here."
                    : Phrases.sentence(SiteHints.ofSplit(cluster, other)))
            + insist);
  }

  /** Quotes the servers that may be the other site's primary; empty if none has sent an error. */
  public static String errors(SiteSwitch basis) {
    SiteReplies heard = basis.heard();
    if (!heard.answers().isEmpty() || !heard.errors().isEmpty()) {
      return SiteReplies.reasons(basis.possiblePrimaries());
    }
    // This machine alone may be cut off.
    List<SiteSummary.Server> reported = SiteSummary.of(basis.cluster()).errors();
    return reported.stream()
        .map(each -> each.address().display() + ": " + each.answer().silence())
        .collect(Collectors.joining("; "));
  }

  /** Returns what happens next, or is to be done, at a site that has been demoted. */
  public static String afterDemotion(ClusterState state) {
    SiteSummary sites = SiteSummary.of(state);
    if (sites.primary().isPresent()) {
      return "Its servers now join the other site's primary: rale-pg list shows the progress.";
    } else if (sites.other().writes()) {
      return "Its servers join the other site's primary as soon as one answers. None does at the"
          + " moment: see rale-pg list there.";
    } else if (sites.otherHoldsDrill()) {
      return "The other site has the data of a drill. " + Phrases.sentence(SiteHints.BESIDE_DRILL);
    } else if (sites.own().mayPromoteBeside(sites.other())) {
      return "Next, run rale-pg site promote here.";
    }
    return sites.answers()
        ? "Next, run rale-pg site promote at the other site."
        : "The other site does not answer. If the connection can be repaired, do that, and run"
            + " rale-pg site promote there. If this site is to be given up, with the commits that"
            + " the other lacks, run rale-pg site promote --force there.";
  }
}
