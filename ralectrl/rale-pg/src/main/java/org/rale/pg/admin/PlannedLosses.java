package org.rale.pg.admin;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.UnloggedTables;
import org.rale.agentkeys.Update;
import org.rale.agentkeys.diagnosis.SlotRisks;
import org.rale.agentkeys.diagnosis.Successors;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;

/**
 * What the primary has that a planned change of the primary would destroy.
 *
 * @param inventory its report; {@link Inventory#NONE} if there is no primary
 * @param tables the lines that tell of unlogged tables with rows; empty if there are none
 */
public record PlannedLosses(Inventory inventory, List<String> tables) {
  /** Longer than a survey, and as long as a primary waits for a copy of a slot. */
  private static final Duration PATIENCE = Duration.ofSeconds(15);

  /** Has the primary's agent look, because a routine report could lack what was just created. */
  public static PlannedLosses survey(ClusterAdmin admin) throws Failure, InterruptedException {
    ClusterState state = admin.state();
    if (state.leader() == null) {
      return new PlannedLosses(Inventory.NONE, List.of());
    }
    try (RequestLease lease = new RequestLease(admin)) {
      long asked = Long.MAX_VALUE;
      Deadline deadline = Deadline.in(PATIENCE);
      for (; mayAnswer(state.leader()) && !deadline.isOver(); state = admin.next()) {
        UnloggedTables answer = inventoryOf(state).unlogged();
        if (answer != null && answer.survey() >= asked) {
          return new PlannedLosses(inventoryOf(state), describe(answer));
        }
        // Another command may have replaced the request, and ended.
        if (asked == Long.MAX_VALUE || !state.has(Key.SURVEY)) {
          admin.write(Update.NONE.put(Key.SURVEY.path(), "1", lease.id()));
          long revision = admin.state().get(Key.SURVEY).revision();
          asked = revision == 0 ? asked : Math.min(asked, revision);
        }
        lease.keepAlive();
      }
    }
    return new PlannedLosses(
        inventoryOf(state),
        List.of("The primary has not said whether it has unlogged tables. Any would be emptied."));
  }

  private static boolean mayAnswer(@Nullable AgentReport primary) {
    return primary != null
        && (primary.acceptsWrites() || primary.state() == AgentReport.State.BUSY);
  }

  private static Inventory inventoryOf(ClusterState state) {
    AgentReport primary = state.leader();
    return primary == null ? Inventory.NONE : primary.agent().inventory();
  }

  private static List<String> describe(UnloggedTables found) {
    if (found.names().isEmpty()) {
      return found.more()
          ? List.of("Not all unlogged tables could be examined in time. All would be emptied.")
          : List.of();
    }
    List<String> lines = new ArrayList<>();
    found.names().forEach(name -> lines.add("Unlogged, and would be emptied: " + name + "."));
    if (found.more()) {
      lines.add("Further unlogged tables may have rows too.");
    }
    return lines;
  }

  /** Like {@link #missingCopy}, but waits briefly for the copies. */
  public static Optional<Problem> awaitCopies(ClusterAdmin admin)
      throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(PATIENCE);
    for (ClusterState state = admin.state(); ; state = admin.next()) {
      Optional<Problem> loss = missingCopy(state);
      if (loss.isEmpty() || deadline.isOver()) {
        return loss;
      }
      admin.progress("waiting: " + loss.get().message());
    }
  }

  /** Returns the obstacle if no standby that could take over has a copy of each slot. */
  public static Optional<Problem> missingCopy(ClusterState state) {
    Inventory slots = inventoryOf(state);
    List<String> ready = Successors.ready(state);
    return state.members().stream()
        .filter(member -> ready.contains(member.name()))
        .flatMap(member -> SlotRisks.ofSwitchover(slots, member).stream())
        .findFirst()
        .filter(loss -> SlotRisks.keepers(slots, state).isEmpty());
  }
}
