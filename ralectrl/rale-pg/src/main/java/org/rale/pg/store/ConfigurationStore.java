package org.rale.pg.store;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.MalformedException;
import org.rale.postgres.BackupPolicy;
import org.rale.postgres.Entry;
import org.rale.postgres.Order;
import org.rale.postgres.SharedConfiguration;
import org.rale.postgres.SharedNames;
import org.rale.postgres.Update;
import org.rale.ralectrl.output.Failure;

/**
 * Reads and changes the {@link SharedConfiguration} of one cluster. It is not thread-safe, and its
 * methods fail as those of {@link ClusterStore} do.
 */
public final class ConfigurationStore {
  private static final String TURN = "turn/";
  private static final String TURN_VERSION = "1";

  private final ClusterStore keys;
  private final String cluster;

  /**
   * @param revision that of its key; 0 for {@link SharedConfiguration#NONE}
   */
  public record Stored(long revision, SharedConfiguration version) {}

  public ConfigurationStore(ClusterStore.Channel channel, String cluster) {
    this.keys = new ClusterStore(channel, SharedConfiguration.ROOT, cluster);
    this.cluster = cluster;
  }

  /** Returns the beginning of these keys. */
  public static String prefix(String cluster) {
    return SharedConfiguration.ROOT + cluster + "/";
  }

  public Stored current() throws Failure {
    return read(SharedConfiguration.CURRENT);
  }

  public Stored proposal() throws Failure {
    return read(SharedConfiguration.PROPOSAL);
  }

  /** Returns the kept versions, the oldest first. */
  public List<SharedConfiguration> history() throws Failure {
    List<SharedConfiguration> versions = new ArrayList<>();
    for (Map.Entry<String, Entry> each :
        keys.getExact(keys.list(SharedConfiguration.HISTORY)).entrySet()) {
      versions.add(parse(each.getKey(), each.getValue()));
    }
    versions.sort(Comparator.comparingLong(SharedConfiguration::number));
    return versions;
  }

  /** Stores a proposal, and returns false if there is another, or the base is no longer current. */
  public boolean propose(Stored base, SharedConfiguration next, long lease) throws Failure {
    return keys.write(unchanged(base, 0).put(SharedConfiguration.PROPOSAL, next.encode(), lease));
  }

  /** Makes a proposal the current version, and returns false if it has expired. */
  public boolean commit(Stored base, Stored proposal) throws Failure {
    String value = proposal.version().encode();
    return keys.write(
        unchanged(base, proposal.revision())
            .put(SharedConfiguration.CURRENT, value, 0)
            .put(proposal.version().historyPath(), value, 0)
            .delete(SharedConfiguration.PROPOSAL));
  }

  /**
   * Replaces the current and the kept versions by equivalent ones, and returns whether any
   * differed.
   */
  public boolean rewrite(UnaryOperator<SharedConfiguration> equivalent) throws Failure {
    List<String> paths = new ArrayList<>(keys.list(SharedConfiguration.HISTORY));
    paths.add(SharedConfiguration.CURRENT);
    boolean changed = false;
    for (Map.Entry<String, Entry> each : keys.getExact(paths).entrySet()) {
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
    Entry entry = keys.getExact(List.of(SharedNames.PATH)).get(SharedNames.PATH);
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
    Entry before = keys.getExact(List.of(SharedNames.PATH)).get(SharedNames.PATH);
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
    Map<String, Entry> entries = keys.getExact(List.of(Order.PATH, BackupPolicy.PATH));
    Entry order = entries.getOrDefault(Order.PATH, Entry.ABSENT);
    return new Instructions(
        order.revision(),
        order.exists() ? Order.parse(order.value()) : null,
        BackupPolicy.parse(entries.getOrDefault(BackupPolicy.PATH, Entry.ABSENT).value()));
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
    return keys.getExact(List.of(TURN + name)).getOrDefault(TURN + name, Entry.ABSENT).revision();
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
  }

  private static Update unchanged(Stored base, long proposal) {
    return new Update(
        List.of(
            new Update.Condition(SharedConfiguration.CURRENT, base.revision()),
            new Update.Condition(SharedConfiguration.PROPOSAL, proposal)),
        List.of());
  }

  private Stored read(String path) throws Failure {
    Entry entry = keys.getExact(List.of(path)).get(path);
    return entry == null
        ? new Stored(0, SharedConfiguration.NONE)
        : new Stored(entry.revision(), parse(path, entry));
  }

  private SharedConfiguration parse(String path, Entry entry) throws Failure {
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
