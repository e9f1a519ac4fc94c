package org.rale.pg.server.slots;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ArchiveBacklog;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.KeptSlots;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.LsnRanges;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Quorum;
import org.rale.pg.config.SlotLimits;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.host.Uptime;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.configuration.Configuration;
import org.rale.pg.server.fencing.Postmaster;
import org.rale.pg.server.session.SqlSession;

/**
 * Keeps a physical slot for each other server of both sites and one for the archive, as {@link
 * SlotPlan} decides, and lets the slots of other clients follow a failover. Only the poll thread
 * uses it.
 */
public final class Slots {
  private static final long EVICTION_WARNING_MS = 30_000;

  /** The primary has reported a new slot by then. */
  private static final long REPORT_MS = 10_000;

  /** Some file systems report exabytes as free, which would overflow sums. */
  private static final long MAX_FREE_BYTES = 1000L << 40;

  private final Host host;
  private final SlotSettings settings;
  private final LostSlots lost;
  private final StaleSlots stale;
  private final Interval interval = new Interval(2000);
  private final Map<String, Long> absentSince = new HashMap<>();
  private final Map<String, Long> firstSeen = new HashMap<>();
  private List<Object> circumstances = List.of();
  private Set<String> own = Set.of();
  private KeptSlots kept = KeptSlots.NONE;
  private ClientProgress progress = new ClientProgress(List.of(), List.of());
  private boolean synchronizing;

  /** Whether logical slots are to survive a failover. */
  private boolean logical;

  /** A worker that waits for the primary outlasts sync_replication_slots. */
  private boolean hasSynchronized;

  private Map<String, Problem> clientWarnings = Map.of();
  private @Nullable Problem warning;
  private @Nullable Problem eviction;
  private long evictionShownUntil;

  public Slots(Host host) {
    this.host = host;
    this.settings = new SlotSettings(host);
    this.lost = new LostSlots(host);
    this.stale = new StaleSlots(host);
    forget();
  }

  public SlotSettings settings() {
    return settings;
  }

  /** Returns what to report to the other servers. */
  public KeptSlots kept() {
    return kept;
  }

  private boolean isOwn(String slot) {
    return own.contains(slot);
  }

  /** Returns what needs attention, by topic. */
  public Map<String, Problem> warnings() {
    Map<String, Problem> all = new TreeMap<>(clientWarnings);
    Problem latest = warning == null && Uptime.now() < evictionShownUntil ? eviction : warning;
    if (latest != null) {
      all.put("own slots", latest);
    }
    return all;
  }

  /** Returns the slots of other clients and the version, but no settings. */
  public Inventory inventory(SqlSession session, boolean primary) throws SQLException {
    return new ClientSlots(
            host, primary, SlotFacts.read(session), SlotRow.list(session, host.version()), own)
        .inventory(progress.clients());
  }

  /**
   * Makes logical clients wait for the standbys that are about to become synchronous. The barrier
   * of P-05 then also covers what these clients have received. Returns whether PostgreSQL must
   * reload.
   */
  public boolean anticipate(String syncNames, ClusterState cluster) throws IOException {
    return logical
        && host.settings().policy().mode() != Policy.Mode.OFF
        && settings.await(slotsOf(synchronous(syncNames, cluster)));
  }

  private static List<String> synchronous(String syncNames, ClusterState cluster) {
    List<String> names = new ArrayList<>(cluster.quorum().standbys());
    names.addAll(Quorum.parseNames(syncNames).standbys());
    return names;
  }

  /**
   * Returns the standbys that could be promoted. A logical client that got ahead of one would skip
   * its first commits. In mode off, one that does not stream is left out, or clients would stall.
   */
  static List<String> successors(Server server, Policy.Mode mode, ClusterState cluster) {
    if (!(server instanceof Server.Primary primary)) {
      return List.of();
    }
    List<String> names = synchronous(primary.syncNamesInFile(), cluster);
    if (mode == Policy.Mode.OFF) {
      for (Server.Sender sender : primary.senders()) {
        AgentReport member = cluster.member(sender.name());
        if (cluster.server(sender.name()) != null && (member == null || member.mayLead())) {
          names.add(sender.name());
        }
      }
    }
    return names;
  }

  /** Logical senders would wait even for a slot that is missing, so only usable ones count. */
  private List<String> slotsOf(List<String> standbys) {
    List<String> wanted = standbys.stream().map(SlotPlan::slotName).toList();
    return kept.names().stream().filter(wanted::contains).toList();
  }

  private List<String> awaited(Report report, ClusterState cluster) {
    return logical
        ? slotsOf(successors(report.server(), host.settings().policy().mode(), cluster))
        : List.of();
  }

  /** Returns the primary's report if it is current, and this server is its standby. */
  private static Inventory originals(Report report, ClusterState cluster) {
    AgentReport leader = cluster.leader();
    return report.server() instanceof Server.Standby
            && leader != null
            && leader.acceptsWrites()
            && leader.timeline() == report.data().wal().end().timeline()
        ? leader.agent().inventory()
        : Inventory.NONE;
  }

  /** Takes note of the primary's slots. It costs little, so call it with each poll. */
  public void observe(Report report, ClusterState cluster) {
    lost.follow(originals(report, cluster));
    stale.observe(report, cluster);
  }

  /** Starts from the data directory, so that a primary's first report names its slots. */
  public void forget() {
    own = new TreeSet<>(host.data().autoConf().ownSlots());
    progress =
        new ClientProgress(
            host.data().autoConf().followingSlots(), host.data().autoConf().stalledSlots());
    Path directory = host.data().file("pg_replslot");
    kept =
        new KeptSlots(
            own.stream().filter(name -> Files.exists(directory.resolve(name))).toList(),
            false,
            true);
  }

  /** A promotion waits for the slot sync worker, which may be waiting for the lost primary. */
  public void endSynchronization(SqlSession session) throws SQLException {
    if (hasSynchronized) {
      session.change(
          "select pg_terminate_backend(pid) from pg_stat_get_activity(null)"
              + " where backend_type = 'slotsync worker'");
    }
  }

  /** Returns whether to call {@link #maintain}: now and then, and at once after a change. */
  public boolean isDue(Report report, ClusterState cluster, Configuration configuration) {
    List<Object> now = new ArrayList<>();
    now.addAll(List.of(configuration.loadedAt(), host.settings().slots(), cluster.quorum()));
    now.addAll(List.of(report.server() instanceof Server.Primary, cluster.servers().size()));
    cluster.members().forEach(each -> now.addAll(List.of(each.state(), each.slots())));
    now.addAll(List.of(cluster.has(Key.ARCHIVE_BACKLOG), stale.follows()));
    for (String node : host.remote().mark().other().servers().keySet()) {
      PeerReport remote = PeerReport.ofRemote(host, node, report.data().system());
      now.addAll(List.of(node, remote == null ? AgentReport.State.UNKNOWN : remote.state()));
    }
    now.addAll(List.of(awaited(report, cluster), originals(report, cluster).physicalSlots()));
    boolean changed = !now.equals(circumstances);
    circumstances = now;
    // Before the store has been read, every server would seem to be forgotten.
    return (interval.due() || changed) && !cluster.servers().isEmpty();
  }

  public void maintain(
      SqlSession session,
      Postmaster postmaster,
      Report report,
      ClusterState cluster,
      Configuration configuration)
      throws IOException, SQLException {
    boolean primary = report.server() instanceof Server.Primary;
    settings.read(session, configuration.loadedAt());
    SlotFacts facts = SlotFacts.read(session);
    synchronizing = facts.synchronizing();
    hasSynchronized |= synchronizing;
    List<SlotRow> rows = SlotRow.list(session, host.version());
    List<SlotPlan.Step> drops = lost.giveUp(stale.among(rows));
    Problem undropped = SlotSteps.takeAll(host, session, drops);
    if (!drops.isEmpty()) {
      rows = SlotRow.list(session, host.version());
    }
    Map<String, String> nodes = otherServers(cluster);
    ArchiveBacklog backlog = host.settings().slots().enabled() ? ArchiveBacklog.of(cluster) : null;
    Map<String, String> remoteNodes = remoteServers();
    Set<String> wanted = new TreeSet<>(nodes.keySet());
    wanted.addAll(remoteNodes.keySet());
    if (backlog != null) {
      wanted.add(SlotPlan.ARCHIVE);
    }
    register(wanted, rows);
    Inventory originals = originals(report, cluster);
    ClientSlots clients = new ClientSlots(host, primary, facts, rows, own);
    if (primary) {
      progress.update(clients.samples(session), clients.ofServers(cluster), Uptime.now());
    } else {
      progress.inherit(originals);
    }
    record(AutoConf.FOLLOWING_SLOTS, progress.following());
    record(AutoConf.STALLED_SLOTS, progress.stalled());
    Set<String> copied = clients.copied(originals, cluster);
    List<String> missing = clients.missing(originals, cluster);
    copied.addAll(missing);
    record(AutoConf.COPIED_SLOTS, copied);
    List<SlotPlan.Slot> slots = new ArrayList<>();
    List<SlotPlan.Slot> copies = new ArrayList<>();
    for (SlotRow row : rows) {
      if (row.physical() && isOwn(row.name())) {
        slots.add(row.forPlan());
      } else if (!primary && copied.contains(row.name())) {
        copies.add(row.forPlan());
      }
    }
    int foreign = rows.size() - slots.size() - copies.size();
    SlotPlan.Local local =
        new SlotPlan.Local(
            primary,
            new Position(report.data().wal().end().timeline(), facts.walEnd()),
            facts.redo(),
            facts.keepBytes(),
            Math.min(host.data().file("pg_wal").toFile().getUsableSpace(), MAX_FREE_BYTES),
            facts.maxWalBytes(),
            facts.maxSlots() - foreign);
    IdleTimeout timeout = new IdleTimeout(facts.idleTimeoutSeconds());
    List<SlotPlan.Slot> managed = Stream.concat(slots.stream(), copies.stream()).toList();
    List<SlotPlan.Step> steps = new ArrayList<>(timeout.renewals(session, managed, facts.walEnd()));
    SlotPlan.Slot forArchive =
        slots.stream().filter(slot -> slot.name().equals(SlotPlan.ARCHIVE)).findAny().orElse(null);
    slots.remove(forArchive);
    LsnRanges retained = backlog == null ? LsnRanges.NONE : backlog.retained();
    absentSince.keySet().retainAll(wanted);
    Map<Boolean, List<SlotPlan.Slot>> byRemote =
        slots.stream().collect(Collectors.partitioningBy(slot -> SlotPlan.isRemote(slot.name())));
    long reserved =
        nodes.size()
            + (retained.isEmpty() ? 0 : 1)
            + (primary ? 0 : copied.size() + clients.unsynchronized(originals));
    List<SlotPlan.Peer> remotePeers =
        peers(remoteNodes, slots, node -> PeerReport.ofRemote(host, node, report.data().system()));
    // The other site's slots and the copies come first, because they may make room for the others.
    steps.addAll(
        SlotPlan.plan(
            local, byRemote.getOrDefault(true, List.of()), remotePeers, limits(facts), reserved));
    if (!primary) {
      steps.addAll(clients.plan(local, copied, missing, recent(rows), originals, limits(facts)));
    }
    steps.addAll(SlotPlan.planForArchive(local, forArchive, retained, nodes.size()));
    steps.addAll(
        SlotPlan.plan(
            local,
            byRemote.getOrDefault(false, List.of()),
            peers(nodes, slots, node -> PeerReport.of(cluster.member(node))),
            limits(facts)));
    long held =
        forArchive == null || forArchive.restart() == 0
            ? 0
            : local.end().lsn() - forArchive.restart();
    slots.addAll(copies);
    settings.allow(
        Math.max(
            SlotPlan.keepSize(local, slots, host.settings().slots()),
            backlog == null ? 0 : held + local.freeBytes() / 2));
    warning = SlotSteps.takeAll(host, session, steps);
    if (!steps.stream().allMatch(SlotPlan.Advance.class::isInstance)) {
      int before = rows.size();
      rows = SlotRow.list(session, host.version());
      if (Math.abs(rows.size() - before) >= SlotPlan.MAX_SYNCED_STEPS) {
        interval.reset();
      }
    }
    clientWarnings = new ClientSlots(host, primary, facts, rows, own).warnings(copied);
    lost.check(primary, rows, clients.ofServers(cluster))
        .ifPresent(found -> clientWarnings.put("left behind", found));
    if (undropped != null) {
      clientWarnings.put("stale", undropped);
    }
    if (!own.isEmpty()) {
      timeout.warning().ifPresent(found -> clientWarnings.put("idle timeout", found));
    }

    List<String> usable = new ArrayList<>();
    Map<String, String> receivers = new HashMap<>(nodes);
    remoteNodes.forEach((slot, node) -> receivers.put(slot, Pairing.receiverName(node)));
    for (SlotRow row : rows) {
      String node = receivers.get(row.name());
      if (node == null) {
        continue;
      }
      if (row.isUsableBy(node)) {
        usable.add(row.name());
      } else if (primary && row.hasIntruder(node)) {
        evict(session, row, node);
      }
    }
    boolean enabled = host.settings().slots().enabled();
    // A demoted primary's own slot has no original at the other site. With hot_standby_feedback, it
    // would hold back vacuum there.
    boolean follows = cluster.site().state().follows();
    boolean failover = rows.stream().anyMatch(row -> row.failover() && (row.synced() || !follows));
    kept = new KeptSlots(enabled ? List.copyOf(usable) : List.of(), enabled && failover, true);
    AgentReport leader = cluster.leader();
    logical =
        enabled
            && host.version() >= 17
            && facts.logical()
            && (failover
                || (synchronizing && settings.isUsers(SlotSettings.SYNCHRONIZE))
                || (leader != null && leader.slots().failover()));
    if (report.server() instanceof Server.Standby standby
        && standby.streaming()
        && leader != null
        && leader.acceptsWrites()
        && leader.timeline() == local.end().timeline()) {
      checkFailoverSlots(session, rows);
    }
    if (settings.update(primary, logical, foreign == 0, awaited(report, cluster), cluster)) {
      postmaster.reload();
    }
  }

  /**
   * A copy of a standby inherits its primary_slot_name. It would release WAL that the standby still
   * needs, and let logical subscribers get ahead of the standby.
   */
  private void evict(SqlSession session, SlotRow slot, String node) throws SQLException {
    session.change("select pg_terminate_backend(" + slot.activePid() + ")");
    eviction =
        Problem.of(
            ProblemCode.UNKNOWN_WAL_RECEIVER,
            "an unknown WAL receiver at "
                + slot.clientHost()
                + " was disconnected, because it used the slot of "
                + node,
            "stop it, or clear its primary_slot_name");
    evictionShownUntil = Uptime.now() + EVICTION_WARNING_MS;
  }

  /** Returns the slots that are so new that the primary may have yet to report their originals. */
  private Set<String> recent(List<SlotRow> rows) {
    long now = Uptime.now();
    Set<String> names = new TreeSet<>(rows.stream().map(SlotRow::name).toList());
    firstSeen.keySet().retainAll(names);
    names.removeIf(name -> now - firstSeen.computeIfAbsent(name, _ -> now) >= REPORT_MS);
    return names;
  }

  /** Returns the names of the other servers, by the names of their slots. */
  private Map<String, String> otherServers(ClusterState cluster) {
    return bySlot(
        cluster.servers().stream()
            .map(KnownServer::name)
            .filter(name -> !name.equals(host.settings().node())),
        SlotPlan::slotName);
  }

  /** Like {@link #otherServers}, for the other site. */
  private Map<String, String> remoteServers() {
    return bySlot(
        host.remote().mark().other().servers().keySet().stream(), SlotPlan::remoteSlotName);
  }

  private static Map<String, String> bySlot(Stream<String> names, UnaryOperator<String> slotName) {
    Map<String, String> nodes = new TreeMap<>();
    names
        .filter(name -> name.matches("[a-z0-9_-]{1,40}"))
        .forEach(name -> nodes.put(slotName.apply(name), name));
    return nodes;
  }

  /** Records a slot before it is created, and until it has been dropped. */
  private void register(Set<String> wanted, List<SlotRow> rows) {
    Set<String> names = new TreeSet<>(host.settings().slots().enabled() ? wanted : Set.of());
    for (SlotRow row : rows) {
      if (isOwn(row.name()) || wanted.contains(row.name())) {
        names.add(row.name());
      }
    }
    own = names;
    record(AutoConf.SLOTS, names);
  }

  private void record(String setting, Set<String> names) {
    if (!names.isEmpty() || host.data().autoConf().get(setting) != null) {
      try {
        host.data().autoConf().set(setting, String.join(",", names));
      } catch (IOException e) {
        // Slots must be dropped even when the disk is full. The next call tries again.
      }
    }
  }

  private List<SlotPlan.Peer> peers(
      Map<String, String> nodes,
      List<SlotPlan.Slot> slots,
      Function<String, @Nullable PeerReport> reports) {
    long now = Uptime.now();
    List<SlotPlan.Peer> peers = new ArrayList<>();
    nodes.forEach((slot, node) -> {
      PeerReport member = reports.apply(node);
      if (SlotPlan.isPresent(member)
          || slots.stream().anyMatch(each -> each.active() && each.name().equals(slot))) {
        absentSince.remove(slot);
      } else {
        absentSince.putIfAbsent(slot, now);
      }
      peers.add(new SlotPlan.Peer(slot, member, now - absentSince.getOrDefault(slot, now)));
    });
    return peers;
  }

  /** Returns the configured limits, lowered to the user's max_slot_wal_keep_size. */
  private SlotLimits limits(SlotFacts facts) {
    SlotLimits limits = host.settings().slots();
    if (facts.unlimited() || !settings.isUsers(SlotSettings.KEEP_SIZE)) {
      return limits;
    }
    return new SlotLimits(
        Math.min(limits.bytes(), Math.max(1, facts.slotKeepBytes())), limits.timeoutMs());
  }

  /** Looks after the failover slots of a standby that streams from the primary. */
  private void checkFailoverSlots(SqlSession session, List<SlotRow> rows) throws SQLException {
    for (SlotRow row : rows) {
      String name = row.name();
      if (row.synced() && !row.invalidated() && !synchronizing && !logical) {
        warning =
            Problem.of(
                ProblemCode.SLOT_RETAINS_WAL,
                "the slot " + name + " is no longer synchronized, and retains WAL",
                "set slot_size above 0, or run rale-pg reinit here");
      } else if (synchronizing && row.failover() && !row.synced() && !row.active()) {
        session.change("select pg_drop_replication_slot(" + SqlSession.literal(name) + ")");
        host.log()
            .info(
                "dropped the logical slot %s, so that it can be synchronized from the primary"
                    .formatted(name));
      }
    }
  }
}
