package org.rale.pg.cli;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import org.rale.pg.admin.PlannedLosses;
import org.rale.pg.admin.SiteRoleChange;
import org.rale.pg.admin.SiteRoleChange.Kind;
import org.rale.pg.admin.SiteRoleChange.Proposal;
import org.rale.pg.admin.SiteSurvey;
import org.rale.pg.rules.SiteReply;
import org.rale.pg.rules.SiteSwitch.Risk;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Inventory;
import org.rale.postgres.SiteState;
import org.rale.ralectrl.output.Failure;

/** The plans, questions and results of a change of the site's role. */
final class SiteDialog implements SiteRoleChange.Consent {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss 'UTC'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private static final String BOTH_WRITE = "both write";

  private final Dialog dialog;
  private final Kind kind;
  private final boolean interactive;
  private final Survey survey;
  private final Set<Risk> agreed = EnumSet.noneOf(Risk.class);

  /** Finds what a demotion would destroy. */
  interface Survey {
    PlannedLosses run() throws Failure, InterruptedException;
  }

  /**
   * @param interactive whether a person types the answers
   */
  SiteDialog(Dialog dialog, Kind kind, boolean interactive, Survey survey) {
    this.dialog = dialog;
    this.kind = kind;
    this.interactive = interactive;
    this.survey = survey;
  }

  @Override
  public boolean obtain(Proposal proposal) throws Failure, InterruptedException {
    Risk risk = proposal.risk();
    if (kind == Kind.PROMOTE || agreed.contains(risk)) {
      return false;
    }
    if (!agreed.isEmpty()) {
      dialog.progress("The other site has changed meanwhile.");
    }
    boolean lacksConsent = risk == Risk.BOTH_WRITE && !dialog.arguments.has(SiteCommand.BOTH_WRITE);
    var unused =
        dialog.show(kind.promotes() ? promotion(proposal) : demotion(proposal, survey.run()));
    if (lacksConsent && !interactive) {
      throw otherSiteWrites();
    }
    dialog.confirm(kind.promotes() ? "Promote this site?" : "Demote this site?", List.of());
    if (lacksConsent) {
      String answer =
          dialog.terminal.ask(
              "Both sites will accept writes, and their data can never be merged. Type \"%s\" to continue: "
                  .formatted(BOTH_WRITE));
      if (!BOTH_WRITE.equalsIgnoreCase(answer)) {
        throw otherSiteWrites();
      }
    }
    agreed.addAll(EnumSet.range(Risk.NONE, risk));
    return lacksConsent || !dialog.arguments.yes() || !kind.promotes();
  }

  private static Failure otherSiteWrites() {
    return Failure.failed(
        "nothing was changed: the other site still writes",
        "To switch without losing a commit, run rale-pg site demote there, and then rale-pg site"
            + " promote here. Only a drill, in which both sites are meant to write, needs"
            + " --both-write.");
  }

  private static List<String> demotion(Proposal proposal, PlannedLosses losses) {
    ClusterState state = proposal.basis().cluster();
    List<String> steps = new ArrayList<>();
    steps.add(
        state.holder().isEmpty()
            ? "Elect no primary here, and let each server follow the other site."
            : "Stop the primary, %s, and let each server follow the other site."
                .formatted(state.holder()));
    if (proposal.basis().other().state().writes()) {
      steps.add(
          "The other site writes. COMMITS OF THIS SITE THAT IT LACKS LEAVE THE DATABASE. A server"
              + " that has any keeps a copy of its data, which rale-pg list then names.");
    } else {
      steps.add("No site accepts writes until you run rale-pg site promote at the other site.");
      steps.add(
          proposal.risk() == Risk.NONE
              ? "Each server of the other site streams from this one, so no commit is lost."
              : "The other site is not checked. If it is promoted by force, COMMITS THAT IT LACKS"
                  + " LEAVE THE DATABASE, and are kept only in a copy of the data here.");
    }
    steps.add(whatEnds(losses.inventory()));
    steps.addAll(losses.tables());
    return steps;
  }

  private static String whatEnds(Inventory inventory) {
    Set<String> slots = new TreeSet<>(inventory.logicalSlots());
    slots.addAll(inventory.failoverSlots());
    slots.addAll(inventory.physicalSlots());
    return "The contents of unlogged tables, logical slots and other clients' slots do not move"
        + " between the sites"
        + (slots.isEmpty() ? "." : ". These slots are lost: " + String.join(", ", slots) + ".");
  }

  private static List<String> promotion(Proposal proposal) {
    ClusterState state = proposal.basis().cluster();
    List<SiteReply> remote = proposal.basis().replies();
    List<String> steps = new ArrayList<>();
    steps.add(
        state.site().hasNoLeader()
            ? "Promote the server of this site that has the most WAL. COMMITS THAT HAVE NOT ARRIVED"
                + " HERE ARE LOST."
            : "Let this site write, WITHOUT THE COMMITS THAT THE OTHER SITE HAS MADE since its"
                + " promotion.");
    long lastCommit =
        SiteSurvey.answers(proposal.local()).stream()
            .mapToLong(SiteReply.Answer::lastCommitMs)
            .reduce(0, Math::max);
    steps.add(
        lastCommit == 0
            ? "The time of the last commit received is unknown: no server that answers has replayed"
                + " one since its start."
            : "The last commit received and replayed here was made at %s."
                .formatted(TIME.format(Instant.ofEpochMilli(lastCommit))));
    for (String missing : state.missing()) {
      steps.add(missing + " is missing, and may have later commits. It is left out.");
    }
    if (!SiteSurvey.silences(proposal.local()).isEmpty()) {
      steps.add("No answer at this site from " + SiteSurvey.reasons(proposal.local()) + ".");
    }
    if (proposal.risk() == Risk.BOTH_WRITE) {
      steps.add("THE OTHER SITE ANSWERS, AND HAS NOT BEEN DEMOTED. Both sites will accept writes.");
    }
    if (!SiteSurvey.silences(remote).isEmpty()) {
      steps.add("No answer at the other site from " + SiteSurvey.reasons(remote) + ".");
    }
    if (SiteSurvey.silences(remote).stream().anyMatch(SiteReply.Silence::rejected)) {
      steps.add("A SERVER THAT REJECTS THE LOGIN IS RUNNING, and may accept writes.");
    }
    steps.add(
        "Nothing fences the other site. If it still runs, stop it or keep all clients away from"
            + " it.");
    steps.add(whatEnds(Inventory.NONE));
    return steps;
  }

  /** Returns the plan of site remove. */
  static List<String> removal(ClusterState state) {
    return List.of(
        "Remove the other site's login and its replication slots from every server.",
        state.otherSite().state().writes()
            ? "THE OTHER SITE WAS LAST KNOWN TO WRITE TOO. If it does, both go on with their own"
                + " data, and nothing reports that any more."
            : "The other site keeps its data, but receives no further commit, and no longer"
                + " protects this one from a disaster.");
  }

  void report(SiteRoleChange.Result result) {
    ClusterState state = result.state();
    SiteState own = state.site().state();
    SiteState other = state.otherSite().state();
    dialog
        .json
        .field("changed", result.changed())
        .field("role", own.role().word())
        .fieldOrNull("primary", state.holder());
    if (kind.promotes()) {
      dialog.say("This site writes, and its primary is " + state.holder() + ".");
      if (other.writes()) {
        dialog.say(
            "The other site has not been demoted. As soon as you can, run rale-pg site demote at"
                + " the site that is to follow. If the pairing has ended there, run rale-pg site"
                + " remove here instead.");
      }
      return;
    }
    for (String missing : state.missing()) {
      dialog.warn(
          "the agent of " + missing + " is not running, and has yet to record the demotion");
    }
    dialog.say("This site is demoted, and accepts no writes.");
    if (other.writes()) {
      dialog.say("Its servers now join the other site's primary: rale-pg list shows the progress.");
    } else {
      dialog.say(
          "Next, run rale-pg site promote "
              + (own.mayPromoteBeside(other) ? "here." : "at the other site."));
    }
  }
}
