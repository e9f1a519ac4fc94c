package org.rale.pg.sim;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.StoreNodes;
import org.rale.agentkeys.diagnosis.Causes;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.client.output.Failure;
import org.rale.pg.admin.SiteRefusal;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.sites.SiteAdvice;
import org.rale.pg.rules.sites.SiteSwitch;
import org.rale.pg.sim.SiteCommand.Kind;
import org.rale.sim.SimFailure;

/**
 * Demands that no hint gives up production's commits. Each second, it reads what either site would
 * print, and tries each command there at the site that the text names. It writes nothing.
 *
 * <p>No program knows which of two writing sites production uses, so each is assumed in turn. The
 * reader knows that, obeys a condition only if it comes before the command, and then confirms
 * whatever is asked.
 */
final class HintJudge {
  private static final Pattern COMMAND =
      Pattern.compile(
          "rale-pg site (demote|promote|confirm)((?: --[a-z-]+)*)( there| at the other site)?"
              + "|add (--force)");

  /** The conditions that are false if production uses the site that prints them. */
  private static final List<String> IF_PRODUCTION_IS_THERE =
      List.of(
          "if the other site has taken over",
          "if this site was promoted only for a drill",
          "if this site is to be given up");

  /** The conditions that are false if production uses the other site. */
  private static final List<String> IF_PRODUCTION_IS_HERE =
      List.of(
          "if the other site has not taken over",
          "if the other site was promoted only for a drill",
          "if the other site is to be given up",
          "if this site has taken over",
          "if production uses this site",
          "if the other site has failed",
          "if that site has failed",
          "if production is lost",
          "accept the loss");

  private final TwoSites sites;

  HintJudge(TwoSites sites) {
    this.sites = sites;
  }

  void tick() {
    if (sites.first.now() % 1000 >= World.TICK_MS
        || !sites.both.stream().allMatch(HintJudge::knowsItsRole)) {
      return;
    }
    for (World site : sites.both) {
      ClusterState state = site.store.state();
      List<Problem> problems = Diagnosis.of(state).problems();
      Causes.of(state, problems, StoreNodes.UNKNOWN)
          .forEach(cause -> follow(site, cause.remedyText(), null));
      // The agents log their own problems, which the diagnosis may leave out.
      Stream.concat(problems.stream(), state.members().stream().map(each -> each.agent().problem()))
          .filter(Objects::nonNull)
          .forEach(problem -> follow(site, problem.hint(), null));
      try {
        SiteRefusal.requireRealPrimary(state);
      } catch (Failure refusal) {
        follow(site, refusal.sentence(), null);
      }
      if (state.site().state().follows()) {
        follow(site, SiteAdvice.afterDemotion(state), null);
      }
      for (Kind kind : Kind.values()) {
        SiteSwitch.Verdict verdict = attempt(site, kind);
        if (verdict instanceof SiteSwitch.Change change
            && (change.risk().needsBothWrite()
                || change.risk() == SiteSwitch.Risk.PRIMARY_GIVEN_UP)) {
          verdict = SiteAdvice.withoutConsent(basis(site), change.risk());
        }
        if (verdict instanceof SiteSwitch.Refusal refusal) {
          follow(site, refusal.hint(), kind);
        }
      }
    }
  }

  private static boolean knowsItsRole(World site) {
    return site.store.state().site().isPaired() && !site.restores.isPending();
  }

  /**
   * @param refused the command that has printed the text, if any
   */
  void follow(World site, String text, @Nullable Kind refused) {
    if (!text.contains("rale-pg site") && !text.contains("--force")) {
      return;
    }
    for (String clause : text.toLowerCase(Locale.ROOT).split("[.;] ")) {
      Matcher command = COMMAND.matcher(clause);
      while (command.find()) {
        Kind kind = kindOf(command, refused);
        World target = command.group(3) == null ? site : sites.other(site);
        if (kind != null && attempt(target, kind) instanceof SiteSwitch.Change) {
          boolean drill = sites.both.stream().anyMatch(each -> TwoSites.state(each).isDrill());
          sites.saw(drill ? SiteSeen.HINT_FOLLOWED_IN_DRILL : SiteSeen.HINT_FOLLOWED);
          Predicate<String> precedes = clause.substring(0, command.start())::contains;
          for (World production : sites.both) {
            List<String> untrue =
                production == site ? IF_PRODUCTION_IS_THERE : IF_PRODUCTION_IS_HERE;
            if (mayBeProduction(production)
                && untrue.stream().noneMatch(precedes)
                && harms(production, target, kind)) {
              throw new SimFailure(
                  "a hint at the %s site gives up the commits of the %s: %s"
                      .formatted(name(site), name(production), clause));
            }
          }
        }
      }
    }
  }

  private static @Nullable Kind kindOf(Matcher command, @Nullable Kind refused) {
    if (command.group(4) != null) {
      return refused == Kind.DEMOTE
          ? Kind.DEMOTE_FORCED
          : refused == Kind.PROMOTE ? Kind.PROMOTE_FORCED : null;
    } else if (command.group(2).contains("--drill")) {
      return command.group(1).equals("promote") ? Kind.BEGIN_DRILL : Kind.END_DRILL;
    }
    String name = command.group(1) + (command.group(2).contains("--force") ? "-forced" : "");
    return Scenario.constant(Kind.class, name);
  }

  /** If neither site writes, the one that was demoted last has the latest commits. */
  private boolean mayBeProduction(World site) {
    SiteState own = TwoSites.state(site);
    SiteState other = TwoSites.state(sites.other(site));
    if (own.isDrill() || other.isDrill()) {
      return !own.isDrill();
    }
    return own.writes() || (!other.writes() && own.number() > other.number());
  }

  private boolean harms(World production, World target, Kind kind) {
    return switch (kind) {
      case DEMOTE -> target == production && !TwoSites.state(sites.other(target)).follows();
      case DEMOTE_FORCED -> target == production;
      case PROMOTE_FORCED, BOTH_WRITE, CONFIRM -> target != production;
      case BEGIN_DRILL, END_DRILL -> target == production && TwoSites.state(target).writes();
      case PROMOTE -> TwoSites.state(target).isDrill();
    };
  }

  private SiteSwitch.@Nullable Verdict attempt(World site, Kind kind) {
    List<Address> own =
        site.store.state().servers().stream()
            .map(KnownServer::address)
            .filter(Objects::nonNull)
            .toList();
    return kind.decide(basis(site), kind == Kind.PROMOTE ? ask(site, site, own) : List.of());
  }

  private SiteSwitch basis(World site) {
    ClusterState state = site.store.state();
    return new SiteSwitch(
        state, ask(site, sites.other(site), state.otherSite().servers().values()));
  }

  private List<SiteReply> ask(World from, World to, Collection<Address> addresses) {
    Machine asker =
        from.machines.stream().filter(each -> each.up).findFirst().orElse(from.machines.get(0));
    List<SiteReply> replies = new ArrayList<>();
    addresses.forEach(each -> replies.add(sites.network.reply(asker, each, sites.pairing(to))));
    return replies;
  }

  private String name(World site) {
    return site == sites.first ? "first" : "second";
  }
}
