package org.rale.pg.store;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ConfigurationReport;
import org.rale.agentkeys.Incident;
import org.rale.agentkeys.IncidentLog;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.StoredValue;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Update;
import org.rale.bytes.Bytes;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.dstore.Compare;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.dstore.TxnResult;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Reads and changes the keys of one cluster. It is not thread-safe.
 *
 * <p>All methods throw {@link Failure} if no raled answers or one refuses. A change may then have
 * been made, or may still be made later.
 */
public final class ClusterStore {
  private static final int MAX_STEPS = 128;
  private static final int MAX_KEYS = 10_000;
  private static final int MAX_READS = 5;

  /** The way to raled. */
  public interface Channel {
    /**
     * Returns the reply, which is never {@link Response.Failed}. A change is sent at most once.
     *
     * @throws Failure with the reply's code if it is an error, or if there is no reply
     */
    Response ask(Request request) throws Failure;

    /** Identifies the connection of the last reply; null if it is unknown. */
    default @Nullable Object connection() {
      return null;
    }
  }

  /**
   * Identifies a state of the whole store. An emptied store repeats revisions, but that ends all
   * connections.
   */
  private record Version(Object connection, long revision) {}

  /**
   * @param version as of the first entry that was read; null if unknown
   */
  private record Values(Map<String, StoredValue> entries, @Nullable Version version) {}

  private final Channel channel;
  private final String prefix;
  private final boolean withSettings;
  private List<String> listed = List.of();
  private ClusterState last = ClusterState.EMPTY;

  /** The version of {@link #last}; null if it is unknown or outdated. */
  private @Nullable Version lastVersion;

  public ClusterStore(Channel channel, String cluster) {
    this(channel, ClusterState.ROOT, cluster);
  }

  ClusterStore(Channel channel, String root, String cluster) {
    this(channel, root + cluster + "/", /* withSettings= */ true);
  }

  private ClusterStore(Channel channel, String prefix, boolean withSettings) {
    this.channel = channel;
    this.prefix = prefix;
    this.withSettings = withSettings;
  }

  /** Returns a store whose states lack the servers' configuration, which would slow each read. */
  public static ClusterStore forDecisions(Channel channel, String cluster) {
    return new ClusterStore(channel, prefix(cluster), /* withSettings= */ false);
  }

  /** Returns the beginning of all keys of a cluster. */
  public static String prefix(String cluster) {
    return ClusterState.ROOT + cluster + "/";
  }

  /** Returns the current state; the read is linearizable. */
  public ClusterState read() throws Failure {
    if (lastVersion != null && lastVersion.equals(currentVersion())) {
      return last;
    }
    // The keys of the servers are listed afterwards, to find those that the read did not include.
    for (int attempt = 1; attempt <= MAX_READS; attempt++) {
      Values values =
          get(withSettings ? ClusterState.pathsWithSettings(listed) : ClusterState.paths(listed));
      List<String> asked = listed;
      listed = list(ClusterState.SERVER, ClusterState.NODE);
      if (asked.equals(listed) || new HashSet<>(asked).containsAll(listed)) {
        ClusterState state = new ClusterState(values.entries(), last);
        // A report without its details is better than no state, on which the lock depends.
        if (!state.hasLaterDetails() || attempt == MAX_READS) {
          last = state;
          lastVersion = values.version();
          return last;
        }
      }
    }
    throw failure("keys keep appearing below " + prefix, "Stop the program that writes them.");
  }

  /** Returns the name of a cluster that has servers, unless this one has any. */
  public Optional<String> otherCluster() throws Failure {
    if (!list(ClusterState.SERVER, ClusterState.NODE).isEmpty()) {
      return Optional.empty();
    }
    return ask(new Request.Keys(Bytes.utf8(ClusterState.ROOT), MAX_KEYS), Response.KeyList.class)
        .keys()
        .stream()
        .map(key -> key.toText().split("/", 3))
        .filter(parts -> parts.length == 3 && parts[2].startsWith(ClusterState.NODE))
        .map(parts -> parts[1])
        .filter(Text::isName)
        .findFirst();
  }

  /** KEYS is linearizable, and its reply has the revision of the whole store. */
  private @Nullable Version currentVersion() throws Failure {
    return version(ask(new Request.Keys(key(""), 1), Response.KeyList.class).revision());
  }

  private @Nullable Version version(long revision) {
    Object connection = channel.connection();
    return connection == null ? null : new Version(connection, revision);
  }

  /** Returns the PostgreSQL settings that each of these servers reports, by server and setting. */
  public Map<String, Map<String, String>> settings(Collection<AgentReport> members) throws Failure {
    List<String> paths = new ArrayList<>();
    for (AgentReport member : members) {
      paths.add(ClusterState.SETTINGS + member.name());
    }
    Map<String, Map<String, String>> settings = new TreeMap<>();
    for (Map.Entry<String, StoredValue> each : get(paths).entries().entrySet()) {
      String name = each.getKey().substring(ClusterState.SETTINGS.length());
      settings.put(name, Text.fields(each.getValue().value()));
    }
    return settings;
  }

  /** Returns the reports of the servers that obey the shared configuration, by server. */
  public Map<String, ConfigurationReport> configurationReports(Collection<AgentReport> members)
      throws Failure {
    Map<String, StoredValue> entries =
        get(members.stream().map(member -> ConfigurationReport.path(member.name())).toList())
            .entries();
    Map<String, ConfigurationReport> reports = new TreeMap<>();
    for (AgentReport member : members) {
      StoredValue entry = entries.get(ConfigurationReport.path(member.name()));
      ConfigurationReport report = entry == null ? null : ConfigurationReport.parse(entry.value());
      if (report != null) {
        reports.put(member.name(), report);
      }
    }
    return reports;
  }

  /** Returns a server's answer to the latest order that it has read, if any. */
  public Order.@Nullable Reply reply(String server) throws Failure {
    String path = Order.Reply.path(server);
    return Order.Reply.parse(
        get(List.of(path)).entries().getOrDefault(path, StoredValue.ABSENT).value());
  }

  /**
   * Returns whether the key has this value; an absent key has the empty one. A writer cannot tell
   * from its own memory, because a restore of the store brings back an earlier value, on the same
   * lease.
   */
  public boolean has(String path, String value) throws Failure {
    return getExact(List.of(path)).getOrDefault(path, StoredValue.ABSENT).value().equals(value);
  }

  /** Returns the keys that exist, with values that are neither checked nor cleaned. */
  Map<String, StoredValue> getExact(List<String> paths) throws Failure {
    return get(paths, /* clean= */ false).entries();
  }

  /** Returns the recorded promotions, the oldest first. */
  public List<PrimaryChange> history() throws Failure {
    return PrimaryChange.ordered(get(list(ClusterState.HISTORY)).entries().values());
  }

  /** Returns the recorded incidents, and any that has not ended, the oldest first. */
  public List<Incident> incidents() throws Failure {
    // In this order, a period that ends between the two reads is not missed.
    Incident unfinished = IncidentLog.unfinished(read());
    return Incident.ordered(get(list(ClusterState.INCIDENT)).entries().values(), unfinished);
  }

  /** Applies the update, and returns whether its conditions held. */
  public boolean write(Update update) throws Failure {
    lastVersion = null;
    return ask(new Request.Change(prepare(update)), Response.Txn.class).succeeded();
  }

  /** Deletes all keys of the cluster, in several steps. */
  public void deleteAll() throws Failure {
    while (true) {
      List<Bytes> keys = ask(new Request.Keys(key(""), MAX_STEPS), Response.KeyList.class).keys();
      if (keys.isEmpty()) {
        return;
      }
      List<TxnOp> steps = keys.stream().<TxnOp>map(TxnOp.Delete::new).toList();
      lastVersion = null;
      ask(
          new Request.Change(new StoreCommand.Txn(Origin.NONE, List.of(), steps, List.of())),
          Response.Txn.class);
    }
  }

  /** Returns the update as a transaction, after granting the leases that it asks for. */
  public StoreCommand.Txn prepare(Update update) throws Failure {
    List<Compare> compares = new ArrayList<>();
    for (Update.Condition condition : update.conditions()) {
      compares.add(
          Compare.number(
              key(condition.path()),
              Compare.Target.REVISION,
              Compare.Relation.EQUAL,
              condition.revision()));
    }
    List<TxnOp> steps = new ArrayList<>();
    for (Update.Change change : update.changes()) {
      String value = change.value();
      long lease = change.ttlMs() == 0 ? change.lease() : grant(change.ttlMs());
      steps.add(
          value == null
              ? new TxnOp.Delete(key(change.path()))
              : new TxnOp.Put(key(change.path()), Bytes.utf8(value), lease));
    }
    return new StoreCommand.Txn(Origin.NONE, compares, steps, List.of());
  }

  /** Returns the id of a new lease. */
  public long grant(long ttlMs) throws Failure {
    StoreCommand grant = new StoreCommand.LeaseGrant(Origin.NONE, ttlMs);
    return ask(new Request.Change(grant), Response.LeaseGranted.class).lease();
  }

  /** Renews a lease, and returns its ttl in milliseconds; 0 if the lease has ended. */
  public long renew(long lease) throws Failure {
    try {
      return ask(new Request.LeaseKeepAlive(lease), Response.LeaseKept.class).ttlMs();
    } catch (Failure e) {
      if (e.code() == ErrorCode.LEASE_NOT_FOUND) {
        return 0;
      }
      throw e;
    }
  }

  /** Ends a lease, and deletes its keys. */
  public void revoke(long lease) throws Failure {
    channel.ask(new Request.Change(new StoreCommand.LeaseRevoke(Origin.NONE, lease)));
  }

  private Values get(List<String> paths) throws Failure {
    return get(paths, /* clean= */ true);
  }

  /** One transaction reads all keys, unless they exceed its 128 steps or its 1 MiB of values. */
  private Values get(List<String> paths, boolean clean) throws Failure {
    Version version = null;
    Map<String, StoredValue> entries = new HashMap<>();
    Deque<String> unread = new ArrayDeque<>(paths);
    while (!unread.isEmpty()) {
      int before = unread.size();
      List<String> batch = new ArrayList<>();
      List<TxnOp> steps = new ArrayList<>();
      while (!unread.isEmpty() && batch.size() < MAX_STEPS) {
        batch.add(unread.getFirst());
        steps.add(new TxnOp.Get(key(unread.removeFirst())));
      }
      StoreCommand txn = new StoreCommand.Txn(Origin.NONE, List.of(), steps, List.of());
      Response.Txn reply = ask(new Request.Change(txn), Response.Txn.class);
      if (before == paths.size()) {
        version = version(reply.revision());
      }
      List<TxnResult> results = reply.results();
      for (int index = 0; index < batch.size(); index++) {
        if (index >= results.size() || !(results.get(index) instanceof TxnResult.Got got)) {
          throw mismatch();
        }
        Bytes value = got.value();
        if (value != null) {
          entries.put(
              batch.get(index),
              clean
                  ? StoredValue.read(batch.get(index), got.revision(), value.toText())
                  : new StoredValue(got.revision(), value.toText()));
        } else if (got.found()) {
          unread.addLast(batch.get(index));
        }
      }
      if (unread.size() == before) {
        throw mismatch();
      }
    }
    return new Values(entries, version);
  }

  /** Returns the paths in these directories, without those that can't belong to a server. */
  List<String> list(String... directories) throws Failure {
    List<String> paths = new ArrayList<>();
    for (String directory : directories) {
      Response.KeyList list =
          ask(new Request.Keys(key(directory), MAX_KEYS), Response.KeyList.class);
      if (list.truncated()) {
        throw failure(
            "there are more than " + MAX_KEYS + " keys below " + prefix + directory,
            "Delete those that belong to no server.");
      }
      String start = prefix + directory;
      for (Bytes key : list.keys()) {
        String text = key.toText();
        if (text.startsWith(start) && Text.isName(text.substring(start.length()))) {
          paths.add(text.substring(prefix.length()));
        }
      }
    }
    return paths;
  }

  private Bytes key(String path) {
    return Bytes.utf8(prefix + path);
  }

  private <R extends Response> R ask(Request request, Class<R> type) throws Failure {
    Response response = channel.ask(request);
    if (!type.isInstance(response)) {
      throw mismatch();
    }
    return type.cast(response);
  }

  private static Failure mismatch() {
    return failure("the reply of raled does not match the request", "Check the setting rale.");
  }

  private static Failure failure(String message, String hint) {
    return Failure.of(ExitCode.FAILED, ErrorCode.INTERNAL, message, List.of(), hint);
  }
}
