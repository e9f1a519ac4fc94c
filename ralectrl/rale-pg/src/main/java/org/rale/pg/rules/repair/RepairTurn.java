package org.rale.pg.rules.repair;

import java.util.List;
import java.util.Optional;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;

/**
 * Decides when a server of a following site may be rewound or cloned (P-19). The servers take
 * turns, because they share a slow link, and because the other site may be lost at any moment. An
 * interrupted rewind or clone in place leaves nothing that could be promoted.
 *
 * <p>No key is needed for the turns. A server begins such a job only if the store shows its own
 * plan, and no other. Of two servers with a plan, one withdraws it by reporting {@link
 * Repair.Queued}.
 */
final class RepairTurn {

  /** Why the job must not begin yet. */
  record Wait(Cause cause, Problem problem) {}

  enum Cause {
    /** Another server is being repaired, goes first, or is starting after its repair. */
    OTHERS_TURN,
    /** No other server is known to have a copy, and none is about to get one. */
    LAST_COPY,
    /** This server's turn has come, but the store does not show that yet. */
    UNANNOUNCED
  }

  private RepairTurn() {}

  static Optional<Wait> obstacle(Observation seen, Job.OfRepair job) {
    if (!seen.cluster().site().hasNoLeader()) {
      return Optional.empty();
    }
    List<AgentReport> others = others(seen);
    for (AgentReport other : others) {
      if (isBeingRepaired(other) || (hasPlan(other) && goesFirst(seen, other))) {
        return after(other);
      }
    }
    if (!hasCopy(seen) || !job.overwrites() || otherNames(seen).isEmpty()) {
      return Optional.empty();
    }
    AgentReport own = seen.cluster().member(seen.node());
    boolean contested = others.stream().anyMatch(RepairTurn::hasPlan);
    if (!contested && !hasSpareCopy(seen, job instanceof Job.Rewind)) {
      return others.stream()
          .filter(
              each -> each.state() == AgentReport.State.STARTING && each.agent().problem() == null)
          .findFirst()
          .flatMap(RepairTurn::after)
          .or(() -> Optional.of(lastCopy(seen, job)));
    }
    return contested || own == null || !hasPlan(own)
        ? wait(Cause.UNANNOUNCED, "the servers of this site agree on which is repaired first")
        : Optional.empty();
  }

  /** Returns whether this server has data with which it could be promoted. */
  static boolean hasCopy(Observation seen) {
    return seen.position().timeline() > 0
        && seen.data().role() != Data.Role.HALF_REWOUND
        && !seen.isOtherSystem();
  }

  /**
   * Returns whether another server has whole data. One that has just been rewound does not count
   * until it is consistent, because it needs the other site's WAL for that.
   *
   * @param equal whether that server must be as fit for a promotion as this one. An administrator
   *     who has this one overwritten has accepted less
   */
  static boolean hasSpareCopy(Observation seen, boolean equal) {
    return others(seen).stream()
        .filter(each ->
            each.state() == AgentReport.State.REPLICA
                || (each.state() == AgentReport.State.DEAD && isIn(each, Repair.Queued.class)))
        .anyMatch(each -> !equal || canReplace(seen, each));
  }

  private static boolean canReplace(Observation seen, AgentReport other) {
    Problem problem = other.agent().problem();
    return (other.mayLead() || !seen.policy().mayLead())
        && (problem == null || problem.code() != ProblemCode.SITE_DATABASE_REPLACED);
  }

  /** A server without data has nothing to lose, and becomes the copy that the others need. */
  private static boolean goesFirst(Observation seen, AgentReport other) {
    boolean byName = other.name().compareTo(seen.node()) < 0;
    boolean lacksData = other.timeline() <= 0;
    return hasCopy(seen) ? byName || lacksData : byName && lacksData;
  }

  private static boolean isBeingRepaired(AgentReport member) {
    return member.state() == AgentReport.State.CLONE || member.state() == AgentReport.State.REWIND;
  }

  private static boolean hasPlan(AgentReport member) {
    return isIn(member, Repair.Rewinding.class) || isIn(member, Repair.Cloning.class);
  }

  private static boolean isIn(AgentReport member, Class<? extends Repair.Phase> phase) {
    return member.agent().state().endsWith("/" + Repair.TRANSITIONS.nameOf(phase));
  }

  private static List<AgentReport> others(Observation seen) {
    return seen.cluster().members().stream()
        .filter(each -> !each.name().equals(seen.node()))
        .toList();
  }

  /** Includes the servers whose agents do not run. */
  private static List<String> otherNames(Observation seen) {
    return seen.cluster().servers().stream()
        .map(KnownServer::name)
        .filter(name -> !name.equals(seen.node()))
        .toList();
  }

  private static Optional<Wait> after(AgentReport other) {
    return wait(
        Cause.OTHERS_TURN, "this server is repaired from the other site after " + other.name());
  }

  private static Optional<Wait> wait(Cause cause, String message) {
    return Optional.of(new Wait(cause, Problem.of(ProblemCode.WAITING_FOR_OTHER_SERVER, message)));
  }

  private static Wait lastCopy(Observation seen, Job.OfRepair job) {
    String name = otherNames(seen).getFirst();
    return new Wait(
        Cause.LAST_COPY,
        Problem.of(
            ProblemCode.WAITING_FOR_OTHER_SERVER,
            "this server may have the last copy at this site, so it is not "
                + (job instanceof Job.Rewind ? "rewound" : "overwritten"),
            job instanceof Job.Rewind
                ? "wait: unless another server can take its place soon, it is cloned instead"
                : "start or repair %s; if that server is gone, run rale-pg forget --node %s"
                    .formatted(name, name)));
  }
}
