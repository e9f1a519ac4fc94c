package org.rale.agentkeys;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What one server has that another may lack, so that a failover would change it.
 *
 * @param version PostgreSQL's server_version_num. It is 0, and the slots are not known, while the
 *     server does not run
 * @param physicalSlots the physical replication slots of other clients than rale-pg
 * @param logicalSlots the logical slots that the standbys do not synchronize
 * @param settings those of rale-pg.conf that concern the whole cluster, by name, each in one
 *     spelling. A setting that runs a program has the value {@link #COMMAND}, or is empty
 * @param slotStates null while the slots are not known
 * @param unlogged null while the slots are not known
 * @param sharing null if the agent ignores the {@link SharedSettings}
 */
public record Inventory(
    long version,
    List<String> physicalSlots,
    List<String> logicalSlots,
    Map<String, String> settings,
    @Nullable SlotStates slotStates,
    @Nullable UnloggedTables unlogged,
    SharedSettings.@Nullable Report sharing) {
  public static final Inventory NONE = new Inventory(0, List.of(), List.of(), Map.of());

  /** Stands for any command. The text may contain a secret, and may differ for good reasons. */
  public static final String COMMAND = "a command";

  /** The setting that lists the warnings for states that the administrator intends. */
  public static final String ACCEPTED_WARNINGS = "accepted_warnings";

  /** The one reported setting that describes the machine. Release 0.9 does not report it. */
  public static final String LISTEN_ADDRESSES = "listen_addresses";

  /** A longer list of slots loses the names that sort last. */
  public static final int MAX_SLOTS = 128;

  /**
   * What the slots of other clients are good for.
   *
   * @param positions the LSN from which each physical slot retains WAL; 0 if it retains none
   * @param failover the usable logical slots with the option failover. On a standby, these are the
   *     copies that would survive its promotion
   * @param invalid the slots with that option that PostgreSQL has invalidated
   * @param limit the reporter's {@link #MAX_SLOTS}
   * @param clients those of the physical slots; empty on a standby
   */
  public record SlotStates(
      Map<String, Long> positions,
      List<String> failover,
      List<String> invalid,
      long limit,
      Map<String, SlotClient> clients) {
    public SlotStates(Map<String, Long> positions, List<String> failover, List<String> invalid) {
      this(positions, failover, invalid, MAX_SLOTS, Map.of());
    }

    public SlotStates {
      Map<String, Long> sorted = new TreeMap<>(positions);
      sorted.keySet().retainAll(valid(List.copyOf(sorted.keySet())));
      positions = Collections.unmodifiableMap(sorted);
      failover = valid(failover);
      invalid = valid(invalid);
      limit = Math.clamp(limit, 1, MAX_SLOTS);
      Map<String, SlotClient> known = new TreeMap<>(clients);
      known.keySet().retainAll(positions.keySet());
      clients = Collections.unmodifiableMap(known);
    }
  }

  public Inventory {
    physicalSlots = valid(physicalSlots);
    logicalSlots = valid(logicalSlots);
    settings = Collections.unmodifiableMap(new TreeMap<>(settings));
  }

  public Inventory(
      long version,
      List<String> physicalSlots,
      List<String> logicalSlots,
      Map<String, String> settings) {
    this(version, physicalSlots, logicalSlots, settings, null);
  }

  public Inventory(
      long version,
      List<String> physicalSlots,
      List<String> logicalSlots,
      Map<String, String> settings,
      @Nullable SlotStates slotStates) {
    this(version, physicalSlots, logicalSlots, settings, slotStates, null, null);
  }

  /** The names appear in statements that administrators paste into psql. */
  private static List<String> valid(List<String> slots) {
    return slots.stream()
        .filter(name -> name.length() < 64 && Text.consistsOf(name, "_"))
        .limit(MAX_SLOTS)
        .toList();
  }

  public Inventory withSettings(Map<String, String> others) {
    return new Inventory(
        version, physicalSlots, logicalSlots, others, slotStates, unlogged, sharing);
  }

  public Inventory withSharing(SharedSettings.@Nullable Report report) {
    return new Inventory(
        version, physicalSlots, logicalSlots, settings, slotStates, unlogged, report);
  }

  public Inventory withUnlogged(UnloggedTables tables) {
    return new Inventory(
        version, physicalSlots, logicalSlots, settings, slotStates, tables, sharing);
  }

  /** Returns whether the agent has yet to list the slots, as just after a start of PostgreSQL. */
  public boolean isPending() {
    return version == 0 && !settings.isEmpty();
  }

  /** Returns whether {@link #ACCEPTED_WARNINGS} gives up this slot at a change of the primary. */
  public boolean acceptsLossOf(String slot) {
    String code = ProblemCode.SLOT_LOST_AT_FAILOVER.word();
    return accepts(code) || accepts(code + ":" + slot);
  }

  /** Returns one of {@link SlotStates#positions}; {@link Text#UNKNOWN} if it is not reported. */
  public long position(String slot) {
    return slotStates == null
        ? Text.UNKNOWN
        : slotStates.positions().getOrDefault(slot, Text.UNKNOWN);
  }

  /** Returns one of {@link SlotStates#clients}; its state is unknown if it is not reported. */
  public SlotClient client(String slot) {
    return slotStates == null
        ? SlotClient.UNKNOWN
        : slotStates.clients().getOrDefault(slot, SlotClient.UNKNOWN);
  }

  /** Returns {@link SlotStates#failover}; empty if that is not reported. */
  public List<String> failoverSlots() {
    return slotStates == null ? List.of() : slotStates.failover();
  }

  /** Returns whether the server is known to have no physical slot of this name. */
  public boolean lacksPhysicalSlot(String slot) {
    return version > 0 && lacks(physicalSlots, slot);
  }

  /** Returns whether one of the lists lacks a slot, and not just because it was cut. */
  public boolean lacks(List<String> slots, String slot) {
    return !slots.contains(slot)
        && (slots.size() < slotLimit() || slot.compareTo(slots.getLast()) < 0);
  }

  private long slotLimit() {
    return slotStates == null ? MAX_SLOTS : slotStates.limit();
  }

  /** Returns PostgreSQL's version, such as "17.2"; empty if it is not known. */
  public String versionText() {
    return version <= 0 ? "" : version / 10_000 + "." + version % 10_000;
  }

  /**
   * Returns whether {@link #ACCEPTED_WARNINGS} has this entry: {@code CODE} or {@code CODE:NAME}.
   */
  public boolean accepts(String entry) {
    return List.of(settings.getOrDefault(ACCEPTED_WARNINGS, "").split(", ")).contains(entry);
  }
}
