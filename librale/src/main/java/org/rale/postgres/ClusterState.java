package org.rale.postgres;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The keys of a cluster, as of one moment. Instances are immutable. */
public final class ClusterState {
  /** The directory with a {@link Member} for each running agent. */
  public static final String NODE = "node/";

  /** The directory with a {@link KnownServer} for each server. */
  public static final String SERVER = "server/";

  /** The directory with the PostgreSQL settings of each running server. */
  public static final String SETTINGS = "settings/";

  /** The directory with a {@link PrimaryChange} for each recent timeline. */
  public static final String HISTORY = "history/";

  /** The state before the first read. */
  public static final ClusterState EMPTY = new ClusterState(Map.of(), null);

  private final Map<String, Entry> entries;
  private final SortedMap<String, Member> members = new TreeMap<>();
  private final SortedMap<String, KnownServer> servers = new TreeMap<>();
  private final String holder;
  private final Position position;
  private final Quorum quorum;
  private final long term;

  /**
   * @param entries the existing keys, by their names below {@code pg/CLUSTER/}
   * @param previous an earlier state, whose unchanged values need not be parsed again
   */
  public ClusterState(Map<String, Entry> entries, @Nullable ClusterState previous) {
    this.entries = new HashMap<>(entries);
    for (Map.Entry<String, Entry> each : entries.entrySet()) {
      String path = each.getKey();
      String value = each.getValue().value();
      ClusterState same =
          previous != null && previous.get(path).value().equals(value) ? previous : null;
      if (path.startsWith(NODE)) {
        String name = path.substring(NODE.length());
        Member known = same == null ? null : same.members.get(name);
        members.put(name, known != null ? known : Member.parse(name, value));
      } else if (path.startsWith(SERVER)) {
        String name = path.substring(SERVER.length());
        KnownServer known = same == null ? null : same.servers.get(name);
        servers.put(name, known != null ? known : KnownServer.parse(name, value));
      }
    }
    holder = get(Key.PRIMARY).word(0);
    position = position(Key.POSITION);
    Entry sync = get(Key.SYNC);
    quorum = Quorum.parse(sync.word(1));
    String third = sync.word(2);
    term =
        !quorum.isEmpty() && third.startsWith("term=")
            ? Math.max(0, Text.number(third.substring("term=".length())))
            : 0;
  }

  public Entry get(Key key) {
    return get(key.path());
  }

  /** Returns the key with this name below {@code pg/CLUSTER/}. */
  public Entry get(String path) {
    return entries.getOrDefault(path, Entry.ABSENT);
  }

  public boolean has(Key key) {
    return get(key).exists();
  }

  /** Returns the servers whose agents run, ordered by name. */
  public Collection<Member> members() {
    return Collections.unmodifiableCollection(members.values());
  }

  public @Nullable Member member(String name) {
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
    return holder;
  }

  /** Returns the report of the server that holds the lock, if there is one. */
  public @Nullable Member leader() {
    return isRestored() ? null : members.get(holder);
  }

  /**
   * Returns whether the keys may be older than the database. That also ends when an administrator
   * or an agent of release 0.2 has replaced the timeline and the position.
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
    Entry sync = get(Key.SYNC);
    return !sync.exists() || sync.word(0).equals(name) || quorum.contains(name);
  }

  /** Returns the target of the requested switchover, which may be "any"; empty if there is none. */
  public String switchoverTarget() {
    String value = get(Key.SWITCHOVER).value();
    return value.startsWith("to=") ? value.substring("to=".length()) : value;
  }
}
