package org.rale.clusterdb;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The files that a {@link Salvage} leaves behind, and what they mean for the next start (S-21).
 *
 * <p>{@code --restore FILE --replace} sets both the saved file and any cluster.db aside.
 */
public final class LostFile {
  /** The node's complete state. */
  public static final String SAVED = "cluster.db.saved";

  /** An empty file that exists from the beginning of a save until its successful end. */
  public static final String MARKER = "cluster.db.lost";

  static final String CHOICE =
      "To continue with the saved data, move cluster.db out of the directory and start the"
          + " node. To discard that data, which is safe only if the cluster has no other"
          + " member, move "
          + SAVED
          + " away instead.";

  static final String REPAIR =
      "move any cluster.db away and start raled with --rejoin, or with --restore if it is the only"
          + " member.";

  private LostFile() {}

  static void mark(Storage storage) throws IOException {
    try (Storage.StorageFile marker = storage.open(MARKER, true)) {
      marker.sync();
    }
    storage.syncDirectory();
  }

  /** Removes the marker. The save or repair that makes this safe must be durable already. */
  public static void unmark(Storage storage) throws IOException {
    if (storage.exists(MARKER)) {
      storage.delete(MARKER);
      storage.syncDirectory();
    }
  }

  /** Renames a saved file to cluster.db, unless that name is taken. */
  static void putInPlace(Storage storage) throws IOException {
    if (storage.exists(SAVED) && !storage.exists(Layout.FILE)) {
      unmark(storage);
      storage.rename(SAVED, Layout.FILE);
      storage.syncDirectory();
    }
  }

  /**
   * Checks a data directory without changing or locking it.
   *
   * @throws ClusterDbException if a start there might lack acknowledged writes
   */
  public static void requireResolved(Path directory) throws ClusterDbException {
    requireNoConflict(directory);
    if (mayHave(directory, MARKER) && !mayHave(directory, SAVED)) {
      Path file = directory.resolve(Layout.FILE);
      throw ClusterDbException.refused(
          file.toString(),
          "file \"" + file + "\" was removed or changed while the node ran",
          "The node did not finish saving its data here, as " + MARKER + " shows.",
          "If its log names a saved file, move that into this directory. Otherwise " + REPAIR);
    }
  }

  /**
   * Checks that at most one file claims to hold the node's data.
   *
   * @throws ClusterDbException if the directory has both a saved file and a cluster.db
   */
  public static void requireNoConflict(Path directory) throws ClusterDbException {
    Path file = directory.resolve(Layout.FILE);
    if (mayHave(directory, SAVED) && Files.exists(file, NOFOLLOW_LINKS)) {
      throw ClusterDbException.refused(
          file.toString(),
          "file \"" + file + "\" may lack acknowledged writes",
          "It was replaced or changed while the node ran, and the node saved its data beside it as "
              + SAVED
              + ".",
          CHOICE);
    }
  }

  private static boolean mayHave(Path directory, String name) {
    return !Files.notExists(directory.resolve(name), NOFOLLOW_LINKS);
  }
}
