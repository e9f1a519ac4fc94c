package org.rale.raled.startup;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.BackupHold;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.clusterdb.NewCluster;
import org.rale.dstore.DStore;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;

/**
 * Tells the agents of rale-pg that their keys may be older than their database, by the key {@code
 * pg/CLUSTER/restored}. It is part of the new cluster's first snapshot, so no agent can read the
 * other keys without it. So is the {@link BackupHold}, and the removal of an {@link Order} that was
 * carried out long ago. Patroni knows no such key, so its {@link PatroniLocks} are deleted there.
 */
final class StaleKeys {
  private static final Pattern SYSTEM =
      Pattern.compile(ClusterState.ROOT + "([\\w.-]{1,255}/)" + Key.SYSTEM.path());

  /** The most clusters of Patroni that get a line each. */
  private static final int MAX_NAMED = 20;

  private StaleKeys() {}

  /**
   * @param source has the new last index
   * @param notes tell the operator what the changes mean
   */
  record Marked(NewCluster.Source source, List<String> notes) {}

  /**
   * Changes the source's table.
   *
   * @param restore distinguishes this restore from all others
   */
  static Marked mark(NewCluster.Source source, String restore) {
    DStore table = source.table();
    List<StoreCommand> changes = new ArrayList<>();
    for (Bytes key : table.keys(Bytes.utf8(ClusterState.ROOT), Integer.MAX_VALUE)) {
      Matcher system = SYSTEM.matcher(key.toText());
      if (system.matches()) {
        changes.addAll(changes(table, system.group(1), restore));
      }
    }
    List<String> notes = new ArrayList<>();
    if (!changes.isEmpty()) {
      notes.add("rale-pg promotes no server until all have reported their WAL: see rale-pg list");
    }
    List<PatroniLocks> clusters = PatroniLocks.in(table);
    for (PatroniLocks locks : clusters) {
      locks.keys().forEach(key -> changes.add(new StoreCommand.Delete(Origin.NONE, key)));
    }
    notes.addAll(describe(clusters));
    long index = source.index();
    for (StoreCommand change : changes) {
      try {
        table.apply(++index, StoreCodec.encode(change));
      } catch (MalformedException e) {
        throw new IllegalStateException("every release knows PUT and DELETE", e);
      }
    }
    return new Marked(
        new NewCluster.Source(
            source.identity(),
            index,
            source.term(),
            source.currentTerm(),
            source.membership(),
            table),
        notes);
  }

  private static List<String> describe(List<PatroniLocks> clusters) {
    List<String> notes = new ArrayList<>();
    for (PatroniLocks locks : clusters.subList(0, Math.min(clusters.size(), MAX_NAMED))) {
      notes.add(
          "deleted these keys of Patroni, which may name a former primary: " + locks.describe());
    }
    if (clusters.size() > MAX_NAMED) {
      notes.add("deleted such keys of " + (clusters.size() - MAX_NAMED) + " more clusters");
    }
    return notes;
  }

  private static List<StoreCommand> changes(DStore table, String directory, String restore) {
    List<StoreCommand> changes = new ArrayList<>();
    Bytes order = Bytes.utf8(SharedConfiguration.ROOT + directory + Order.PATH);
    if (table.get(order) != null) {
      changes.add(new StoreCommand.Delete(Origin.NONE, order));
    }
    Bytes policy = Bytes.utf8(SharedConfiguration.ROOT + directory + BackupPolicy.PATH);
    BackupHold hold = table.get(policy) == null ? BackupHold.CONFIRMED : BackupHold.UNCONFIRMED;
    changes.add(put(directory, Key.BACKUP_HOLD, hold.encode()));
    changes.add(put(directory, Key.RESTORED, restore));
    return changes;
  }

  private static StoreCommand put(String directory, Key key, String value) {
    return new StoreCommand.Put(
        Origin.NONE, Bytes.utf8(ClusterState.ROOT + directory + key.path()), Bytes.utf8(value));
  }
}
