package org.rale.agentkeys.diagnosis;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.AgentSiteView;
import org.rale.agentkeys.AgentSiteView.Condition;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Severity;
import org.rale.agentkeys.SiteHints;
import org.rale.agentkeys.diagnosis.SiteSummary.Server;

/**
 * The part of the {@link Diagnosis} that concerns both sites. Silence does not prove that the other
 * site has failed, so no hint advises a forced promotion for that reason alone.
 */
record SiteProblems(ClusterState state, SiteSummary site) {
  /** The figure is a few seconds too high at times, and a distant site falls behind in bursts. */
  private static final long LAGGING_SECONDS = 60;

  private static final String CHECK_LINK =
      "run rale-pg list there, and check the network between the sites";

  private static final String IF_LOST = "; if that site is lost, see operate/SECOND_SITE.md";

  /** Returns what is wrong between the sites. */
  Optional<Problem> find() {
    if (site.own().isDrill()) {
      return Optional.of(inDrill());
    } else if (site.own().follows()) {
      return site.primary().isPresent()
          ? Optional.empty()
          : Optional.of(site.other().follows() ? bothFollow() : withoutPrimary());
    } else if (staysOut()) {
      return Optional.of(superseded());
    } else if (isUnconfirmed()) {
      return Optional.of(unconfirmed());
    } else if (!site.isPaired() || !state.hasPrimary()) {
      return Optional.empty();
    } else if (site.primary().isPresent() || site.other().supersedes(site.own())) {
      return Optional.of(bothWrite());
    }
    return notFollowing()
        .map(each -> each.withHint(each.hint() + Diagnosis.howToAccept(each.code().word())));
  }

  /** Returns whether a new primary at this site would be a second one. */
  boolean staysOut() {
    return site.other().supersedes(site.own()) && !state.has(Key.PRIMARY);
  }

  /** Returns whether a server would be elected, if the site had not booted cold. */
  boolean isUnconfirmed() {
    return SiteSummary.awaitsConfirmation(state);
  }

  /** Returns what an agent reports, unless the site's role makes that misleading. */
  Optional<Problem> restate(Problem reported, AgentReport member) {
    return switch (reported.code()) {
      // The hints of the last two advise a forced failover.
      case SITE_SUPERSEDED, SITE_UNCONFIRMED, NOT_SYNCHRONOUS, MISSING_WAL ->
          staysOut() || isUnconfirmed() ? Optional.empty() : Optional.of(reported);
      case PRIMARY_UNREACHABLE ->
          site.own().follows()
              ? site.primary().map(primary -> silenceOf(primary, member).orElse(reported))
              : Optional.of(reported);
      // Each server of a following site has this ready for its promotion.
      case ARCHIVE_GAP ->
          site.isPaired() && (!site.own().writes() || !member.equals(state.leader()))
              ? Optional.empty()
              : Optional.of(reported);
      default -> Optional.of(reported);
    };
  }

  private Optional<Problem> silenceOf(Server primary, AgentReport member) {
    return SiteSummary.reportOf(member, state).remote().stream()
        .filter(each -> each.name().equals(primary.name()) && !each.silence().isEmpty())
        .findFirst()
        .map(each ->
            Problem.of(
                ProblemCode.PRIMARY_UNREACHABLE,
                "cannot connect to the other site's primary at %s: %s"
                    .formatted(primary.address().display(), each.silence()),
                "check this server's network, and the agent's log"));
  }

  private Problem inDrill() {
    return site.other().follows()
        ? Problem.of(
            ProblemCode.SITES_BOTH_FOLLOW,
            "the other site has been demoted, and this one only holds a drill",
            SiteHints.PRODUCTION_DEMOTED + "; " + SiteHints.IN_DRILL)
        : Problem.of(
            ProblemCode.SITE_NOT_FOLLOWING,
            "this site holds a drill, and receives no commits of production"
                + (site.primary().isPresent() ? "" : ", whose primary does not answer"),
            SiteHints.IN_DRILL);
  }

  private Problem bothFollow() {
    if (site.otherHoldsDrill()) {
      return Problem.of(
          ProblemCode.SITES_BOTH_FOLLOW,
          "this site has been demoted, and the other has only the data of a drill",
          SiteHints.BESIDE_DRILL);
    }
    String message =
        site.answers()
            ? "both sites follow, so no server accepts writes"
            : "this site follows, and so did the other when it last answered, so there may be no"
                + " primary";
    return Problem.of(
        ProblemCode.SITES_BOTH_FOLLOW,
        message,
        site.own().mayPromoteBeside(site.other())
            ? "run rale-pg site promote here"
            : "run rale-pg site promote at the other site; only if that site has failed and"
                + " accepts no writes, take the demotion back with rale-pg site promote --force"
                + " here");
  }

  private Problem withoutPrimary() {
    List<AgentSiteView> views =
        state.members().stream().map(member -> SiteSummary.reportOf(member, state)).toList();
    // One server may have been cut off for long, while the others have only just lost the primary.
    boolean lost =
        views.stream().anyMatch(AgentSiteView::primaryLost)
            && (site.lossSeconds() < 0 || site.lossSeconds() >= LAGGING_SECONDS);
    Problem problem = whyNoPrimary();
    return lost
        ? problem
            .causing("this site has had no primary to follow for over a minute")
            .withSeverity(Severity.CRITICAL)
        : problem;
  }

  private Problem whyNoPrimary() {
    ProblemCode code = ProblemCode.PRIMARY_UNREACHABLE;
    List<Server> rejecting = site.in(Condition.REJECTING);
    List<Server> silent = site.in(Condition.UNREACHABLE, Condition.PREPARING);
    if (!rejecting.isEmpty()) {
      return rejection(code, rejecting, "there", "here");
    } else if (!site.in(Condition.FAILING).isEmpty()) {
      return Problem.of(
          code,
          "a server of the other site, which may be its primary, replies with an error"
              + reasons(site.in(Condition.FAILING)),
          "that server is running: see its log, and run rale-pg list there");
    } else if (site.answers()) {
      return Problem.of(
          code,
          "the other site shows no primary at the moment, as during a failover" + reasons(silent),
          "if that lasts, " + CHECK_LINK);
    }
    return silent.isEmpty()
        ? Problem.of(
            code,
            "no agent has had an answer of the other site yet",
            "if that lasts, see the agents' logs")
        : Problem.of(
            code, "no server of the other site answers" + reasons(silent), CHECK_LINK + IF_LOST);
  }

  private Problem superseded() {
    return Problem.of(
        ProblemCode.SITE_SUPERSEDED,
        isReplaced()
            ? "this site accepts no writes, because the other site has replaced it"
            : "this site has no primary, because the other site was promoted after it",
        SiteHints.ofSuperseded(state) + (site.answers() ? "" : IF_LOST));
  }

  private Problem unconfirmed() {
    List<Server> unanswered =
        site.in(Condition.FAILING, Condition.REJECTING, Condition.PREPARING, Condition.UNREACHABLE);
    return Problem.of(
        ProblemCode.SITE_UNCONFIRMED,
        SiteHints.WAITING + reasons(unanswered),
        SiteHints.UNCONFIRMED);
  }

  private Problem bothWrite() {
    String later = site.own().supersedes(site.other()) ? "this site" : "the other site";
    return Problem.of(
        ProblemCode.SITES_BOTH_WRITE,
        (site.primary().isPresent() ? "both sites accept writes" : "both sites may accept writes")
            + (site.other().writes() ? " (" + later + " was promoted last)" : "")
            + ", and "
            + whoStops(),
        SiteHints.ofSplit(state, site.other())
            + "; the demoted site sets aside the commits that the other lacks");
  }

  private String whoStops() {
    if (isReplaced()) {
      return "this site is to stop, unless one of its agents runs release 0.9";
    }
    return site.other().writes() && state.site().replaces() == site.other().number()
        ? "the other site stops only if it reaches this one, and no agent runs release 0.9"
        : "neither stops by itself";
  }

  private boolean isReplaced() {
    return state.otherSite().hasReplaced(site.own());
  }

  private Optional<Problem> notFollowing() {
    ProblemCode code = ProblemCode.SITE_NOT_FOLLOWING;
    List<Server> rejecting = site.in(Condition.REJECTING);
    List<Server> unreachable = site.in(Condition.UNREACHABLE);
    if (site.other().writes()) {
      return warning(
          "the other site has not been demoted since this one was promoted, so it does not follow",
          SiteHints.ofSplit(state, site.other()));
    } else if (site.servers().isEmpty()) {
      return warning(
          "the other site has yet to be set up",
          "run rale-pg setup --follow on each of its servers");
    } else if (site.otherHoldsDrill()) {
      return warning(
          "the other site holds a drill, or still has the data of one, and receives no commits",
          "when the drill is over, run rale-pg site demote --drill there");
    } else if (!rejecting.isEmpty()) {
      return Optional.of(rejection(code, rejecting, "here", "there"));
    } else if (!site.in(Condition.STREAMING).isEmpty()) {
      return site.lossSeconds() < LAGGING_SECONDS
          ? Optional.empty()
          : warning("the other site lags, so " + site.loss(), CHECK_LINK);
    } else if (!site.in(Condition.WAITING).isEmpty()) {
      return warning(
          "the other site answers, but receives no WAL at the moment, as just after a failover",
          "if that lasts, run rale-pg list there");
    } else if (!site.in(Condition.FAILING).isEmpty()) {
      return warning(
          "the other site replies with an error" + reasons(site.in(Condition.FAILING)),
          "if that lasts, run rale-pg list there");
    } else if (!site.in(Condition.PREPARING).isEmpty()) {
      return warning(
          "the other site does not follow yet: its servers are being cloned or started",
          "rale-pg list there shows the progress");
    }
    // An agent that has just started has yet to ask.
    return unreachable.isEmpty()
        ? Optional.empty()
        : warning("no server of the other site answers" + reasons(unreachable), CHECK_LINK);
  }

  private static Optional<Problem> warning(String message, String hint) {
    return Optional.of(Problem.of(ProblemCode.SITE_NOT_FOLLOWING, message, hint));
  }

  private static Problem rejection(
      ProblemCode code, List<Server> servers, String writing, String following) {
    return Problem.of(
        code,
        "the other site rejects the login of " + Pairing.LOGIN + reasons(servers),
        "if the password differs, run rale-pg site add %s, and rale-pg setup --follow %s with what that prints"
            .formatted(writing, following));
  }

  private static String reasons(List<Server> servers) {
    return servers.isEmpty()
        ? ""
        : servers.stream()
            .limit(3)
            .map(each -> each.name() + ": " + each.answer().silence())
            .collect(Collectors.joining("; ", " (", ")"));
  }
}
