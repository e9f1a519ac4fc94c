package org.rale.pg.rules;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.PauseRisks;
import org.rale.agentkeys.UnloggedTables;
import org.rale.agentkeys.Update;
import org.rale.agentkeys.diagnosis.SlotRisks;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;

/**
 * Keeps the {@link PauseRisks} up to date on the primary. The key has reasons and no value: each
 * agent derives its own tolerance, which reaches the short lease as a reloaded one does (P-09).
 */
final class PauseRiskKeeper {
  /** A write that the store refuses must leave time for the primary's other duties. */
  private static final long WRITE_AGAIN_MS = 1000;

  private final Outbox out;
  private long writtenAt = LONG_AGO;

  PauseRiskKeeper(Outbox out) {
    this.out = out;
  }

  /** Keeps the recorded risks up to date, and returns whether a write has begun. */
  boolean step(Observation seen) {
    Inventory inventory = seen.report().notes().inventory();
    if (inventory.version() == 0 || seen.since(writtenAt) < WRITE_AGAIN_MS) {
      return false;
    }
    PauseRisks stored = PauseRisks.of(seen.cluster());
    PauseRisks next =
        stored.next(
            present(seen, inventory),
            name -> isSettled(name, inventory, haveListedSlots(seen.cluster())),
            seen.epochMs() / 1000);
    if (next.isEmpty() ? !seen.cluster().has(Key.PAUSE_RISKS) : next.equals(stored)) {
      return false;
    }
    writtenAt = seen.now();
    Update update = seen.asHolder().ifUnchanged(seen.cluster(), Key.PAUSE_RISKS);
    out.write(
        seen,
        next.isEmpty()
            ? update.delete(Key.PAUSE_RISKS)
            : update.put(Key.PAUSE_RISKS, next.encode()));
    return true;
  }

  private static List<String> present(Observation seen, Inventory inventory) {
    List<String> risks = new ArrayList<>();
    if (hasSuccessor(seen)) {
      risks.addAll(SlotRisks.lostAtFailover(seen.cluster(), inventory));
      UnloggedTables unlogged = inventory.unlogged();
      if (unlogged != null && unlogged.filled()) {
        risks.add(PauseRisks.UNLOGGED);
      }
    }
    return risks;
  }

  /** A server that is down counts, because it may return at any time. */
  private static boolean hasSuccessor(Observation seen) {
    ClusterState cluster = seen.cluster();
    return cluster.servers().stream()
        .anyMatch(server -> {
          AgentReport member = cluster.member(server.name());
          return !server.name().equals(seen.node()) && (member == null || member.mayLead());
        });
  }

  /** A standby that is down, or has just started, does not show that it lacks a copy. */
  static boolean haveListedSlots(ClusterState cluster) {
    for (KnownServer server : cluster.servers()) {
      AgentReport member = cluster.member(server.name());
      if (!server.name().equals(cluster.holder())
          && (member == null
              || (member.mayLead() && member.agent().inventory().slotStates() == null))) {
        return false;
      }
    }
    return true;
  }

  /**
   * Each new slot lacks its copies at first, which must not slow failovers down for a day. Nor must
   * a slot that the administrator has given up.
   */
  static boolean isSettled(String name, Inventory inventory, boolean copiesKnown) {
    return !name.equals(PauseRisks.UNLOGGED)
        && (inventory.acceptsLossOf(name)
            || (copiesKnown
                && (inventory.physicalSlots().contains(name)
                    || inventory.failoverSlots().contains(name))));
  }
}
