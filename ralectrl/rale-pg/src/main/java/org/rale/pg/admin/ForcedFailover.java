package org.rale.pg.admin;

import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ArchiveBacklog;
import org.rale.agentkeys.Cause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Update;
import org.rale.agentkeys.diagnosis.Successors;
import org.rale.client.output.Failure;
import org.rale.pg.rules.lock.LockUpdates;
import org.rale.pg.rules.model.Policy;

/**
 * The promotion of a standby that may lack commits, or of a server whose WAL was reset.
 *
 * @param state the state on which the administrator's decision is based
 */
public record ForcedFailover(ClusterState state, AgentReport target) {
  private static final long HANDOVER_MS = 30_000;

  /** Checks that this standby could be promoted. Nothing is changed yet. */
  public static ForcedFailover plan(ClusterState state, String standby) throws Failure {
    return new ForcedFailover(state, requireStandby(state, standby));
  }

  /**
   * Promotes the target, and waits until it accepts writes.
   *
   * @return false if that has only ended the restore of the store, because the site follows another
   */
  public boolean run(ClusterAdmin admin) throws Failure, InterruptedException {
    // The confirmation may have taken long. The conditions of the update cover the other keys.
    requireStandby(admin.state(), target.name());
    admin.write(update());
    admin.hide(target);
    String primary = PlannedSwitchover.awaitPrimary(admin, admin.next());
    if (!primary.isEmpty()) {
      PlannedSwitchover.requirePrimary(primary, target.name());
    }
    return !primary.isEmpty();
  }

  private static AgentReport requireStandby(ClusterState state, String name) throws Failure {
    AgentReport target = state.member(name);
    // No election chooses a reset server, even if it is all that a site has after a disaster.
    boolean lastResort = target != null && wasReset(target) && state.site().isTakingOver();
    if (!state.isRestored() && !lastResort) {
      SiteRefusal.requireOwnPrimary(state);
    }
    // The lock in a restored store is that of the backup.
    if (state.has(Key.PRIMARY) && !state.isRestored()) {
      throw Failure.failed(
          state.holder() + " holds the lock", "Use rale-pg switchover, which loses nothing.");
    }
    PlannedSwitchover.requireNoMaintenance(state);
    if (target == null || !(wasReset(target) || isRunningStandby(target))) {
      throw Failure.failed(name + " is not a running standby", "See rale-pg list.");
    }
    if (!target.mayLead()) {
      throw Failure.failed(
          name + " has may_lead = off", "On " + name + ", " + Policy.TO_LET_LEAD + ".");
    }
    return target;
  }

  private static boolean isRunningStandby(AgentReport member) {
    return member.state() == AgentReport.State.REPLICA
        && member.timeline() > 0
        && Math.min(member.lsn(), member.replayed()) > 0;
  }

  private static boolean wasReset(AgentReport member) {
    return member.hasProblem(ProblemCode.WAL_RESET);
  }

  /** Returns, in sentences, what the cluster loses if the target is promoted. */
  public List<String> consequences() {
    List<String> lines = new ArrayList<>();
    boolean reset = wasReset(target);
    Position has = reset ? Position.ZERO : target.position();
    if (reset) {
      lines.add(
          "The WAL of "
              + target.name()
              + " was reset. It may lack any commit since its last checkpoint, and its tables and"
              + " indexes may be inconsistent. Its unlogged tables are emptied.");
      if (state.servers().size() > 1) {
        lines.add("The other servers are cloned from it, and keep their former data.");
      }
    } else {
      lines.add(target.name() + " has WAL up to " + has + ".");
    }
    if (state.isRestored()) {
      lines.add("raled was restored, so it does not know what the last primary acknowledged.");
      if (state.site().state().follows()) {
        lines.add(
            "This site follows the other site, so this only ends the wait for the missing"
                + " servers.");
      }
    } else if (!reset) {
      addReports(lines, state, has);
    }
    if (target.barred()) {
      lines.add(Successors.sortingRisk(target));
    }
    for (AgentReport other : state.members()) {
      if (other.position().isAfter(has)) {
        lines.add(
            other.name()
                + (reset ? " has WAL that was not reset, up to " : " has more WAL, up to ")
                + other.position()
                + ".");
      }
    }
    for (String missing : state.missing()) {
      lines.add(missing + " is missing, and may have more WAL.");
    }
    if (state.isRestored()) {
      lines.add("Stop each missing server first: it may still be running as the primary.");
    } else if (mayHaveShortLease(state)) {
      lines.add(
          "Failover is fast, so "
              + state.syncPrimary()
              + " may still be running without the lock, with standbys that are missing here."
              + " Stop it first, or two servers will accept writes.");
    }
    for (Cause.Step step : ArchiveBacklog.adviceBeforeLoss(state)) {
      lines.addAll(step.lines());
    }
    return lines;
  }

  /** A standby grants it before the key has a term (P-09). */
  private static boolean mayHaveShortLease(ClusterState state) {
    AgentReport last = state.member(state.syncPrimary());
    if (last != null && wasReset(last)) {
      return false;
    }
    return state.term() != 0
        || (state.members().stream().anyMatch(AgentReport::fast)
            && state.missing().contains(state.syncPrimary())
            && state.servers().size() > 2);
  }

  private static void addReports(List<String> lines, ClusterState state, Position has) {
    lines.add(
        state.position().timeline() == 0
            ? "No position of the last primary is on record."
            : compare(has, state.position(), "The last primary reported"));
    KnownServer reporter = state.reporter();
    if (reporter != null
        && reporter.acknowledged().isAfter(has)
        && !reporter.acknowledged().equals(state.position())) {
      lines.add(compare(has, reporter.acknowledged(), "It acknowledged commits up to"));
    }
    lines.add("Writes after its last report are unknown, and may be lost too.");
  }

  private static String compare(Position has, Position known, String subject) {
    String verdict;
    if (!known.isAfter(has)) {
      verdict = "none of that is missing";
    } else if (known.timeline() != has.timeline()) {
      verdict = "all that was written on that timeline would be lost";
    } else {
      verdict = "at least " + Text.size(known.lsn() - has.lsn()) + " of WAL would be lost";
    }
    return subject + " " + known + ": " + verdict + ".";
  }

  /** Removes every record that keeps the target from being promoted, and lets it go first. */
  public Update update() {
    long abandoned = Math.max(state.get(Key.TIMELINE).number(), state.position().timeline());
    if (wasReset(target)) {
      return LockUpdates.forceReset(state, target.name(), HANDOVER_MS)
          .put(Key.POSITION, Position.ZERO.encode())
          .put(Key.ABANDONED, abandoned);
    }
    // A standby that was promoted by hand has replayed WAL beyond the position that it reports.
    long reached = Math.min(target.lsn(), target.replayed());
    return LockUpdates.force(state, target.name(), HANDOVER_MS)
        .put(Key.POSITION, new Position(target.timeline(), reached).encode())
        .put(Key.ABANDONED, abandoned);
  }
}
