package org.rale.pg.server.slots;

import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SlotClient;
import org.rale.agentkeys.Text;
import org.rale.pg.config.SlotLimits;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.server.session.SqlSession;

/** The replication slots that one server has for other clients than rale-pg, at one moment. */
public final class ClientSlots {
  private final Host host;
  private final boolean primary;
  private final SlotFacts facts;
  private final List<SlotRow> rows;
  private final Set<String> own;

  /**
   * @param own the names of rale-pg's slots, which are left out
   */
  ClientSlots(Host host, boolean primary, SlotFacts facts, List<SlotRow> all, Set<String> own) {
    this.host = host;
    this.primary = primary;
    this.facts = facts;
    this.own = own;
    this.rows = all.stream().filter(row -> !(row.physical() && own.contains(row.name()))).toList();
  }

  /** Returns an inventory with the slots and the version, but without settings. */
  Inventory inventory(Map<String, SlotClient> clients) {
    Map<String, Long> positions = new TreeMap<>();
    List<String> logical = new ArrayList<>();
    List<String> failover = new ArrayList<>();
    List<String> invalid = new ArrayList<>();
    for (SlotRow row : rows) {
      if (row.isInternal()) {
        continue;
      }
      if (row.physical()) {
        // WAL is removed by segments, so a copy also serves a client that is slightly behind it.
        positions.put(
            row.name(), row.restart() - (primary ? 0 : row.restart() % facts.segmentBytes()));
      } else if (!row.invalidated() && !(row.failover() && host.settings().slots().enabled())) {
        logical.add(row.name());
      }
      // A former primary's original is about to be dropped, and does not count.
      if (row.failover() && (primary || row.synced())) {
        (row.restart() > 0 ? failover : invalid).add(row.name());
      }
    }
    return new Inventory(
        facts.version(),
        List.copyOf(positions.keySet()),
        logical,
        Map.of(),
        new Inventory.SlotStates(positions, failover, invalid, Inventory.MAX_SLOTS, clients));
  }

  /** Asks a primary how far the clients of the physical slots have come. */
  List<ClientProgress.Sample> samples(SqlSession session) throws SQLException {
    List<String> names = inventory(Map.of()).physicalSlots();
    return names.isEmpty()
        ? List.of()
        : ClientProgress.Sample.list(session).stream()
            .filter(sample -> names.contains(sample.name()))
            .toList();
  }

  /**
   * Returns the physical slots that are copies or, on a primary, have one. A slot remains a copy
   * when its original is gone, but not once a client uses it on the standby.
   *
   * @param originals see {@link SlotPlan#planForCopies}
   */
  Set<String> copied(Inventory originals, ClusterState cluster) {
    Set<String> known = new TreeSet<>(host.data().autoConf().copiedSlots());
    known.addAll(originals.physicalSlots());
    for (AgentReport member : cluster.members()) {
      if (primary && !member.name().equals(host.settings().node())) {
        known.addAll(member.agent().inventory().physicalSlots());
      }
    }
    known.retainAll(
        rows.stream()
            .filter(row -> row.physical() && !row.isInternal() && (primary || !row.hasWalSender()))
            .map(SlotRow::name)
            .toList());
    return known;
  }

  /** Returns the primary's slots that should get a copy here. */
  List<String> missing(Inventory originals, ClusterState cluster) {
    if (!host.settings().slots().enabled() || !host.settings().policy().mayLead()) {
      return List.of();
    }
    List<String> names = new ArrayList<>(originals.physicalSlots());
    names.removeIf(name -> originals.position(name) < 0 || own.contains(name) || has(name));
    names.removeAll(ofServers(cluster));
    return names;
  }

  /**
   * This standby's own slot has no client after its promotion, nor have those that Patroni has
   * named after the servers.
   */
  List<String> ofServers(ClusterState cluster) {
    return Stream.concat(
            Stream.of(facts.primarySlotName()),
            cluster.servers().stream().map(server -> server.name().replace('-', '_')))
        .toList();
  }

  /**
   * Returns the steps of a standby, given the results of {@link #copied} and {@link #missing}.
   *
   * @param recent the slots that may be newer than the primary's report
   */
  List<SlotPlan.Step> plan(
      SlotPlan.Local local,
      Set<String> copied,
      List<String> missing,
      Set<String> recent,
      Inventory originals,
      SlotLimits configured) {
    // With slot_size = 0, the administrator's own copies still follow their originals.
    SlotLimits limits = configured.enabled() ? configured : new SlotLimits(SlotLimits.AUTO, 0);
    List<SlotPlan.Step> steps = new ArrayList<>();
    List<SlotPlan.Slot> copies = new ArrayList<>();
    for (SlotRow row : rows) {
      if (copied.contains(row.name())) {
        copies.add(row.forPlan());
      } else if (row.physical() && !row.active()) {
        Inventory known = recent.contains(row.name()) ? Inventory.NONE : originals;
        steps.addAll(SlotPlan.planForStray(local, row.forPlan(), known, limits));
      } else if (!row.synced() && retainsExtraWal(row)) {
        steps.add(
            new SlotPlan.Drop(
                row.name(),
                "it retains %s of WAL on this standby; create this logical slot on the primary, and resynchronize its subscriber"
                    .formatted(retained(row))));
      }
    }
    // The servers, the archive, a clone and the logical slots yet to be synchronized come first.
    long reserved =
        own.stream().filter(name -> !SlotPlan.isRemote(name)).count()
            + 1
            + unsynchronized(originals);
    long room = local.capacity() - (configured.enabled() ? reserved : 0);
    steps.addAll(SlotPlan.planForCopies(local, copies, missing, originals, room, limits));
    return steps;
  }

  /** Returns how many of the primary's failover slots this standby has yet to get. */
  long unsynchronized(Inventory originals) {
    return originals.failoverSlots().stream().filter(name -> !has(name)).count();
  }

  /** Returns what needs attention, by topic. */
  Map<String, Problem> warnings(Set<String> copied) {
    Map<String, Problem> warnings = new TreeMap<>();
    for (SlotRow row : rows) {
      String name = row.name();
      String drop = "run select pg_drop_replication_slot('" + name + "')";
      boolean pinsRows = !primary && row.physical() && !row.active() && row.holdsRows();
      if (row.invalidated() && (primary || !row.synced())) {
        warnings.put(
            name + " lost",
            Problem.of(
                ProblemCode.SLOT_LOST,
                "PostgreSQL has invalidated the slot " + name + ", so its client cannot continue",
                drop + ", create it again if it is needed, and resynchronize its client"));
      } else if (primary && approachesLimit(row)) {
        warnings.put(
            name + " limit",
            Problem.of(
                ProblemCode.SLOT_RETAINS_WAL,
                "the slot %s %s %s of WAL, and max_slot_wal_keep_size lets PostgreSQL invalidate it beyond %s"
                    .formatted(
                        name,
                        row.active() ? "retains" : "is unused and retains",
                        retained(row),
                        Text.size(limit())),
                "let its client catch up, raise max_slot_wal_keep_size, or " + drop));
      } else if (primary && retainsExtraWal(row)) {
        warnings.put(
            name,
            Problem.of(
                ProblemCode.SLOT_RETAINS_WAL,
                "the slot " + name + " is unused and retains " + retained(row) + " of WAL",
                "reconnect its client, or " + drop));
      } else if (pinsRows && (facts.feedback() || copied.contains(name))) {
        warnings.put(
            name,
            Problem.of(
                ProblemCode.SLOT_HOLDS_BACK_VACUUM,
                "the unused slot "
                    + name
                    + " has an xmin, which can hold back vacuum on the primary",
                "let its client catch up, or " + drop + " on this standby"));
      }
    }
    long physical = rows.stream().filter(SlotRow::physical).count();
    long failover = rows.stream().filter(SlotRow::failover).count();
    if (primary
        && Math.max(physical, Math.max(failover, rows.size() - physical - failover))
            > Inventory.MAX_SLOTS) {
      warnings.put(
          "too many",
          Problem.of(
              ProblemCode.SLOT_LOST_AT_FAILOVER,
              "only the first %d slots of each kind are followed, so a failover could lose others"
                  .formatted(Inventory.MAX_SLOTS),
              "compare pg_replication_slots on the servers"));
    }
    return warnings;
  }

  private boolean has(String name) {
    return rows.stream().anyMatch(row -> row.name().equals(name));
  }

  /** Returns whether a slot is unused, and retains more WAL than the server would keep anyway. */
  private boolean retainsExtraWal(SlotRow row) {
    return !row.active()
        && row.restart() > 0
        && facts.walEnd() - row.restart() > facts.keepBytes() + facts.maxWalBytes();
  }

  /**
   * Returns whether a physical slot has used half of its limit. Even a client that keeps up can
   * retain a whole segment.
   */
  private boolean approachesLimit(SlotRow row) {
    return row.physical()
        && row.restart() > 0
        && !facts.unlimited()
        && facts.walEnd() - row.restart() > Math.max(limit() / 2, facts.segmentBytes());
  }

  /** PostgreSQL invalidates no slot whose WAL it keeps for wal_keep_size. */
  private long limit() {
    return Math.max(facts.slotKeepBytes(), facts.keepBytes());
  }

  private String retained(SlotRow row) {
    return Text.size(facts.walEnd() - row.restart());
  }

  /** Returns the names of all slots that the agents don't keep, even while PostgreSQL is down. */
  public static List<String> onDisk(Host host, ClusterState cluster) throws IOException {
    List<String> names =
        new ArrayList<>(
            Disk.list(host.data().file("pg_replslot")).stream().map(Disk::name).toList());
    names.remove(SlotPlan.ARCHIVE);
    cluster.servers().forEach(server -> names.remove(SlotPlan.slotName(server.name())));
    cluster
        .otherSite()
        .servers()
        .keySet()
        .forEach(node -> names.remove(SlotPlan.remoteSlotName(node)));
    return names;
  }
}
