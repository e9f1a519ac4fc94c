package org.rale.pg.site;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.rale.agentkeys.EffectiveConfiguration;
import org.rale.agentkeys.EffectiveConfiguration.Topic;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.diagnosis.Difference;
import org.rale.agentkeys.diagnosis.Difference.Weight;
import org.rale.pg.site.SiteProfile.Exact;
import org.rale.pg.site.SiteProfile.Union;

/** Decides what follows from the profiles of a local and a remote server. It is pure. */
record SiteComparison(SiteProfile here, SiteProfile there) {
  private static final int MAX_SHOWN = 5;
  private static final String UNITE = "run rale-pg config unite";

  /**
   * Returns whether this following site replaces its common configuration by the primary's. A
   * primary whose store has lost the union, or all versions, must not pass that loss on. A new pair
   * does not wait for the primary to learn of the union.
   */
  boolean takes() {
    return here.union() == Union.UNITED
        && there.common() != null
        && ((there.union() == Union.UNITED && !there.blank())
            || SharedConfiguration.NONE.equals(here.common()));
  }

  /**
   * Returns whether this site joins a union that only the other has recorded. That must overwrite
   * nothing unasked, at either site.
   *
   * @param earlier the common parts that the other site may have taken from this one
   */
  boolean joins(List<SharedConfiguration> earlier) {
    return here.union() == Union.POSSIBLE
        && there.union() == Union.UNITED
        && there.common() != null
        && (there.common().equals(here.common()) || earlier.contains(there.common()));
  }

  /**
   * Returns what would change if this following server took over from the primary.
   *
   * @param accepts whether accepted_warnings has an entry
   */
  List<Problem> atFollowingSite(Predicate<String> accepts) {
    List<Problem> found = new ArrayList<>();
    if (there.backups() && !here.backups()) {
      found.add(
          Problem.of(
              ProblemCode.BACKUP_NOT_SCHEDULED,
              "the other site takes backups, but this one would neither archive WAL nor take any"
                  + " after a promotion",
              "run rale-pg backup enable here, with a repository of this site's own"));
    }
    // The failure is reported, and explains the differences.
    if (here.failure().isEmpty()) {
      List<Difference> all = differences(/* follows= */ true, accepts);
      List<String> pending =
          all.stream()
              .filter(each -> each.weight() == Weight.UNTIL_RESTART)
              .map(Difference::name)
              .toList();
      if (!pending.isEmpty()) {
        found.add(
            differs(
                "this server would take over with its former " + String.join(", ", pending),
                "run rale-pg restart --all here"));
      }
      List<Difference> differences = serious(all);
      if (!differences.isEmpty()) {
        found.add(
            differs(
                "the configuration differs from that of the other site's primary: "
                    + list(differences),
                remedy(differences, /* follows= */ true)));
      } else if ((here.union() == Union.UNITED) != (there.union() == Union.UNITED)) {
        found.add(
            differs(
                "the sites were to have one configuration, but changes do not reach this site",
                remedy(/* follows= */ true)));
      }
    }
    return found;
  }

  /** Returns what the primary reports of a following server. */
  Optional<Problem> atWritingSite(Predicate<String> accepts) {
    if (!there.failure().isEmpty()) {
      return Optional.of(
          Problem.of(
              ProblemCode.SHARED_CONFIGURATION_NOT_APPLIED,
              "the shared configuration is not applied on %s at the other site (%s)"
                  .formatted(there.node(), there.failure()),
              "correct the cause there, override the setting there with rale-pg config set"
                  + " --this-site, or undo the change here"));
    }
    // In a united pair, what remains is the following server's own affair.
    List<Difference> differences =
        there.union() == Union.UNITED
            ? List.of()
            : serious(differences(/* follows= */ false, accepts));
    return differences.isEmpty()
        ? Optional.empty()
        : Optional.of(
            differs(
                "the configuration differs from that of %s at the other site: %s"
                    .formatted(there.node(), list(differences)),
                remedy(differences, /* follows= */ false)));
  }

  private List<Difference> differences(boolean follows, Predicate<String> accepts) {
    return SiteDifferences.between(here.inForce(), there.inForce(), follows).stream()
        .filter(each -> !each.isAcceptedBy(accepts, ProblemCode.SITE_CONFIGURATION_DIFFERS))
        .toList();
  }

  private static List<Difference> serious(List<Difference> all) {
    return all.stream().filter(each -> each.weight() == Weight.SERIOUS).toList();
  }

  /** The sites share only settings and rules. */
  private String remedy(List<Difference> differences, boolean follows) {
    Set<String> steps = new LinkedHashSet<>();
    for (Difference each : differences) {
      steps.add(
          switch (each.kind()) {
            case RULES, SETTING, AGENT_SETTING -> remedy(follows);
            case MAPS -> compare(Topic.MAPS);
            case AUTHORITIES -> compare(Topic.AUTHORITIES);
            case REVOCATIONS -> compare(Topic.REVOCATIONS);
          });
    }
    return String.join("; ", steps)
        + "; to accept a difference, add an entry such as %s:%s to accepted_warnings"
            .formatted(
                ProblemCode.SITE_CONFIGURATION_DIFFERS.word(), differences.getFirst().name());
  }

  private String compare(Topic topic) {
    return "compare %s here with %s there".formatted(files(here, topic), files(there, topic));
  }

  private static String files(SiteProfile server, Topic topic) {
    Exact exact = server.inForce().exact();
    return (exact == null ? EffectiveConfiguration.UNKNOWN : exact.configuration()).filesOf(topic);
  }

  private String remedy(boolean follows) {
    String unite = UNITE + (follows ? " here" : " there");
    if (here.union() == Union.IMPOSSIBLE || there.union() == Union.IMPOSSIBLE) {
      return "give all servers of both sites shared_configuration = on," + " and then " + unite;
    } else if (here.union() == Union.UNITED && there.union() == Union.UNITED) {
      return "share the right values and rules with rale-pg config at the writing site, and remove"
          + " others from the servers' own files and ALTER SYSTEM; to keep a value, run"
          + " rale-pg config set --this-site NAME=VALUE here";
    }
    return (follows ? here : there).union() == Union.UNITED
        ? "at the writing site, run rale-pg config import if its store was rebuilt, and then "
            + UNITE
        : "to give both sites one configuration, " + unite;
  }

  private static String list(List<Difference> differences) {
    int more = differences.size() - MAX_SHOWN;
    return String.join(", ", differences.stream().limit(MAX_SHOWN).map(Difference::text).toList())
        + (more > 0 ? ", and " + more + " more" : "");
  }

  private static Problem differs(String message, String hint) {
    return Problem.of(ProblemCode.SITE_CONFIGURATION_DIFFERS, message, hint);
  }
}
