package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.agentkeys.diagnosis.FailoverChanges;
import org.rale.agentkeys.diagnosis.SlotRisks;
import org.rale.agentkeys.diagnosis.Successors;
import org.rale.client.output.Failure;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.PlannedLosses;
import org.rale.pg.admin.PlannedSwitchover;

/**
 * What every command does before its switchover, and before it restarts any server for that: it
 * refuses to lose a slot, warns, lists the {@link #changes}, and asks about the {@link #concerns}.
 *
 * @param force whether slots may be lost. It answers no question
 */
record SwitchoverReview(
    ClusterAdmin admin,
    boolean force,
    Consumer<String> warn,
    Consumer<String> plan,
    Consent consent) {
  private static final String QUESTION = "Switch over?";

  /** Shows the concerns, and fails unless the administrator or --yes accepts them. */
  interface Consent {
    void obtain(String question, List<String> concerns) throws Failure;
  }

  static SwitchoverReview of(Dialog dialog, ClusterAdmin admin) {
    return new SwitchoverReview(
        admin, dialog.arguments.force(), dialog::warn, dialog::foretell, dialog::confirm);
  }

  /**
   * @param named the target; empty if the administrator has named none
   * @return the target to request; empty if the primary chooses
   */
  String beforeSwitchover(String named) throws Failure, InterruptedException {
    String standby = named.isEmpty() ? lastResort(admin.state()) : named;
    PlannedSwitchover.requirePossible(admin.state(), standby);
    PlannedLosses losses = PlannedLosses.survey(admin);
    if (!force) {
      refuse("no switchover", SlotRisks.ofAnySwitchover(losses.inventory()));
    }
    ask(losses, standby);
    return standby;
  }

  /** The primary never chooses a barred standby, so that one must be named if there is no other. */
  private static String lastResort(ClusterState state) {
    List<AgentReport> standbys = streaming(state, "");
    return standbys.size() == 1 && standbys.getFirst().barred() ? standbys.getFirst().name() : "";
  }

  /** Returns the standbys that a switchover could promote: the named one, or else all. */
  private static List<AgentReport> streaming(ClusterState state, String named) {
    return state.members().stream()
        .filter(each ->
            named.isEmpty() ? each.streaming() && each.mayLead() : each.name().equals(named))
        .toList();
  }

  /** The primary would refuse too, but only after the standbys' restarts. */
  void beforeRestarts() throws Failure, InterruptedException {
    ClusterState state = admin.state();
    if (!state.hasPrimary() || Successors.ready(state).isEmpty()) {
      throw Failure.failed(
          "no standby could take over, so nothing was restarted",
          "See rale-pg list, or leave out --switchover.");
    }
    PlannedLosses losses = PlannedLosses.survey(admin);
    if (!force) {
      refuse("nothing was restarted", SlotRisks.ofAnySwitchover(losses.inventory()));
      refuse("nothing was restarted", PlannedLosses.awaitCopies(admin));
    }
    ask(losses, "");
  }

  private static void refuse(String outcome, Optional<Problem> reason) throws Failure {
    if (reason.isPresent()) {
      throw Failure.failed(outcome + ", because " + reason.get().text(), null);
    }
  }

  private void ask(PlannedLosses losses, String standby) throws Failure {
    ClusterState state = admin.state();
    Predicate<String> mayBeTarget =
        server -> standby.isEmpty() ? !server.equals(state.holder()) : server.equals(standby);
    warnOfRisks(state, mayBeTarget);
    changes(state, mayBeTarget).forEach(plan);
    List<String> concerns = concerns(losses, state, standby);
    if (!concerns.isEmpty()) {
      consent.obtain(QUESTION, concerns);
    }
  }

  /** Returns a sentence for each difference, even an accepted one. None needs consent. */
  static List<String> changes(ClusterState state, Predicate<String> mayBeTarget) {
    return FailoverChanges.of(state).stream()
        .filter(each -> mayBeTarget.test(each.successor()))
        .flatMap(each ->
            each.differences().stream()
                .map(difference ->
                    "A switchover to %s brings a change: %s."
                        .formatted(each.successor(), difference.text())))
        .toList();
  }

  /** Returns a sentence for each harm that needs consent. One question covers them all. */
  private static List<String> concerns(PlannedLosses losses, ClusterState state, String standby) {
    List<String> concerns = new ArrayList<>(losses.tables());
    AgentReport primary = state.leader();
    boolean sound = primary != null && !primary.hasChangedCollation();
    for (AgentReport target : streaming(state, standby)) {
      // To accept the warning is not to choose this moment.
      if (target.barred() ? !standby.isEmpty() : sound && target.hasChangedCollation()) {
        concerns.add(Successors.sortingRisk(target));
      }
    }
    return concerns;
  }

  /** Even an accepted warning names something that is about to stop working. */
  private void warnOfRisks(ClusterState state, Predicate<String> mayBeTarget) {
    Diagnosis diagnosis = Diagnosis.of(state);
    Stream.concat(diagnosis.problems().stream(), diagnosis.accepted().stream())
        .filter(each ->
            each.code() == ProblemCode.SLOT_LOST_AT_FAILOVER
                || (each.code().isDamage() && mayBeTarget.test(each.subject())))
        .forEach(each -> warn.accept(each.summary()));
  }
}
