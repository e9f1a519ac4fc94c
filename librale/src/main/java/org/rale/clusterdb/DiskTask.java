package org.rale.clusterdb;

import org.rale.dstore.FrozenStore;
import org.rale.raft.HardState;
import org.rale.raft.SnapshotMeta;

/**
 * A task for the disk thread. Tasks are carried out in order, and each is durable when it is done.
 */
public sealed interface DiskTask {
  /** Returns the number by which the outcome is reported. It rises from task to task. */
  long sequence();

  record Write(long sequence, Batch batch) implements DiskTask {}

  /**
   * Makes the node a member of a cluster that it joins or founds. The cluster id, term, vote and
   * first entries become durable in one step. The node was in no cluster before.
   */
  record Join(long sequence, long clusterId, Batch batch) implements DiskTask {}

  /** Records that the node must not serve its cluster, see {@link Founding#CONTESTED}. */
  record MarkContested(long sequence) implements DiskTask {}

  /** Replaces the {@link MovesFile}. */
  record StoreMoves(long sequence, MovesFile file) implements DiskTask {}

  /**
   * Dissolves the node's cluster of one, which has never stored anything. The node is then in no
   * cluster.
   */
  record Dissolve(long sequence) implements DiskTask {}

  /**
   * Rewrites the file: this snapshot, and the log after it. Later tasks are carried out meanwhile.
   * The task is done when the new file has replaced the old one.
   */
  record Compact(long sequence, SnapshotMeta meta, FrozenStore store) implements DiskTask {}

  /** Rewrites the file: this snapshot, which came from the leader, and no log. Later tasks wait. */
  record Install(long sequence, SnapshotMeta meta, FrozenStore store, HardState hardState)
      implements DiskTask {}
}
