package org.rale.agentkeys;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The keys of a cluster, as of one moment. Instances are immutable. */
public final class ClusterState {
  /** The directory with one directory for each cluster. */
  public static final String ROOT = "pg/";

  /** The directory with a {@link AgentReport} for each running agent. */
  public static final String NODE = "node/";

  /** The directory with a {@link KnownServer} for each server. */
  public static final String SERVER = "server/";

  /** The directory with the PostgreSQL settings of each running server. */
  public static final String SETTINGS = "settings/";

  /** The directory with a {@link PrimaryChange} for each recent timeline. */
  public static final String HISTORY = "history/";

  /** The directory with each recent {@link Incident}. */
  public static final String INCIDENT = "incident/";

  /** The directory with the JSON that accompanies other keys. */
  public static final String DETAIL = "detail/";

  /** The state before the first read. */
  public static final ClusterState EMPTY = new ClusterState(Map.of(), null);

  private final Map<String, StoredValue> entries;
  private final SortedMap<String, AgentReport> members = new TreeMap<>();
  private final SortedMap<String, KnownServer> servers = new TreeMap<>();
  private final LockOwner lock;
  private final Position position;
  private final Quorum quorum;
  private final long term;
  private final Site site;
  private final OtherSite otherSite;

  /**
   * @param entries the existing keys, by their names below {@code pg/CLUSTER/}
   * @param previous an earlier state, whose unchanged values need not be parsed again
   */
  public ClusterState(Map<String, StoredValue> entries, @Nullable ClusterState previous) {
    this.entries = new HashMap<>(entries);
    for (Map.Entry<String, StoredValue> each : entries.entrySet()) {
      String path = each.getKey();
      String value = each.getValue().value();

      // Names appear in hints that are pasted into a shell, so a key with an invalid one is
      // ignored.
      String name = path.substring(path.indexOf('/') + 1);
      if (path.startsWith(NODE) && Text.isName(name)) {
        members.put(name, parseMember(name, path, previous));
      } else if (path.startsWith(SERVER) && Text.isName(name)) {
        KnownServer known =
            previous != null && previous.get(path).value().equals(value)
                ? previous.server(name)
                : null;
        servers.put(name, known != null ? known : KnownServer.parse(name, value));
      }
    }
    lock = LockOwner.parse(get(Key.PRIMARY));
    position = position(Key.POSITION);
    site = Site.parse(get(Key.SITE).value());
    otherSite = OtherSite.parse(get(Key.OTHER_SITE).value());
    StoredValue sync = get(Key.SYNC);
    quorum = Quorum.parse(sync.word(1));
    String third = sync.word(2);
    term =
        !quorum.isEmpty() && third.startsWith("term=")
            ? Math.max(0, Text.number(third.substring("term=".length())))
            : 0;
  }

  private AgentReport parseMember(String name, String path, @Nullable ClusterState previous) {
    String value = get(path).value();
    String details = details(path);
    AgentReport known = previous == null ? null : previous.member(name);
    if (previous == null || known == null || !previous.details(path).equals(details)) {
      return AgentReport.parse(name, value, details, null);
    }
    if (previous.get(path).value().equals(value)) {
      return known;
    }
    // Only a status with a state is sure to come from the details, which have not changed.
    return AgentReport.parse(
        name, value, details, known.agent().state().isEmpty() ? null : known.agent());
  }

  /**
   * Returns the paths to read for a state. The details come last, since they alone need not be read
   * at the same moment as the rest.
   *
   * @param listed the paths in {@link #NODE} and {@link #SERVER}
   */
  public static List<String> paths(List<String> listed) {
    List<String> paths = new ArrayList<>();
    for (Key key : Key.values()) {
      paths.add(key.path());
    }
    paths.addAll(listed);
    paths.add(Details.path(Key.REQUEST.path()));
    paths.add(Details.path(Key.SWITCHOVER_REFUSAL.path()));
    for (String path : listed) {
      if (path.startsWith(NODE)) {
        paths.add(Details.path(path));
      }
    }
    return paths;
  }

  /**
   * Like {@link #paths}, with each server's configuration. A diagnosis needs that, but no decision
   * of an agent does.
   */
  public static List<String> pathsWithSettings(List<String> listed) {
    List<String> paths = paths(listed);
    for (String path : listed) {
      if (path.startsWith(NODE)) {
        String settings = SETTINGS + path.substring(NODE.length());
        paths.addAll(List.of(settings, Details.path(settings)));
      }
    }
    return paths;
  }

  /** Returns the JSON that was written together with a key's value; empty if there is none. */
  String details(String path) {
    StoredValue details = get(Details.path(path));
    return details.revision() == get(path).revision() ? details.value() : "";
  }

  /** Returns whether a key was written again between its read and that of its details. */
  public boolean hasLaterDetails() {
    return entries.entrySet().stream()
        .anyMatch(each -> get(Details.path(each.getKey())).revision() > each.getValue().revision());
  }

  public StoredValue get(Key key) {
    return get(key.path());
  }

  /** Returns the key with this name below {@code pg/CLUSTER/}. */
  public StoredValue get(String path) {
    return entries.getOrDefault(path, StoredValue.ABSENT);
  }

  public boolean has(Key key) {
    return get(key).exists();
  }

  /** Returns the servers whose agents run, ordered by name. */
  public Collection<AgentReport> members() {
    return Collections.unmodifiableCollection(members.values());
  }

  public @Nullable AgentReport member(String name) {
    return members.get(name);
  }

  /** Returns all servers that have been part of the cluster, ordered by name. */
  public Collection<KnownServer> servers() {
    return Collections.unmodifiableCollection(servers.values());
  }

  public @Nullable KnownServer server(String name) {
    return servers.get(name);
  }

  /** Returns the name of the server that holds the lock; empty if none does. */
  public String holder() {
    return lock.node();
  }

  /** Returns the report of the server that holds the lock, if there is one. */
  public @Nullable AgentReport leader() {
    return isRestored() ? null : members.get(holder());
  }

  /** Returns whether the holder of the lock has been promoted, and answers its agent. */
  public boolean hasPrimary() {
    AgentReport leader = leader();
    return leader != null && leader.acceptsWrites();
  }

  /** Returns whether this is the last report of a primary that a fast failover has replaced. */
  public boolean isDeposed(AgentReport member) {
    return member.acceptsWrites() && !holder().isEmpty() && !member.name().equals(holder());
  }

  /** Returns the names of the servers whose agents are not running. */
  public List<String> missing() {
    List<String> missing = new ArrayList<>(servers.keySet());
    missing.removeAll(members.keySet());
    return missing;
  }

  /**
   * Returns whether a forced failover or a restore has given up WAL of this or a later timeline.
   */
  public boolean isAbandoned(long timeline) {
    return has(Key.ABANDONED) && get(Key.ABANDONED).number() >= timeline;
  }

  /**
   * Returns whether the keys may be older than the database. That also ends when an administrator
   * has replaced the timeline and the position.
   */
  public boolean isRestored() {
    long restored = get(Key.RESTORED).revision();
    return restored != 0
        && (get(Key.TIMELINE).revision() <= restored
            || (has(Key.POSITION) && get(Key.POSITION).revision() <= restored));
  }

  /** Returns whether no database has been created yet, or the store has lost all record of it. */
  public boolean knowsNoDatabase() {
    return !has(Key.SYSTEM) && !has(Key.TIMELINE);
  }

  /** Returns whether no server has been set up yet. */
  public boolean isUnused() {
    return members().isEmpty() && servers().isEmpty() && !has(Key.SYSTEM);
  }

  /** Returns whether a server keeps what the other site has restored or upgraded away (P-21). */
  public boolean hasFormerDatabase(String node) {
    AgentReport report = member(node);
    return report != null && report.hasProblem(ProblemCode.SITE_DATABASE_REPLACED);
  }

  /** Returns the last position that a primary reported; {@link Position#ZERO} if none. */
  public Position position() {
    return position;
  }

  /** Returns the value of {@link Key#POSITION} or {@link Key#RESUMED}. */
  public Position position(Key key) {
    return Position.of(get(key).word(0), get(key).word(1));
  }

  /**
   * Returns the primary that reported {@link #position}. It is null if that key was since deleted,
   * or written by an administrator or by an agent of release 0.2.
   */
  public @Nullable KnownServer reporter() {
    for (KnownServer server : servers.values()) {
      if (get(SERVER + server.name()).revision() == get(Key.POSITION).revision()) {
        return server;
      }
    }
    return null;
  }

  /** Returns the synchronous standbys on record. */
  public Quorum quorum() {
    return quorum;
  }

  /** Returns the token of the primary if fast failover is in effect for it, and otherwise 0. */
  public long term() {
    return term;
  }

  /** Returns the names of the synchronous standbys on record, with commas between them. */
  public String synchronousStandby() {
    return String.join(",", quorum.standbys());
  }

  /** Returns whether {@link Key#SYNC} is absent or names the server. */
  public boolean syncAllows(String name) {
    return !has(Key.SYNC) || syncPrimary().equals(name) || quorum.contains(name);
  }

  /** Returns the target of the requested switchover, which may be "any"; empty if there is none. */
  public String switchoverTarget() {
    return SwitchoverRequest.target(get(Key.SWITCHOVER));
  }

  /** Returns {@link Site#NONE} if the cluster has never been paired with another. */
  public Site site() {
    return site;
  }

  public OtherSite otherSite() {
    return otherSite;
  }

  public LockOwner lock() {
    return lock;
  }

  /** Returns the server that took the lock last; empty if none has. */
  public String lastHolder() {
    return get(Key.LAST).value();
  }

  /** Returns why the lock with this token was released; null if its holder gave no reason. */
  public @Nullable ChangeCause releaseCause(long token) {
    StoredValue reason = get(Key.REASON);
    return Text.number(reason.word(0)) == token
        ? ChangeCause.parse(reason.word(2), reason.word(1))
        : null;
  }

  /**
   * Returns when the lock with this token was released, in epoch milliseconds of its holder's
   * clock; {@link Text#UNKNOWN} if that did not say.
   */
  public long releaseTime(long token) {
    StoredValue reason = get(Key.REASON);
    return Text.number(reason.word(0)) == token ? Text.number(reason.word(3)) : Text.UNKNOWN;
  }

  /** Returns the only server that may take the lock; empty if any may. */
  public String handoverTarget() {
    return get(Key.HANDOVER).value();
  }

  /** Returns the standby that has challenged the primary; empty if none has. */
  public String challenger() {
    return get(Key.SUSPECT).value();
  }

  /** Returns whether the holder of the lock has challenged itself, so that a standby takes over. */
  public boolean hasResigned() {
    return has(Key.SUSPECT) && challenger().equals(holder());
  }

  /** Returns the primary that {@link Key#SYNC} names; empty if the key is absent. */
  public String syncPrimary() {
    return get(Key.SYNC).word(0);
  }

  /** Returns PostgreSQL's system identifier; empty if there is no database yet. */
  public String system() {
    return get(Key.SYSTEM).value();
  }

  /** Returns the server whose agent has paused the poolers; empty if none has. */
  public String poolersPausedBy() {
    return get(Key.POOLERS).word(0);
  }

  /** Returns the restart or reload that has not been answered yet, if any. */
  public @Nullable ServerRequest request() {
    return ServerRequest.parse(get(Key.REQUEST));
  }
}
