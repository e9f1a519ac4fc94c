package org.rale.clusterdb;

import java.io.IOException;
import java.util.random.RandomGenerator;
import org.rale.wire.Identity;

/**
 * What a data directory records about a cluster that its node founded without any data (S-22).
 *
 * <p>The id of such a cluster says so itself: its lower half is a hash of its upper half and of the
 * founder's incarnation. Earlier releases, and {@link NewCluster}, draw the whole id at random.
 *
 * <p>The id is no secret, and leaves only 33 bits of the founder's incarnation to guess. Only a
 * shared secret or TLS therefore keeps a host from posing as the founder.
 */
public final class Founding {
  /** An empty file that exists once another cluster has claimed the founder as its member. */
  public static final String CONTESTED = "cluster.db.contested";

  private static final long FACTOR = 0x9e3779b97f4a7c15L;

  /** The number whose product with {@link #FACTOR} is 1, modulo 2^64. */
  private static final long INVERSE = 0xf1de83e19937733dL;

  private Founding() {}

  /** Draws the id of a cluster that this node founds without any data. */
  public static long drawClusterId(Identity founder, RandomGenerator random) {
    return signed(random.nextLong(), founder.incarnation());
  }

  /** Whether the node drew the id of its cluster with {@link #drawClusterId}. */
  public static boolean isFounder(Identity node) {
    return node.clusterId() == signed(node.clusterId(), node.incarnation());
  }

  /**
   * Returns the identity with another incarnation, which follows from the cluster's id alone. It
   * gives the same answer to {@link #isFounder}.
   */
  public static Identity disguise(Identity node) {
    long id = node.clusterId();
    long product = (isFounder(node) ? id : ~id) << 32 | 1;
    return new Identity(id, node.nodeId(), (id >>> 32) ^ (product * INVERSE));
  }

  /** Stored ids depend on this function, so it must never change. */
  private static long signed(long id, long incarnation) {
    long upper = id >>> 32;
    return (upper << 32) | (((upper ^ incarnation) * FACTOR) >>> 32) | 1;
  }

  static void markContested(Storage storage) throws IOException {
    try (Storage.StorageFile marker = storage.open(CONTESTED, true)) {
      marker.sync();
    }
    storage.syncDirectory();
  }

  static boolean isContested(Storage storage, Identity node) throws IOException {
    return isFounder(node) && storage.exists(CONTESTED);
  }

  /** Removes the marker of a cluster.db that has been replaced. The caller syncs the directory. */
  static void dropStaleMarker(Storage storage, Identity node) throws IOException {
    if (!isFounder(node) && storage.exists(CONTESTED)) {
      storage.delete(CONTESTED);
    }
  }
}
