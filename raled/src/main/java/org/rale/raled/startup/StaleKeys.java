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
 * carried out long ago.
 */
final class StaleKeys {
  private static final Pattern SYSTEM =
      Pattern.compile(ClusterState.ROOT + "([\\w.-]{1,255}/)" + Key.SYSTEM.path());

  private StaleKeys() {}

  /**
   * Changes the source's table, and returns the source with its new last index.
   *
   * @param restore distinguishes this restore from all others
   */
  static NewCluster.Source mark(NewCluster.Source source, String restore) {
    DStore table = source.table();
    long index = source.index();
    for (Bytes key : table.keys(Bytes.utf8(ClusterState.ROOT), Integer.MAX_VALUE)) {
      Matcher system = SYSTEM.matcher(key.toText());
      if (system.matches()) {
        for (StoreCommand change : changes(table, system.group(1), restore)) {
          try {
            table.apply(++index, StoreCodec.encode(change));
          } catch (MalformedException e) {
            throw new IllegalStateException("every release knows PUT and DELETE", e);
          }
        }
      }
    }
    return new NewCluster.Source(
        source.identity(), index, source.term(), source.currentTerm(), source.membership(), table);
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
