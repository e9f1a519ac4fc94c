package org.rale.clusterdb;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.rale.dstore.DStore;
import org.rale.raft.HardState;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.SnapshotMeta;
import org.rale.wire.Identity;

/**
 * Makes a new cluster of one node from the table of an old cluster: from a backup, or from the file
 * of a node that has permanently lost its majority. The node must not be running, and the caller
 * must have locked its directory.
 *
 * <ul>
 *   <li>The new file holds one snapshot, as of the last entry. So every entry of the old log counts
 *       as committed, because any of them may have been acknowledged.
 *   <li>Cluster id and incarnation are new, so the members of the old cluster refuse this node
 *       (S-06).
 *   <li>The log continues after the source's index, in a higher term. The caller moves that index
 *       beyond a {@link RevisionGap} first, so that no revision repeats.
 *   <li>The file is written by a {@link Rewrite}: a crash leaves the old file or the new one.
 * </ul>
 */
public final class NewCluster {

  /**
   * The data that the new cluster begins with.
   *
   * @param identity the identity in the old file; the node id is 0 if that is a backup
   * @param index the index of the last entry
   * @param term the term of the last entry
   * @param currentTerm the highest term that the file knows
   * @param membership the last membership in the file
   * @param table the table as of {@code index}
   */
  public record Source(
      Identity identity,
      long index,
      long term,
      long currentTerm,
      Membership membership,
      DStore table) {}

  private NewCluster() {}

  /**
   * Reads the node's own file without changing it.
   *
   * @throws ClusterDbException if there is no such file, if it is damaged, is a backup or belongs
   *     to another node, if the node is in no cluster, or if it is a majority by itself and not
   *     {@linkplain Founding#CONTESTED contested} or superseded
   */
  public static Source ofLostMajority(Storage storage, int nodeId, Opening opening)
      throws IOException, ClusterDbException {
    String name = storage.describe(Layout.FILE);
    if (!storage.exists(Layout.FILE)) {
      throw ClusterDbException.refused(
          name,
          "there is no file \"" + name + "\"",
          "A new cluster is created from the data of a node of the old cluster.",
          "Name the data directory of a node that was in the cluster, or restore a backup with"
              + " --restore.");
    }
    Source source;
    try (ClusterDbFile file = ClusterDbFile.open(storage.open(Layout.FILE, false), name)) {
      if (file.isBackup()) {
        throw ClusterDbException.backup(name);
      }
      int owner = file.identity().nodeId();
      if (owner != nodeId) {
        throw ClusterDbException.foreign(name, owner, nodeId);
      }
      source = read(file, opening);
    }
    if (!source.identity().inCluster()) {
      throw ClusterDbException.refused(
          name,
          "file \"" + name + "\" belongs to no cluster",
          "Node " + nodeId + " never joined one, so it has no majority to lose.",
          "Start it without --force-new-cluster.");
    }
    if (source.membership().voters().equals(List.of(nodeId))
        && !Founding.isContested(storage, source.identity())
        && MovesFile.read(storage, source.identity()).verdict() == null) {
      throw ClusterDbException.refused(
          name,
          "node " + nodeId + " is the only voting member of its cluster",
          "It is a majority by itself, in cluster " + hex(source.identity().clusterId()) + ".",
          "Start it without --force-new-cluster; if the option was used before, remove it.");
    }
    return source;
  }

  /**
   * Reads a backup for a node whose directory has no cluster.db yet.
   *
   * @throws ClusterDbException if the directory has a cluster.db, or if the path leads to a damaged
   *     backup or to something else
   */
  public static Source ofBackup(Storage storage, Path path) throws IOException, ClusterDbException {
    requireNoFile(storage);
    try (ClusterDbFile file = ClusterDbFile.open(path)) {
      return ofBackup(path, file, Opening.WHOLE);
    }
  }

  /**
   * Reads and checks all of a backup.
   *
   * @param path names the file in messages
   * @throws ClusterDbException if it is a damaged backup or something else, or if its data does not
   *     fit into the memory that {@code opening} allows
   */
  public static Source ofBackup(Path path, ClusterDbFile file, Opening opening)
      throws IOException, ClusterDbException {
    if (!file.isBackup()) {
      throw ClusterDbException.refused(
          path.toString(),
          "file \""
              + path
              + "\" is not a backup, but the cluster.db of node "
              + file.identity().nodeId(),
          "A backup holds only committed data; the file of a node may not.",
          "Use a file that ralectrl BACKUP wrote. If this file is all that is left, put"
              + " it into its node's data directory and use --force-new-cluster.");
    }
    return read(file, opening);
  }

  /**
   * @throws ClusterDbException if the directory has a cluster.db
   */
  public static void requireNoFile(Storage storage) throws IOException, ClusterDbException {
    String name = storage.describe(Layout.FILE);
    if (storage.exists(Layout.FILE)) {
      throw ClusterDbException.refused(
          name,
          "file \"" + name + "\" already exists",
          "A restore never overwrites an existing file.",
          "If the backup was restored before, start without --restore. Otherwise add --replace,"
              + " which sets the file aside.");
    }
  }

  private static Source read(ClusterDbFile file, Opening opening)
      throws IOException, ClusterDbException {
    Survey survey = file.load(opening);
    @Nullable ClusterDbException damage = survey.damage();
    if (damage != null) {
      throw damage;
    }
    Survey.Held held = survey.held();
    if (held == null) {
      throw new IllegalStateException("a valid file without a snapshot");
    }
    return new Source(
        file.identity(),
        held.lastIndex(),
        held.snapshot().term(),
        held.hardState().term(),
        held.membership(),
        held.table());
  }

  /**
   * Writes the new cluster.db durably. It replaces the old one, if there is one.
   *
   * @param self the only member, with the addresses from the configuration. Its incarnation is
   *     ignored, and a new one is drawn
   * @param random draws the ids and the salt
   * @return the node's new identity
   */
  public static Identity write(Storage storage, Source source, Member self, RandomGenerator random)
      throws IOException {
    Identity identity =
        new Identity(
            drawOtherThan(source.identity().clusterId(), random),
            self.id(),
            drawOtherThan(source.identity().incarnation(), random));
    Member member =
        new Member(
            self.id(),
            self.name(),
            self.host(),
            self.ralePort(),
            self.dstorePort(),
            identity.incarnation(),
            /* voter= */ true);
    Rewrite rewrite = Rewrite.begin(storage, identity, random.nextLong());
    rewrite.writeSnapshot(
        new SnapshotMeta(source.index(), source.term(), new Membership(List.of(member))),
        new HardState(Math.max(source.term(), source.currentTerm()) + 1, 0),
        source.table().freeze());
    rewrite.seal().file().close();
    return identity;
  }

  private static long drawOtherThan(long old, RandomGenerator random) {
    long drawn = random.nextLong();
    while (drawn == 0 || drawn == old) {
      drawn = random.nextLong();
    }
    return drawn;
  }

  /** Returns a cluster id in the form that STATUS and the logs show. */
  public static String hex(long id) {
    return String.format(Locale.ROOT, "%016x", id);
  }
}
