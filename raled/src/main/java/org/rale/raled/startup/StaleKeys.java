package org.rale.raled.startup;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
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
 * other keys without it.
 */
final class StaleKeys {
  private static final Pattern SYSTEM =
      Pattern.compile("(" + ClusterState.ROOT + "[\\w.-]{1,255}/)" + Key.SYSTEM.path());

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
        Bytes mark = Bytes.utf8(system.group(1) + Key.RESTORED.path());
        try {
          table.apply(
              ++index,
              StoreCodec.encode(new StoreCommand.Put(Origin.NONE, mark, Bytes.utf8(restore))));
        } catch (MalformedException e) {
          throw new IllegalStateException("every release knows PUT", e);
        }
      }
    }
    return new NewCluster.Source(
        source.identity(), index, source.term(), source.currentTerm(), source.membership(), table);
  }
}
