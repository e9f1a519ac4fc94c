package org.rale.pg.server.slots;

import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.pg.config.SlotLimits;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.host.Uptime;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.fencing.Postmaster;
import org.rale.pg.server.session.SqlSession;

/**
 * Sets PostgreSQL's settings that concern slots, except those that the user has set. Only the poll
 * thread uses it.
 */
public final class SlotSettings {
  public static final String SLOT_NAME = "primary_slot_name";
  static final String SYNCHRONIZE = "sync_replication_slots";
  public static final String KEEP_SIZE = "max_slot_wal_keep_size";
  private static final String FEEDBACK = "hot_standby_feedback";
  private static final String AWAITED = "synchronized_standby_slots";

  /** How long a standby may wait in vain for WAL before it tries without its slot. */
  private static final long BLOCKED_MS = 1500;

  private static final String IN_FILES =
      """
      select lower(name) from pg_file_settings
        where sourcefile !~ '/postgresql[.]auto[.]conf$' and setting <> ''
      """;

  private final Host host;
  private final AutoConf conf;
  private final Interval whileStreaming = new Interval(2000);

  /** The settings in files other than postgresql.auto.conf; null if they are not known. */
  private @Nullable Set<String> inFiles;

  private String loadedAt = "";
  private @Nullable Address source;
  private long activity;
  private long movedAt;
  private long avoidedUntil;
  private boolean avoided;

  /**
   * This wait doubles with each attempt, or a receiver that is slow to connect would never get its
   * slot.
   */
  private long blockedMs = BLOCKED_MS;

  private long keepBytes;

  SlotSettings(Host host) {
    this.host = host;
    this.conf = host.data().autoConf();
  }

  /** Finds out what the user has set, if the configuration was loaded since the last call. */
  void read(SqlSession session, String loaded) throws SQLException {
    if (inFiles == null || !loaded.equals(loadedAt)) {
      inFiles = session.query(IN_FILES).stream().map(row -> row.text()).collect(Collectors.toSet());
      loadedAt = loaded;
    }
  }

  /** Returns whether the user has given the setting a value. */
  boolean isUsers(String name) {
    String value = conf.usersValue(name);
    return value != null ? !value.isEmpty() : inFiles != null && inFiles.contains(name);
  }

  /**
   * Chooses the slot for a source. It is called just before primary_conninfo is set, so that the
   * WAL receiver starts only once.
   *
   * @param starting whether PostgreSQL is stopped, so that its files may have changed unnoticed
   */
  public void follow(Address next, boolean starting, ClusterState cluster) throws IOException {
    if (starting || !next.equals(source)) {
      avoided = false;
      blockedMs = BLOCKED_MS;
    }
    source = next;
    movedAt = Uptime.now();
    if (starting || inFiles == null) {
      // Unlike postgres -C, this works while the files have an invalid value.
      String configured = ServerConfiguration.ofData(host.data().path()).value(SLOT_NAME);
      boolean named = !conf.isManaged(SLOT_NAME) && !configured.isEmpty();
      inFiles = named ? Set.of(SLOT_NAME) : Set.of();
      loadedAt = "";
    }
    conf.manage(Map.of(SLOT_NAME, slotAt(next, cluster), AWAITED, ""));
  }

  /**
   * Takes a standby off a slot that may keep it from streaming, and back when that has passed.
   * Returns whether PostgreSQL must reload its configuration.
   */
  public boolean watch(Server.Running server, Postmaster postmaster, ClusterState cluster)
      throws IOException {
    long now = Uptime.now();
    source = server.vitals().source();
    PeerReport primary = PeerReport.at(host, source, cluster);
    boolean streaming = server instanceof Server.Standby standby && standby.streaming();
    boolean serves = primary != null && primary.acceptsWrites();
    // While it waits for its delay, a standby does not ask for WAL.
    boolean waits = server instanceof Server.Standby each && each.replay() == Server.Replay.DELAYED;
    if (streaming || waits || !serves || movedAt == 0 || server.vitals().activity() != activity) {
      activity = server.vitals().activity();
      movedAt = now;
    }
    if (!serves || inFiles == null) {
      avoided &= streaming;
      return false;
    }
    // A change restarts the WAL receiver, which could then miss the primary's shutdown checkpoint.
    if (streaming && (cluster.has(Key.SWITCHOVER) || !whileStreaming.due())) {
      return false;
    }
    boolean uses = conf.isManaged(SLOT_NAME);
    if (streaming) {
      avoided &= now < avoidedUntil;
      // A stream through the slot proves that it exists, whatever the primary has reported.
      if (uses && host.settings().slots().enabled() && !isUsers(SLOT_NAME)) {
        blockedMs = BLOCKED_MS;
        return false;
      }
    } else if (postmaster.receivesWal() || (postmaster.isStarting() && postmaster.startup() == 0)) {
      // Before the startup process exists, nothing has asked for WAL.
      movedAt = now;
      return false;
    } else if (uses
        && now - movedAt >= blockedMs
        && !(cluster.quorum().required() > 1
            && cluster.quorum().contains(host.settings().node()))) {
      // The WAL sender of a lost connection occupies the slot until wal_sender_timeout, the ttl. In
      // a quorum of several, a second sender would count as a second standby.
      avoided = true;
      blockedMs = Math.min(2 * blockedMs, host.settings().policy().ttlMs());
      avoidedUntil = now + 2 * host.settings().policy().ttlMs();
      host.log().info("no WAL arrives through the replication slot: trying without it");
    }
    boolean changed = conf.manage(Map.of(SLOT_NAME, slotAt(source, cluster)));
    movedAt = changed ? now : movedAt;
    return changed;
  }

  /**
   * Lets slots retain about so many bytes. Small changes of the free space are not worth a reload.
   */
  void allow(long bytes) {
    long configured = host.settings().slots().bytes();
    boolean belowConfigured = configured != SlotLimits.AUTO && keepBytes < configured;
    if (bytes == configured || belowConfigured || Math.abs(bytes - keepBytes) > keepBytes / 8) {
      // The setting is an int of megabytes.
      keepBytes = Math.min(bytes, (long) Integer.MAX_VALUE << 20);
    }
  }

  /**
   * Brings the other settings up to date, and returns whether PostgreSQL must reload them.
   *
   * @param logical whether logical slots are to survive a failover
   * @param onlyOwn whether all slots are rale-pg's, or copies that it bounds
   * @param awaited the slots that logical clients must not overtake
   */
  boolean update(
      boolean primary, boolean logical, boolean onlyOwn, List<String> awaited, ClusterState cluster)
      throws IOException {
    Map<String, String> values = new TreeMap<>();
    // A standby, or a primary with fast failover, outlives its agent, so PostgreSQL must enforce
    // the limit too. It would apply it to the slots of others as well.
    boolean bounded = keepBytes > 0 && onlyOwn && (!primary || cluster.term() != 0);
    values.put(KEEP_SIZE, bounded ? (((keepBytes - 1) >> 20) + 1) + "MB" : "");
    // Without a slot's name, the postmaster would log a complaint whenever it wakes.
    boolean named = conf.isManaged(SLOT_NAME) || isUsers(SLOT_NAME);
    values.put(SYNCHRONIZE, logical && !primary && named ? "on" : "");
    values.put(FEEDBACK, logical && !primary ? "on" : "");
    values.put(AWAITED, String.join(",", awaited));
    if (primary) {
      // A clone would inherit it.
      values.put(SLOT_NAME, "");
    }
    values.replaceAll((name, value) -> isUsers(name) ? "" : value);
    return conf.manage(values);
  }

  /** Like {@link #update}, for only the slots that logical clients must not overtake. */
  boolean await(List<String> awaited) throws IOException {
    return !loadedAt.isEmpty()
        && !isUsers(AWAITED)
        && conf.manage(Map.of(AWAITED, String.join(",", awaited)));
  }

  /** Returns whether a primary has yet to report this server's slot. Any thread may call it. */
  public static boolean isSlotPending(Host host, Address source, ClusterState cluster) {
    PeerReport primary = PeerReport.at(host, source, cluster);
    return host.settings().slots().enabled()
        && primary != null
        && primary.acceptsWrites()
        && !primary.slots().contains(nameAt(host, source));
  }

  /** Returns the slot to use on a server; empty for none. */
  private String slotAt(@Nullable Address server, ClusterState cluster) {
    PeerReport report = PeerReport.at(host, server, cluster);
    if (server == null || report == null) {
      return "";
    }
    String name = nameAt(host, server);
    boolean offered = report.slots().contains(name);
    return offered && !avoided && host.settings().slots().enabled() && !isUsers(SLOT_NAME)
        ? name
        : "";
  }

  private static String nameAt(Host host, Address server) {
    String node = host.settings().node();
    return host.remote().has(server) ? SlotPlan.remoteSlotName(node) : SlotPlan.slotName(node);
  }
}
