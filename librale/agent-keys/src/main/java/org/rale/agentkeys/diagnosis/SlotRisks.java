package org.rale.agentkeys.diagnosis;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SlotClient;

/** Judges the replication slots of other clients by what the primary and the standbys report. */
public final class SlotRisks {
  private static final String HOW_TO_SYNCHRONIZE =
      "let its client consume changes until PostgreSQL has synchronized it, and keep slot_size"
          + " above 0";

  private SlotRisks() {}

  /**
   * Returns why no switchover is possible without --force: the primary has logical slots that no
   * standby copies, and whose loss is not accepted.
   */
  public static Optional<Problem> ofAnySwitchover(Inventory primary) {
    List<String> slots = new ArrayList<>(primary.logicalSlots());
    slots.removeIf(slot -> primary.failoverSlots().contains(slot) || primary.acceptsLossOf(slot));
    if (slots.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        refusal(
            "the next primary would lack the logical slot%s %s, and all changes that are still unread"
                .formatted(slots.size() == 1 ? "" : "s", String.join(", ", slots)),
            primary.version() >= 170_000
                ? "give the slot the option failover, and keep slot_size above 0"
                : "drop the slot once its client has read them",
            slots.getFirst()));
  }

  /**
   * Returns why a switchover to this standby needs --force: it lacks a usable copy of a slot whose
   * loss is not accepted.
   */
  public static Optional<Problem> ofSwitchover(Inventory primary, AgentReport target) {
    Inventory copies = target.agent().inventory();
    String lacks = target.name() + " has no usable copy of the ";
    for (String slot : primary.failoverSlots()) {
      if (!primary.acceptsLossOf(slot) && (copies.isPending() || lacksCopy(copies, slot))) {
        return Optional.of(refusal(lacks + "logical slot " + slot, HOW_TO_SYNCHRONIZE, slot));
      }
    }
    for (String slot : primary.physicalSlots()) {
      long needed = primary.position(slot);
      if (needed > 0
          && !primary.acceptsLossOf(slot)
          && (copies.isPending()
              || copies.lacksPhysicalSlot(slot)
              || retainsLess(copies, slot, needed))) {
        return Optional.of(
            refusal(
                lacks + "physical slot " + slot,
                "let its client catch up, and keep slot_size above 0; drop it if it has no client",
                slot));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the usable slots that some standby which may lead would lack, and whose loss is not
   * accepted. A standby that has yet to list its slots is not taken to lack a copy.
   */
  public static List<String> lostAtFailover(ClusterState state, Inventory primary) {
    List<AgentReport> successors =
        state.members().stream()
            .filter(member -> member.mayLead() && !member.name().equals(state.holder()))
            .toList();
    List<String> slots = new ArrayList<>(primary.logicalSlots());
    slots.removeAll(primary.failoverSlots());
    for (String slot : primary.failoverSlots()) {
      if (!names(successors, other -> lacksCopy(other, slot)).isEmpty()) {
        slots.add(slot);
      }
    }
    for (String slot : primary.physicalSlots()) {
      long needed = primary.position(slot);
      if (needed > 0 && ofPhysical(slot, needed, successors).isPresent()) {
        slots.add(slot);
      }
    }
    slots.removeIf(primary::acceptsLossOf);
    return slots;
  }

  private static Problem refusal(String message, String remedy, String slot) {
    return risk(
        message,
        "%s; to give the slot up, use --force, or add %s:%s to %s in rale-pg.conf"
            .formatted(
                remedy,
                ProblemCode.SLOT_LOST_AT_FAILOVER.word(),
                slot,
                Inventory.ACCEPTED_WARNINGS));
  }

  /** Returns the healthy standbys that could take over now, and pass {@link #ofSwitchover}. */
  public static List<String> keepers(Inventory primary, ClusterState state) {
    List<String> ready = Successors.ready(state);
    return state.members().stream()
        .filter(each -> ready.contains(each.name()) && each.isFit() && each.impairments().isEmpty())
        .filter(each -> ofSwitchover(primary, each).isEmpty())
        .map(AgentReport::name)
        .toList();
  }

  /** Returns a warning for each stalled client, with the entry that accepts only that one. */
  static Map<Problem, String> ofStalledClients(ClusterState state) {
    Map<Problem, String> warnings = new LinkedHashMap<>();
    SlotClient.of(state)
        .forEach((slot, client) -> {
          if (client.state() == SlotClient.State.STALLED) {
            String entry = ProblemCode.SLOT_STALLED.word() + ":" + slot;
            String message =
                "the client of the slot %s has made no progress for at least %d minutes"
                    .formatted(slot, SlotClient.PATIENCE.toMinutes());
            String remedy =
                "see the client's log or, if the client will not return, run select pg_drop_replication_slot('%s')"
                    .formatted(slot);
            warnings.put(
                Problem.of(ProblemCode.SLOT_STALLED, message, remedy + Diagnosis.howToAccept(entry))
                    .about(state.holder()),
                entry);
          }
        });
    return warnings;
  }

  /** Returns the risk for each slot that has one. */
  static Map<String, Problem> of(
      ClusterState state, Inventory primary, List<AgentReport> successors) {
    Map<String, Problem> risks = new LinkedHashMap<>();
    for (String slot : primary.physicalSlots()) {
      ofPhysical(slot, primary.position(slot), successors).ifPresent(risk -> risks.put(slot, risk));
    }
    for (String slot : primary.logicalSlots()) {
      if (!primary.failoverSlots().contains(slot)) {
        risks.put(
            slot,
            risk(
                "the logical slot " + slot + " would be missing after a failover",
                primary.version() >= 170_000
                    ? "give it the option failover, and keep slot_size above 0"
                    : "only PostgreSQL 17 and later can preserve it, so prepare to resynchronize"
                        + " its client"));
      }
    }
    for (String slot : primary.failoverSlots()) {
      ofFailoverSlot(state, slot, successors).ifPresent(risk -> risks.put(slot, risk));
    }
    if (primary.slotStates() != null) {
      for (String slot : primary.slotStates().invalid()) {
        risks.put(
            slot,
            risk(
                "the logical slot " + slot + " is invalid, so no standby has a usable copy",
                "drop it, and resynchronize its client"));
      }
    }
    return risks;
  }

  private static Optional<Problem> ofPhysical(
      String slot, long needed, List<AgentReport> successors) {
    String subject = "the physical slot " + slot;
    String lacking = names(successors, other -> other.lacksPhysicalSlot(slot));
    if (!lacking.isEmpty()) {
      return Optional.of(
          risk(
              subject + " would be missing after a failover to " + lacking,
              "drop it if it has no client; if no copy appears within seconds, run select pg_create_physical_replication_slot('%s', true) there"
                  .formatted(slot)));
    }
    String ahead = names(successors, other -> retainsLess(other, slot, needed));
    if (needed > 0 && !ahead.isEmpty()) {
      return Optional.of(
          risk(
              subject + " retains WAL that could be missing after a failover to " + ahead,
              "let its client catch up, or drop it if it has none"));
    }
    return Optional.empty();
  }

  private static Optional<Problem> ofFailoverSlot(
      ClusterState state, String slot, List<AgentReport> successors) {
    String subject = "the logical slot " + slot;
    String lacking = names(successors, other -> lacksCopy(other, slot));
    if (!lacking.isEmpty()) {
      return Optional.of(
          risk(subject + " would be missing after a failover to " + lacking, HOW_TO_SYNCHRONIZE));
    }
    // In mode off such a standby can be promoted, although logical clients no longer wait for it.
    return successors.stream()
        .filter(each -> !state.has(Key.SYNC) && !each.streaming())
        .findFirst()
        .map(each ->
            risk(
                "the client of "
                    + subject
                    + " could skip commits after a failover to "
                    + each.name(),
                "make that standby stream again, or set synchronous_mode to on"));
  }

  private static boolean retainsLess(Inventory standby, String slot, long needed) {
    return standby.position(slot) == 0 || standby.position(slot) > needed;
  }

  private static boolean lacksCopy(Inventory standby, String slot) {
    return standby.slotStates() != null && standby.lacks(standby.failoverSlots(), slot);
  }

  private static String names(List<AgentReport> members, Predicate<Inventory> condition) {
    return members.stream()
        .filter(member -> condition.test(member.agent().inventory()))
        .map(AgentReport::name)
        .collect(Collectors.joining(" or "));
  }

  private static Problem risk(String message, String hint) {
    return Problem.of(ProblemCode.SLOT_LOST_AT_FAILOVER, message, hint);
  }
}
