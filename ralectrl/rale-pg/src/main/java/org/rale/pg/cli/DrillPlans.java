package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.pg.admin.Exposure;
import org.rale.pg.admin.SiteRoleChange.Proposal;
import org.rale.pg.admin.SiteSurvey;
import org.rale.pg.host.DrillOptions;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.sites.DrillSwitch;
import org.rale.pg.rules.sites.DrillTrial;

/** What the plans of {@code rale-pg site} say about drills. */
final class DrillPlans {
  private static final int MAX_NAMES = 20;

  private DrillPlans() {}

  /**
   * @param preloaded the value of shared_preload_libraries
   */
  static List<String> beginning(Proposal proposal, int portShift, String preloaded) {
    List<String> steps = new ArrayList<>();
    String ports = ports(proposal.basis().cluster(), portShift);
    boolean answered =
        !DrillTrial.production(
                proposal.basis().cluster(), DrillTrial.agentsIn(proposal.basis().heard()))
            .isEmpty();
    steps.add(
        "Restart the servers of this site on port %s, where production's clients do not look for them. Check that they reach each other there%s"
            .formatted(
                ports,
                answered
                    ? ", and that production's servers reach them."
                    : ". PRODUCTION DOES NOT ANSWER, so that is not checked for its servers. If it"
                        + " boots and misses this site's answer, it elects no primary until you"
                        + " run rale-pg site confirm there."));
    steps.add(
        "Promote the server with the most WAL for a drill."
            + " Production goes on, but HAS NO SECOND SITE until the drill has ended and this site"
            + " follows again.");
    for (String missing : proposal.basis().cluster().missing()) {
      steps.add(missing + " is missing, and joins the drill when its agent returns.");
    }
    steps.add(
        "The drill archives nothing, takes and deletes no backup, runs no hook, and pauses no"
            + " pooler. Its subscriptions do not run"
            + proposal
                .exposure()
                .subscriptions()
                .filter(names -> !names.isEmpty())
                .map(names -> ": " + join(names))
                .orElse("")
            + ".");
    steps.add(
        "A test connects to this site's servers on port %s. They fail the health checks that route clients, /replica included. A tool that takes addresses from a store still finds them."
            .formatted(ports));
    List<String> libraries = libraries(preloaded);
    steps.add(
        "pg_cron starts no job, but WHAT RUNS IN THE DATABASE CAN STILL REACH THE OUTSIDE: "
            + (libraries.isEmpty() ? "" : "the preloaded libraries (" + join(libraries) + "), ")
            + "foreign tables, dblink, and commands on subscriptions. DROP SUBSCRIPTION drops"
            + " production's slot at the publisher.");
    steps.add(
        "rale-pg site demote --drill ends the drill here, and gives up its writes. If production"
            + " is lost before that, rale-pg site promote --force takes over here. The test's"
            + " writes then stay in the database, and production's commits since the start of the"
            + " drill are lost.");
    return steps;
  }

  private static String ports(ClusterState state, int portShift) {
    return state.members().stream()
        .map(AgentReport::usualAddress)
        .filter(Objects::nonNull)
        .map(address -> Integer.toString(address.port() + portShift))
        .distinct()
        .collect(Collectors.joining(" or "));
  }

  /** Any of them may have a background worker, and only pg_cron's is turned off. */
  private static List<String> libraries(String preloaded) {
    return Stream.of(preloaded.split(","))
        .map(name -> name.replace("\"", "").strip())
        .filter(name -> !name.isEmpty() && !DrillOptions.isCron(name))
        .distinct()
        .sorted()
        .toList();
  }

  static List<String> end(Proposal proposal) {
    ClusterState state = proposal.basis().cluster();
    List<String> steps = new ArrayList<>();
    steps.add(
        (state.holder().isEmpty() ? "End the drill" : "Stop the drill's primary, " + state.holder())
            + ", and let each server follow production again. Production is not changed.");
    steps.add(
        "The writes of the drill leave the database. A server that has any keeps a copy of its"
            + " data, which rale-pg list then names, and is cloned. It needs room for both.");
    if (SiteSurvey.answers(proposal.basis().replies()).stream()
        .noneMatch(SiteReply.Answer::isPrimary)) {
      steps.add(
          "No primary of production answers. Until one does, the servers keep the drill's data, and"
              + " fail the health checks that route clients. If production then boots and misses"
              + " this site's answer, run rale-pg site confirm there.");
    }
    return steps;
  }

  /** Returns whether a forced promotion would make the writes of a drill real. */
  static boolean isTakeover(Proposal proposal) {
    ClusterState state = proposal.basis().cluster();
    return state.site().state().isDrill()
        || state.members().stream().anyMatch(each -> state.site().isOfDrill(each.timeline()));
  }

  /** Returns what such a promotion keeps and loses. The last replayed commit may be a test's. */
  static List<String> takeover(Proposal proposal) {
    return proposal.basis().cluster().site().state().isDrill()
        ? List.of(
            "Make the drill real. THE TEST'S WRITES STAY IN THE DATABASE, and PRODUCTION'S COMMITS"
                + " SINCE THE START OF THE DRILL ARE LOST. rale-pg history shows when that was.",
            "Restart the servers on their usual port. Subscriptions, archiving, hooks and health"
                + " checks then work as usual.")
        : List.of(
            "Promote the server of this site that has the most of production's WAL. COMMITS THAT"
                + " HAVE NOT ARRIVED HERE ARE LOST.",
            "Not every server has followed production since the last drill. If none has, THE TEST'S"
                + " WRITES STAY IN THE DATABASE, and the loss begins with the start of that"
                + " drill.");
  }

  /** Returns what a promotion beside a site that writes must warn of. */
  static List<String> besideProduction(Exposure exposure) {
    List<String> steps = new ArrayList<>();
    String harm = "CAN TAKE ROWS THAT THE OTHER SITE THEN NEVER GETS";
    exposure
        .subscriptions()
        .ifPresentOrElse(
            names -> {
              if (!names.isEmpty()) {
                steps.add(
                    "These subscriptions will run at both sites, and %s: %s."
                        .formatted(harm, join(names)));
              }
            },
            () -> steps.add("Any enabled subscription will run at both sites, and " + harm + "."));
    steps.add(
        "For a rehearsal, run rale-pg site promote --drill at the following site instead. It runs"
            + " no subscription, hook or backup, and production ignores it.");
    return steps;
  }

  /** Returns what a forced demotion must say while the other site holds a drill. */
  static List<String> besideDrill(Proposal proposal) {
    return DrillSwitch.serverInDrill(proposal.basis().replies()).isEmpty()
        ? List.of()
        : List.of(
            "THE OTHER SITE HAS THE DATA OF A DRILL, and lacks all commits since that began. This"
                + " command does not end the drill: rale-pg site demote --drill there does.");
  }

  private static String join(List<String> names) {
    return names.size() <= MAX_NAMES
        ? String.join(", ", names)
        : String.join(", ", names.subList(0, MAX_NAMES))
            + " and "
            + (names.size() - MAX_NAMES)
            + " more";
  }
}
