package org.rale.pg.store;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.DiscardRequest;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.SharedNames;
import org.rale.agentkeys.StoredValue;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Update;
import org.rale.bytes.MalformedException;
import org.rale.client.output.Failure;

/**
 * Reads and changes the {@link SharedConfiguration} of one cluster. It is not thread-safe, and its
 * methods fail as those of {@link ClusterStore} do.
 */
public final class ConfigurationStore {
  private static final String TURN = "turn/";
  private static final String TURN_VERSION = "1";

  /** Whatever another user of the store writes, later numbers fit into the servers' files. */
  private static final long MAX_NUMBER = 1L << 40;

  /**
   * The key below {@code pg/CLUSTER/} with the last version that came from the other site, since an
   * agent may not write the others. Its first line has fields, and the second the version. It is
   * current until an administrator stores another version than the one on which it was based.
   */
  private static final String RECEIVED = "received-configuration";

  private final ClusterStore keys;
  private final ClusterStore agentsKeys;
  private final String cluster;

  /**
   * @param revision that of its key; 0 for {@link SharedConfiguration#NONE}
   * @param seal null unless it came from the other site. Only a database server can check it
   */
  public record Stored(
      long revision, SharedConfiguration version, @Nullable String seal, Basis basis) {
    /** Returns a number that no server has in its files. */
    public long nextNumber() {
      return Math.max(version.number(), basis.receivedNumber) + 1;
    }
  }

  /**
   * The two keys that can hold the current version, as they were read.
   *
   * @param committed the revision of the administrators' key
   * @param committedAt the {@link SharedConfiguration#epochMs} in that key
   * @param received the revision of the agents' key
   */
  public record Basis(long committed, long committedAt, long received, long receivedNumber) {}

  public ConfigurationStore(ClusterStore.Channel channel, String cluster) {
    this.keys = new ClusterStore(channel, SharedConfiguration.ROOT, cluster);
    this.agentsKeys = new ClusterStore(channel, cluster);
    this.cluster = cluster;
  }

  /** Returns the beginning of these keys. */
  public static String prefix(String cluster) {
    return SharedConfiguration.ROOT + cluster + "/";
  }

  public Stored current() throws Failure {
    return current(/* withReceived= */ true);
  }

  /** Returns the last version of an administrator, even if the other site has sent a later one. */
  public Stored committed() throws Failure {
    return current(/* withReceived= */ false);
  }

  private Stored current(boolean withReceived) throws Failure {
    // In this order, a commit between the two reads can't bring an earlier version back.
    StoredValue entry =
        agentsKeys.getExact(List.of(RECEIVED)).getOrDefault(RECEIVED, StoredValue.ABSENT);
    Stored own = read(SharedConfiguration.CURRENT);
    String[] lines = entry.value().split("\n", 2);
    Map<String, String> fields = Text.fields(lines[0]);
    SharedConfiguration received = SharedConfiguration.NONE;
    try {
      if (lines.length == 2 && "1".equals(fields.get("version"))) {
        received = SharedConfiguration.parse(lines[1]);
      }
    } catch (MalformedException e) {
      // The agents replace it. Until then, the servers keep the later version in their files.
    }
    long madeAt = own.version().epochMs();
    long number = Math.min(received.number(), MAX_NUMBER);
    Basis basis = new Basis(own.revision(), madeAt, entry.revision(), number);
    return withReceived && number > 0 && Long.toString(madeAt).equals(fields.get("base"))
        ? new Stored(entry.revision(), received, fields.getOrDefault("seal", ""), basis)
        : new Stored(own.revision(), own.version(), null, basis);
  }

  /** Stores a version from the other site, and returns false if another agent was faster. */
  public boolean receive(Stored base, SharedConfiguration next, String seal) throws Failure {
    String fields = "version=1 base=%d seal=%s\n".formatted(base.basis().committedAt(), seal);
    return agentsKeys.write(
        new Update(List.of(new Update.Condition(RECEIVED, base.basis().received())), List.of())
            .put(RECEIVED, fields + next.encode(), 0));
  }

  public Stored proposal() throws Failure {
    return read(SharedConfiguration.PROPOSAL);
  }

  /** Returns the kept versions, the oldest first. */
  public List<SharedConfiguration> history() throws Failure {
    List<SharedConfiguration> versions = new ArrayList<>();
    for (Map.Entry<String, StoredValue> each :
        keys.getExact(keys.list(SharedConfiguration.HISTORY)).entrySet()) {
      versions.add(parse(each.getKey(), each.getValue()));
    }
    versions.sort(Comparator.comparingLong(SharedConfiguration::number));
    return versions;
  }

  /** Stores a proposal, and returns false if there is another, or the base is no longer current. */
  public boolean propose(Stored base, SharedConfiguration next, long lease) throws Failure {
    return current().revision() == base.revision()
        && keys.write(unchanged(base, 0).put(SharedConfiguration.PROPOSAL, next.encode(), lease));
  }

  /** Makes a proposal the current version, and returns false if it has expired. */
  public boolean commit(Stored base, Stored proposal) throws Failure {
    String value = proposal.version().encode();
    Update update = unchanged(base, proposal.revision());
    if (base.seal() != null
        && !base.version().historyPath().equals(proposal.version().historyPath())) {
      // A rollback must find it.
      update = update.put(base.version().historyPath(), base.version().encode(), 0);
    }
    return keys.write(
        update
            .put(SharedConfiguration.CURRENT, value, 0)
            .put(proposal.version().historyPath(), value, 0)
            .delete(SharedConfiguration.PROPOSAL));
  }

  /** Stores the first version untested, and returns false if the key is not at this revision. */
  public boolean putFirst(SharedConfiguration first, long revision) throws Failure {
    return keys.write(
        new Update(List.of(new Update.Condition(SharedConfiguration.CURRENT, revision)), List.of())
            .put(SharedConfiguration.CURRENT, first.encode(), 0)
            .put(first.historyPath(), first.encode(), 0));
  }

  public DiscardRequest discardRequest() throws Failure {
    return DiscardRequest.parse(
        keys.getExact(List.of(DiscardRequest.PATH))
            .getOrDefault(DiscardRequest.PATH, StoredValue.ABSENT));
  }

  /** Stores a request, and returns false if its key is not at the request's revision. */
  public boolean request(DiscardRequest request, long lease) throws Failure {
    return keys.write(
        new Update(
                List.of(new Update.Condition(DiscardRequest.PATH, request.revision())), List.of())
            .put(DiscardRequest.PATH, request.encode(), lease));
  }

  /**
   * Replaces the current and the kept versions by equivalent ones, and returns whether any
   * differed.
   */
  public boolean rewrite(UnaryOperator<SharedConfiguration> equivalent) throws Failure {
    List<String> paths = new ArrayList<>(keys.list(SharedConfiguration.HISTORY));
    paths.add(SharedConfiguration.CURRENT);
    boolean changed = false;
    for (Map.Entry<String, StoredValue> each : keys.getExact(paths).entrySet()) {
      SharedConfiguration version = parse(each.getKey(), each.getValue());
      SharedConfiguration next = equivalent.apply(version);
      if (!next.equals(version) && next.fault().isEmpty()) {
        Update.Condition unchanged =
            new Update.Condition(each.getKey(), each.getValue().revision());
        changed |=
            keys.write(
                new Update(List.of(unchanged), List.of()).put(each.getKey(), next.encode(), 0));
      }
    }
    return changed;
  }

  /** Returns the names that all servers' certificates are to have. */
  public SharedNames sharedNames() throws Failure {
    StoredValue entry = keys.getExact(List.of(SharedNames.PATH)).get(SharedNames.PATH);
    SharedNames names =
        entry == null ? new SharedNames(List.of()) : SharedNames.parse(entry.value());
    if (names == null) {
      throw Failure.failed(
          "the key " + prefix(cluster) + SharedNames.PATH + " is not a list of names",
          "Upgrade rale-pg, or replace it with rale-pg shared-names set.");
    }
    return names;
  }

  /** Returns whether other names were stored before. */
  public boolean setSharedNames(SharedNames names) throws Failure {
    StoredValue before = keys.getExact(List.of(SharedNames.PATH)).get(SharedNames.PATH);
    keys.write(Update.NONE.put(SharedNames.PATH, names.encode(), 0));
    return before == null ? !names.names().isEmpty() : !before.value().equals(names.encode());
  }

  /**
   * What the agents are to do about backups, restores and upgrades.
   *
   * @param revision that of the order's key; 0 if there is none
   */
  public record Instructions(long revision, @Nullable Order order, @Nullable BackupPolicy policy) {}

  public Instructions instructions() throws Failure {
    Map<String, StoredValue> entries = keys.getExact(List.of(Order.PATH, BackupPolicy.PATH));
    StoredValue order = entries.getOrDefault(Order.PATH, StoredValue.ABSENT);
    return new Instructions(
        order.revision(),
        order.exists() ? Order.parse(order.value()) : null,
        BackupPolicy.parse(entries.getOrDefault(BackupPolicy.PATH, StoredValue.ABSENT).value()));
  }

  /** Stores an order, and returns false if the key is no longer at this revision. */
  public boolean order(Order order, long revision, long lease) throws Failure {
    return keys.write(
        new Update(List.of(new Update.Condition(Order.PATH, revision)), List.of())
            .put(Order.PATH, order.encode(), lease));
  }

  /**
   * @param policy null disables backups
   */
  public void setBackupPolicy(@Nullable BackupPolicy policy) throws Failure {
    keys.write(
        policy == null
            ? Update.NONE.delete(BackupPolicy.PATH)
            : Update.NONE.put(BackupPolicy.PATH, policy.encode(), 0));
  }

  /** Returns the revision of the key by which a command holds this turn; 0 if it is free. */
  public long turn(String name) throws Failure {
    return keys.getExact(List.of(TURN + name))
        .getOrDefault(TURN + name, StoredValue.ABSENT)
        .revision();
  }

  /** Returns false if another command holds the turn. */
  public boolean takeTurn(String name, long lease) throws Failure {
    return keys.write(
        new Update(List.of(new Update.Condition(TURN + name, 0)), List.of())
            .put(TURN + name, TURN_VERSION, lease));
  }

  /** Gives the key a new revision. It fails if the lease has ended. */
  public void touchTurn(String name, long lease) throws Failure {
    keys.write(Update.NONE.put(TURN + name, TURN_VERSION, lease));
  }

  /** Fails unless this connection may change the configuration. It changes nothing. */
  public void requireWritable() throws Failure {
    Update never =
        new Update(
            List.of(new Update.Condition(SharedConfiguration.PROPOSAL, Long.MAX_VALUE)), List.of());
    keys.write(never.delete(SharedConfiguration.PROPOSAL));
  }

  public void deleteAll() throws Failure {
    keys.deleteAll();
    agentsKeys.write(Update.NONE.delete(RECEIVED));
  }

  private static Update unchanged(Stored base, long proposal) {
    return new Update(
        List.of(
            new Update.Condition(SharedConfiguration.CURRENT, base.basis().committed()),
            new Update.Condition(SharedConfiguration.PROPOSAL, proposal)),
        List.of());
  }

  private Stored read(String path) throws Failure {
    StoredValue entry = keys.getExact(List.of(path)).get(path);
    Basis none = new Basis(0, 0, 0, 0);
    return entry == null
        ? new Stored(0, SharedConfiguration.NONE, null, none)
        : new Stored(entry.revision(), parse(path, entry), null, none);
  }

  private SharedConfiguration parse(String path, StoredValue entry) throws Failure {
    try {
      return SharedConfiguration.parse(entry.value());
    } catch (MalformedException e) {
      throw Failure.failed(
          "the key "
              + prefix(cluster)
              + path
              + " is not a shared configuration ("
              + e.getMessage()
              + ")",
          "Upgrade rale-pg, or delete that key if rale-pg config did not write it.");
    }
  }
}
