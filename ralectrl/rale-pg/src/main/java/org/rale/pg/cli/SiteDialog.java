package org.rale.pg.cli;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.rale.agentkeys.AgentSiteView;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Phrases;
import org.rale.agentkeys.SiteHints;
import org.rale.agentkeys.SiteSplit;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.Text;
import org.rale.client.output.Failure;
import org.rale.pg.admin.PlannedLosses;
import org.rale.pg.admin.SiteRoleChange;
import org.rale.pg.admin.SiteRoleChange.Kind;
import org.rale.pg.admin.SiteRoleChange.Proposal;
import org.rale.pg.admin.SiteSurvey;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.sites.SiteAdvice;
import org.rale.pg.rules.sites.SiteReplies;
import org.rale.pg.rules.sites.SiteSwitch;
import org.rale.pg.rules.sites.SiteSwitch.Risk;

/** The plans, questions and results of a change of the site's role. */
final class SiteDialog implements SiteRoleChange.Consent {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss 'UTC'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private static final String BOTH_WRITE = "both write";

  private static final String GIVE_UP = "give up";

  private final Dialog dialog;
  private final Kind kind;
  private final boolean interactive;
  private final Survey survey;
  private final Set<Risk> agreed = EnumSet.noneOf(Risk.class);

  private boolean typedBothWrite;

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
    boolean bothWrite = risk.needsBothWrite();
    boolean lacksConsent =
        bothWrite
            ? !acceptsBothWrite()
            : risk == Risk.PRIMARY_GIVEN_UP && !dialog.arguments.force();
    var _ = dialog.show(plan(proposal));
    if (lacksConsent && !interactive) {
      throw SiteRoleChange.refused(SiteAdvice.withoutConsent(proposal.basis(), risk));
    }
    dialog.confirm(question(), List.of());
    if (lacksConsent) {
      String words = bothWrite ? BOTH_WRITE : GIVE_UP;
      String consequence =
          bothWrite
              ? "Both sites will accept writes, and their data can never be merged."
              : "This site's commits will leave the database.";
      String answer =
          dialog.terminal.ask("%s Type \"%s\" to continue: ".formatted(consequence, words));
      if (!words.equalsIgnoreCase(answer)) {
        throw SiteRoleChange.refused(SiteAdvice.withoutConsent(proposal.basis(), risk));
      }
      typedBothWrite = bothWrite;
    }
    agreed.addAll(EnumSet.range(Risk.NONE, risk));
    return lacksConsent || !dialog.arguments.yes() || !kind.promotes();
  }

  @Override
  public boolean acceptsBothWrite() {
    return typedBothWrite || dialog.arguments.has(SiteCommand.BOTH_WRITE);
  }

  private List<String> plan(Proposal proposal) throws Failure, InterruptedException {
    return kind == Kind.CONFIRM
        ? confirmation(proposal)
        : kind.promotes()
            ? promotion(proposal, acceptsBothWrite())
            : demotion(proposal, survey.run());
  }

  private String question() {
    return kind == Kind.CONFIRM
        ? "Are you sure that the other site has not taken over?"
        : kind.promotes() ? "Promote this site?" : "Demote this site?";
  }

  private static List<String> confirmation(Proposal proposal) {
    List<String> steps = new ArrayList<>();
    steps.add("Let this site elect a primary once, without an answer of the other site.");
    steps.addAll(unanswered(proposal.basis()));
    steps.add(
        "IF THE OTHER SITE HAS TAKEN OVER, BOTH SITES WILL ACCEPT WRITES, and their data can never"
            + " be merged.");
    return steps;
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
          "The other site was promoted, and has not been demoted. COMMITS OF THIS SITE THAT IT"
              + " LACKS LEAVE THE DATABASE. A server that has any keeps a copy of its data, which"
              + " rale-pg list then names.");
    } else if (proposal.risk() == Risk.NONE) {
      steps.add("No site accepts writes until you run rale-pg site promote at the other site.");
      steps.add("Each server of the other site streams from this one, so no commit is lost.");
    } else {
      steps.add(
          "The other site is not checked, and may write already. Once it has been promoted by"
              + " force, COMMITS THAT IT LACKS LEAVE THE DATABASE, and are kept only in a copy of"
              + " the data here.");
    }
    if (proposal.risk() != Risk.NONE && state.hasPrimary()) {
      steps.add(givenUp(state, Instant.now()));
    }
    if (state.site().replaces() != 0
        && state.site().replaces() == proposal.basis().other().state().number()) {
      steps.add(
          "The other site, which this one has replaced, WRITES AGAIN once it learns of this"
              + " demotion.");
    }
    steps.addAll(DrillPlans.besideDrill(proposal));
    steps.add(whatEnds(losses.inventory()));
    steps.addAll(losses.tables());
    return steps;
  }

  /** Returns how many seconds of the running primary's commits the other site lacks. */
  static String givenUp(ClusterState state, Instant now) {
    long since = SiteSplit.of(state).sinceMs();
    AgentSiteView primary = Objects.requireNonNull(state.leader()).agent().site();
    long seconds = primary == null ? Text.UNKNOWN : primary.lossSeconds();
    if (since != 0) {
      seconds = Math.max(seconds, Math.max(0, now.toEpochMilli() - since) / 1000);
    }
    return seconds < 0
        ? "How many seconds of commits the other site lacks is unknown. It may be all since the"
            + " sites were last connected."
        : "The other site lacks THE LAST %d s OF COMMITS or more: those since %s."
            .formatted(seconds, TIME.format(now.minusSeconds(seconds)));
  }

  private static String whatEnds(Inventory inventory) {
    Set<String> slots = new TreeSet<>(inventory.logicalSlots());
    slots.addAll(inventory.failoverSlots());
    slots.addAll(inventory.physicalSlots());
    return "The contents of unlogged tables, logical slots and other clients' slots do not move"
        + " between the sites"
        + (slots.isEmpty()
            ? "."
            : ". Their clients cannot continue at the other site: "
                + String.join(", ", slots)
                + ".");
  }

  private static List<String> promotion(Proposal proposal, boolean bothWrite) {
    ClusterState state = proposal.basis().cluster();
    List<String> steps = new ArrayList<>();
    boolean afterDrill = DrillPlans.isTakeover(proposal);
    if (afterDrill) {
      steps.addAll(DrillPlans.takeover(proposal));
    } else if (!state.site().hasNoLeader()) {
      steps.add(
          "Let this site write, WITHOUT THE COMMITS THAT THE OTHER SITE HAS MADE since its"
              + " promotion.");
    } else if (proposal.risk() == Risk.COMMITS_LOST) {
      steps.add(
          "Promote the server of this site that has the most WAL. If this site takes over, COMMITS"
              + " THAT HAVE NOT ARRIVED HERE ARE LOST.");
    } else {
      steps.add(
          "Promote the server of this site that has the most WAL. It lacks the commits that have"
              + " not arrived here. THE SITE THAT YOU DEMOTE LATER LOSES THE COMMITS THAT ONLY IT"
              + " HAS; after a drill, that is this site.");
    }
    long lastCommit =
        SiteSurvey.answers(proposal.local()).stream()
            .mapToLong(SiteReply.Answer::lastCommitMs)
            .reduce(0, Math::max);
    if (!afterDrill) {
      steps.add(
          lastCommit == 0
              ? "The time of the last commit received is unknown: no server that answers has"
                  + " replayed one since its start."
              : "The last commit received and replayed here was made at %s."
                  .formatted(TIME.format(Instant.ofEpochMilli(lastCommit))));
    }
    for (String missing : state.missing()) {
      steps.add(missing + " is missing, and may have later commits. It is left out.");
    }
    List<SiteReply.NoAnswer> own = new SiteReplies(proposal.local()).missing();
    if (!own.isEmpty()) {
      steps.add("No answer at this site from " + SiteReplies.reasons(own) + ".");
    }
    if (proposal.risk() == Risk.BOTH_WRITE) {
      steps.add("THE OTHER SITE ANSWERS, AND HAS NOT BEEN DEMOTED. Both sites will accept writes.");
    }
    steps.addAll(unanswered(proposal.basis()));
    if (bothWrite || proposal.risk().needsBothWrite()) {
      steps.addAll(DrillPlans.besideProduction(proposal.exposure()));
    }
    steps.add(
        bothWrite || proposal.risk().needsBothWrite()
            ? "Nothing fences the other site, and it does not stop by itself."
            : "Record that this site replaces the other, which STOPS ITS PRIMARY once it reaches"
                + " the primary here. Nothing fences the other site: it keeps writing while it is"
                + " cut off, or if an agent of either site runs release 0.9. If it still runs,"
                + " stop it or keep all clients away from it.");
    steps.add(whatEnds(Inventory.NONE));
    return steps;
  }

  private static List<String> unanswered(SiteSwitch basis) {
    List<String> steps = new ArrayList<>();
    List<SiteReply.NoAnswer> missing = new ArrayList<>(basis.heard().missing());
    missing.removeAll(basis.possiblePrimaries());
    if (!missing.isEmpty()) {
      steps.add("No answer at the other site from " + SiteReplies.reasons(missing) + ".");
    }
    String errors = SiteAdvice.errors(basis);
    if (!errors.isEmpty()) {
      steps.add(
          "A SERVER THAT REPLIES WITH AN ERROR IS RUNNING, and may be the primary: "
              + errors
              + ".");
    }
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
            "The other site has not been demoted. "
                + Phrases.sentence(SiteHints.ofSplit(state, other))
                + " If the pairing has ended there, run rale-pg site remove here instead.");
      }
      return;
    }
    for (String missing : state.missing()) {
      dialog.warn(
          "the agent of " + missing + " is not running, and has yet to record the demotion");
    }
    dialog.say("This site is demoted, and accepts no writes.");
    dialog.say(SiteAdvice.afterDemotion(state));
  }
}
