package org.rale.pg.site;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.pg.site.SiteProfile.InForce;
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

  /** Returns what would change if this following server took over from the primary. */
  List<Problem> atFollowingSite() {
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
      List<String> names = here.inForce().settingsUnlike(there.inForce());
      List<String> pending = names.stream().filter(here.inForce()::awaitsRestart).toList();
      if (!pending.isEmpty()) {
        found.add(
            differs(
                "this server would take over with its former " + String.join(", ", pending),
                "run rale-pg restart --all here"));
      }
      List<String> differences = differences(names.stream().filter(n -> !pending.contains(n)));
      if (!differences.isEmpty()) {
        found.add(
            differs(
                "the configuration differs from that of the other site's primary: "
                    + list(differences),
                remedy(/* follows= */ true)));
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
  Optional<Problem> atWritingSite() {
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
    List<String> differences =
        there.union() == Union.UNITED
            ? List.of()
            : differences(
                here.inForce().settingsUnlike(there.inForce()).stream()
                    .filter(name -> !here.inForce().awaitsRestart(name)));
    return differences.isEmpty()
        ? Optional.empty()
        : Optional.of(
            differs(
                "the configuration differs from that of %s at the other site: %s"
                    .formatted(there.node(), list(differences)),
                remedy(/* follows= */ false)));
  }

  private List<String> differences(Stream<String> settings) {
    InForce own = here.inForce();
    return Stream.concat(
            own.rulesUnlike(there.inForce()).stream(),
            settings.map(name -> own.describe(name, there.inForce())))
        .toList();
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

  private static String list(List<String> differences) {
    int more = differences.size() - MAX_SHOWN;
    return String.join(", ", differences.stream().limit(MAX_SHOWN).toList())
        + (more > 0 ? ", and " + more + " more" : "");
  }

  private static Problem differs(String message, String hint) {
    return Problem.of(ProblemCode.SITE_CONFIGURATION_DIFFERS, message, hint);
  }
}
