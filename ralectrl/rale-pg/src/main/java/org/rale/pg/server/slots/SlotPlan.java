package org.rale.pg.server.slots;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.LsnRanges;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Text;
import org.rale.pg.config.SlotLimits;

/**
 * Decides what to do about the physical slots that a server keeps for the other servers, for the
 * archive and for the primary's clients. It is pure.
 */
final class SlotPlan {
  static final String PREFIX = "rale_";

  /** Retains the WAL that is not archived yet. {@link #slotName} gives no server this name. */
  static final String ARCHIVE = PREFIX + "wal_archive";

  /** Ends the name of the slot for a server of the other site, and no {@link #slotName}. */
  private static final String REMOTE = "_site";

  /** Creating or dropping a slot syncs the disk, so further copies are left to the next poll. */
  static final int MAX_SYNCED_STEPS = 16;

  /**
   * A physical slot.
   *
   * @param restart where the WAL that it retains begins; 0 if it is invalidated, or was never used
   * @param active whether a WAL sender uses it
   * @param holdsRows whether it has an xmin, from hot_standby_feedback
   */
  record Slot(String name, long restart, boolean active, boolean holdsRows) {}

  /**
   * Another server, of either site.
   *
   * @param member its report; null if its agent does not run
   * @param absentMs for how long it has neither been {@link #isPresent} nor used its slot
   */
  record Peer(String slot, @Nullable PeerReport member, long absentMs) {}

  /**
   * The local server. Positions and sizes are in bytes.
   *
   * @param end how far it has written or replayed
   * @param redo where its last checkpoint or restartpoint began. It keeps all WAL since then anyway
   * @param keepBytes wal_keep_size
   * @param freeBytes the free space for WAL
   * @param maxWalBytes max_wal_size
   * @param capacity max_replication_slots, less the permanent slots of others that are no copies
   */
  record Local(
      boolean primary,
      Position end,
      long redo,
      long keepBytes,
      long freeBytes,
      long maxWalBytes,
      long capacity) {}

  sealed interface Step {}

  /** Creates a slot that retains the WAL since the last checkpoint. */
  record Create(String slot) implements Step {}

  /** Creates a slot that retains no WAL until a client uses it. */
  record CreateUnused(String slot) implements Step {}

  /**
   * Replaces a slot, because advancing it does not clear its xmin. Nothing happens if the new one
   * would begin after this LSN.
   */
  record Renew(String slot, long lsn) implements Step {}

  record Advance(String slot, long lsn) implements Step {}

  /** Drops a slot, after ending its WAL sender. */
  record Drop(String slot, String reason) implements Step {
    /** Drops the archive's slot, which is routine after a restore or an upgrade. */
    static final Drop ARCHIVE_UNNEEDED =
        new Drop(ARCHIVE, "no WAL is to be retained for the archive");
  }

  /** Requests a checkpoint, because only that removes the WAL of a dropped slot. */
  record Reclaim() implements Step {}

  /** A slot is needed, but max_replication_slots is too low. */
  record NoRoom(String slot) implements Step {}

  private SlotPlan() {}

  /**
   * Returns the name of a server's slot, which has at most 56 bytes. It can't contain a hyphen, so
   * a name with hyphens or underscores is followed by a bit mask that tells them apart.
   */
  static String slotName(String node) {
    long hyphens = 0;
    for (int index = 0; index < node.length(); index++) {
      hyphens |= node.charAt(index) == '-' ? 1L << index : 0;
    }
    String plain = node.replace('-', '_');
    return PREFIX + plain + (plain.contains("_") ? "_" + Long.toHexString(hyphens) : "");
  }

  /** Returns the name of the slot for a server of the other site, which has at most 61 bytes. */
  static String remoteSlotName(String node) {
    return slotName(node) + REMOTE;
  }

  /** Returns whether one of rale-pg's slots is for a server of the other site. */
  static boolean isRemote(String slot) {
    return slot.startsWith(PREFIX)
        && slot.indexOf('_', PREFIX.length()) > 0
        && slot.endsWith(REMOTE);
  }

  /** Returns whether a server runs, or is on its way back. */
  static boolean isPresent(@Nullable PeerReport member) {
    return member != null
        && switch (member.state()) {
          case DEAD, FOREIGN, HUNG, UNKNOWN -> false;
          case EMPTY, STARTING, BUSY, REPLICA, PROMOTED, PRIMARY, INITDB, CLONE, REWIND -> true;
        };
  }

  /** Returns the steps, in the order in which they must be taken. */
  static List<Step> plan(Local local, List<Slot> slots, List<Peer> peers, SlotLimits limits) {
    return plan(local, slots, peers, limits, 0);
  }

  /**
   * Like {@link #plan(Local, List, List, SlotLimits)}. The slots for the other site give way even
   * while they are in use.
   *
   * @param reserved the number of further slots that take precedence, whether they exist or not
   */
  static List<Step> plan(
      Local local, List<Slot> slots, List<Peer> peers, SlotLimits limits, long reserved) {
    Map<String, Peer> bySlot = new HashMap<>();
    peers.forEach(peer -> bySlot.put(peer.slot(), peer));
    List<Step> steps = new ArrayList<>();
    Set<String> kept = new HashSet<>();
    long released = 0;
    // One slot stays free, because pg_basebackup needs it.
    long room = local.capacity() - 1 - reserved;
    List<Slot> activeFirst = new ArrayList<>(slots);
    activeFirst.sort(Comparator.comparing(slot -> !slot.active()));
    for (Slot slot : activeFirst) {
      Peer peer = bySlot.get(slot.name());
      long needed = peer == null || slot.active() ? 0 : needed(local, peer.member());
      String reason = reasonToDrop(local, slot, Math.max(slot.restart(), needed), peer, limits);
      if (reason.isEmpty() && (!slot.active() || isRemote(slot.name())) && kept.size() >= room) {
        reason = "max_replication_slots is reached";
      }
      if (!reason.isEmpty()) {
        steps.add(new Drop(slot.name(), reason));
        released = Math.max(released, slot.restart() > 0 ? local.redo() - slot.restart() : 0);
        continue;
      }
      kept.add(slot.name());
      if (needed > slot.restart()) {
        steps.add(new Advance(slot.name(), needed));
      }
    }
    for (Peer peer : peers) {
      if (limits.enabled() && !kept.contains(peer.slot()) && needsSlot(local, peer, limits)) {
        boolean fits = kept.size() < room && kept.add(peer.slot());
        steps.add(fits ? new Create(peer.slot()) : new NoRoom(peer.slot()));
      }
    }
    reclaim(local, released, steps);
    return steps;
  }

  private static void reclaim(Local local, long released, List<Step> steps) {
    if (released > 0 && local.freeBytes() < Math.max(released, local.maxWalBytes())) {
      // The disk could fill up before the next regular checkpoint has ended.
      steps.add(new Reclaim());
    }
  }

  /**
   * Returns the steps for a standby's copies of the physical slots that other clients have on the
   * primary.
   *
   * @param missing the primary's slots that should get a copy
   * @param primary its current report; {@link Inventory#NONE} if there is none
   * @param room for how many copies the other slots leave room
   */
  static List<Step> planForCopies(
      Local local,
      List<Slot> copies,
      List<String> missing,
      Inventory primary,
      long room,
      SlotLimits limits) {
    List<Step> steps = new ArrayList<>();
    long kept = 0;
    for (Slot copy : copies) {
      if (isEnough(steps)) {
        return steps;
      }
      if (primary.lacksPhysicalSlot(copy.name())) {
        steps.add(new Drop(copy.name(), "the primary no longer has it"));
      } else if (kept >= room) {
        steps.add(new Drop(copy.name(), "max_replication_slots is reached"));
      } else {
        kept++;
        follow(local, copy, primary, limits, steps);
      }
    }
    for (String name : missing) {
      if (isEnough(steps)) {
        break;
      }
      steps.add(kept++ < room ? createCopy(name, primary) : new NoRoom(name));
    }
    return steps;
  }

  private static boolean isEnough(List<Step> steps) {
    return steps.stream().filter(SlotPlan::createsOrDrops).count() >= MAX_SYNCED_STEPS;
  }

  private static boolean createsOrDrops(Step step) {
    return switch (step) {
      case Create _, CreateUnused _, Drop _ -> true;
      case Renew _, Advance _, Reclaim _, NoRoom _ -> false;
    };
  }

  /** A slot that nobody has used must not begin to fill the disk after a failover. */
  private static Step createCopy(String name, Inventory primary) {
    return primary.position(name) == 0 ? new CreateUnused(name) : new Create(name);
  }

  private static void follow(
      Local local, Slot copy, Inventory primary, SlotLimits limits, List<Step> steps) {
    String name = copy.name();
    long original = primary.position(name);
    if (copy.restart() == 0) {
      if (original > 0 || copy.holdsRows()) {
        steps.add(new Drop(name, "it retains no WAL, and is created again"));
        steps.add(createCopy(name, primary));
      }
      return;
    }
    long from = copy.restart();
    if (primary.version() > 0) {
      // Without a position of the original, only wal_keep_size protects the clients.
      from = Math.max(from, original > 0 ? Math.min(original, local.end().lsn()) : local.redo());
    }
    String excess = excess(local, copy, from, limits);
    if (!excess.isEmpty()) {
      steps.add(new Drop(name, excess));
      steps.add(createCopy(name, primary));
      reclaim(local, local.redo() - copy.restart(), steps);
      return;
    }
    if (copy.holdsRows() && local.redo() <= from) {
      steps.add(new Renew(name, from));
    }
    if (from > copy.restart()) {
      steps.add(new Advance(name, from));
    }
  }

  /**
   * Lets a standby's idle slot that is no copy follow replay. Until the primary reports, it may yet
   * turn out to be one, and keeps what the limits allow.
   */
  static List<Step> planForStray(Local local, Slot slot, Inventory primary, SlotLimits limits) {
    boolean due =
        primary.version() > 0
            ? local.end().lsn() - slot.restart() > local.keepBytes()
            : !excess(local, slot, slot.restart(), limits).isEmpty();
    return slot.restart() > 0 && due
        ? List.of(new Advance(slot.name(), local.end().lsn()))
        : List.of();
  }

  /**
   * Returns the value for max_slot_wal_keep_size, by which PostgreSQL enforces the limit while no
   * agent runs.
   */
  static long keepSize(Local local, List<Slot> slots, SlotLimits limits) {
    if (limits.bytes() != SlotLimits.AUTO) {
      return limits.bytes();
    }
    long oldest =
        slots.stream()
            .mapToLong(Slot::restart)
            .filter(lsn -> lsn > 0)
            .reduce(local.redo(), Math::min);
    long allowed = allowance(local, oldest, limits);
    if (!local.primary()) {
      // A standby may run for long without its agent, while its tables grow too.
      allowed = Math.min(allowed, local.redo() - oldest + local.freeBytes() / 2);
    }
    return Math.max(local.maxWalBytes(), local.end().lsn() - local.redo() + allowed);
  }

  /**
   * Returns how much WAL from before the last checkpoint the disk has room for. The reserve must
   * last until a checkpoint has removed that WAL, while tables grow too.
   *
   * @param from where the retained WAL begins now
   */
  private static long allowance(Local local, long from, SlotLimits limits) {
    long room = local.freeBytes() + local.redo() - from;
    long reserve = Math.max(2 * local.maxWalBytes(), room / 5);
    return limits.bytes() == SlotLimits.AUTO ? Math.max(room - reserve, room / 2) : room / 2;
  }

  /**
   * Returns the steps for the slot {@link #ARCHIVE}. It retains no more extra WAL than the disk has
   * free space, and then lets go of the oldest, which the primary archives first.
   *
   * @param wanted the WAL to retain; empty if the slot is not needed
   * @param peers the number of other servers, whose slots take precedence
   */
  static List<Step> planForArchive(Local local, @Nullable Slot slot, LsnRanges wanted, int peers) {
    boolean fits = peers < local.capacity() - 1;
    if (slot == null) {
      return wanted.isEmpty()
          ? List.of()
          : List.of(fits ? new Create(ARCHIVE) : new NoRoom(ARCHIVE));
    } else if (wanted.isEmpty()) {
      return List.of(Drop.ARCHIVE_UNNEEDED);
    } else if (!fits) {
      return List.of(new Drop(ARCHIVE, "max_replication_slots is reached"));
    } else if (slot.restart() == 0) {
      return List.of(new Drop(ARCHIVE, "PostgreSQL has invalidated it"), new Create(ARCHIVE));
    }
    long affordable = Math.max(slot.restart(), local.redo() - local.freeBytes());
    long needed = Math.min(wanted.firstFrom(affordable), local.end().lsn());
    return needed > slot.restart() ? List.of(new Advance(ARCHIVE, needed)) : List.of();
  }

  /** Returns where the WAL begins that a server may still ask for; 0 if that is not known. */
  private static long needed(Local local, @Nullable PeerReport member) {
    // On another timeline, the position may lie beyond the fork.
    if (member == null || member.position().timeline() != local.end().timeline()) {
      return 0;
    }
    if (member.state() == AgentReport.State.REPLICA) {
      return Math.min(member.position().lsn(), local.end().lsn());
    }
    // After a failover, pg_rewind takes the primary back to the last checkpoint that both have.
    return member.acceptsWrites() && !local.primary() ? local.redo() : 0;
  }

  private static boolean streamsPast(@Nullable PeerReport member, Slot slot) {
    return member != null && member.streaming() && member.position().lsn() > slot.restart();
  }

  /** Returns an empty text if the slot stays. */
  private static String reasonToDrop(
      Local local, Slot slot, long from, @Nullable Peer peer, SlotLimits limits) {
    String excess = excess(local, slot, from, limits);
    if (!limits.enabled()) {
      return "slot_size is 0";
    } else if (peer == null) {
      return "its server was forgotten";
    } else if (slot.restart() == 0) {
      return "PostgreSQL has invalidated it";
    } else if (!excess.isEmpty()) {
      return excess;
    } else if (peer.absentMs() >= limits.timeoutMs()) {
      return "its server has been absent for longer than slot_timeout";
    } else if (slot.holdsRows() && !slot.active() && !local.primary()) {
      // Nothing advances this xmin, and hot_standby_feedback would pass it on to the primary.
      return "it would hold back vacuum on the primary";
    } else if (slot.holdsRows() && !slot.active() && streamsPast(peer.member(), slot)) {
      return "its server streams without it, and it would hold back vacuum";
    }
    return "";
  }

  /** Returns which limit a slot exceeds if it retains the WAL from there on; empty if none. */
  private static String excess(Local local, Slot slot, long from, SlotLimits limits) {
    long retained = local.end().lsn() - from;
    // Ending a stream is pointless while wal_keep_size retains the same WAL.
    boolean retainsExtraWal =
        from < local.redo() && !(slot.active() && retained <= local.keepBytes());
    if (retainsExtraWal && retained > limits.bytes()) {
      return "it retains %s of WAL, and the limit is %s"
          .formatted(Text.size(retained), Text.size(limits.bytes()));
    } else if (retainsExtraWal && local.redo() - from > allowance(local, from, limits)) {
      return "it retains %s of WAL, and the disk has only %s of free space"
          .formatted(Text.size(retained), Text.size(local.freeBytes()));
    }
    return "";
  }

  /** A standby that is far behind would move its new slot back, and lose it again at once. */
  private static boolean needsSlot(Local local, Peer peer, SlotLimits limits) {
    PeerReport member = peer.member();
    if (member == null || member.state() != AgentReport.State.REPLICA) {
      return isPresent(member);
    }
    long lsn = member.position().lsn();
    return lsn >= local.redo()
        || local.end().lsn() - lsn <= Math.min(limits.bytes(), local.freeBytes()) / 2;
  }
}
