package org.rale.clusterdb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.random.RandomGenerator;
import org.rale.dstore.FrozenStore;
import org.rale.raft.Entry;
import org.rale.raft.HardState;
import org.rale.raft.SnapshotMeta;
import org.rale.wire.Identity;

/**
 * The memory of a node that has stopped because it lost its file (S-21). It includes every vote and
 * entry that the node has acknowledged, so the node may start from it as the same member.
 *
 * <p>It is saved under a name of its own, because whoever removed cluster.db may be about to put
 * another file there.
 *
 * @param entries the log after the snapshot, committed or not
 */
public record Salvage(
    Identity identity,
    HardState hardState,
    SnapshotMeta snapshot,
    FrozenStore table,
    List<Entry> entries) {
  public static final String FILE = "cluster.db.saved";

  /** A recursive deletion that is still running may take the new file too. */
  private static final int ATTEMPTS = 3;

  /**
   * Saves the state in the data directory, which is created if necessary, or else in a temporary
   * one.
   *
   * @param directory must not be locked
   * @return the loss, with a message that says where the data is and what to do
   */
  public FileLostException save(FileLostException loss, Path directory, RandomGenerator random) {
    String message = loss.getMessage() + ". ";
    for (int attempt = 1; ; attempt++) {
      try (FileStorage storage = FileStorage.open(directory)) {
        write(storage, random);
        boolean vacant = !storage.exists(Layout.FILE);
        return new FileLostException(
            message
                + "The node has saved all its data as \""
                + storage.describe(FILE)
                + "\". "
                + (vacant
                    ? "The next start uses that file; never put the former one back."
                    : choice()),
            vacant);
      } catch (IOException | ClusterDbException e) {
        if (attempt == ATTEMPTS) {
          return new FileLostException(
              message
                  + "The data can't be saved in that directory: "
                  + e.getMessage()
                  + ". "
                  + saveElsewhere(random),
              /* restartable= */ false);
        }
      }
    }
  }

  private String saveElsewhere(RandomGenerator random) {
    String repair = "start raled with --rejoin, or restore a backup if it is the only member.";
    try (FileStorage storage = FileStorage.open(temporaryDirectory())) {
      write(storage, random);
      return "Move \""
          + storage.describe(FILE)
          + "\" into the data directory before the next start or reboot. If that file is gone, "
          + repair;
    } catch (IOException | ClusterDbException e) {
      return "Nor can it be saved elsewhere: "
          + e.getMessage()
          + ". This node has lost acknowledged writes: "
          + repair;
    }
  }

  private static Path temporaryDirectory() throws IOException {
    // systemd deletes the private /tmp of a service when it stops.
    String parent =
        System.getenv().getOrDefault("RUNTIME_DIRECTORY", System.getProperty("java.io.tmpdir"));
    return Files.createTempDirectory(Path.of(parent), "rale-");
  }

  private void write(Storage storage, RandomGenerator random) throws IOException {
    Rewrite rewrite = Rewrite.begin(storage, identity, random.nextLong());
    try {
      rewrite.writeSnapshot(snapshot, hardState, table);
      if (!entries.isEmpty()) {
        FrameWriter writer = rewrite.writer();
        writer.begin();
        for (Entry entry : entries) {
          writer.entry(entry);
        }
        writer.end(snapshot.index());
      }
      rewrite.finish();
      storage.rename(Layout.NEW_FILE, FILE);
      storage.syncDirectory();
    } finally {
      rewrite.abandon();
    }
  }

  /**
   * Renames a saved file to cluster.db, if there is one.
   *
   * @throws ClusterDbException if that name is taken
   */
  static void putInPlace(Storage storage) throws IOException, ClusterDbException {
    if (!storage.exists(FILE)) {
      return;
    }
    if (storage.exists(Layout.FILE)) {
      throw conflict(storage.describe(Layout.FILE));
    }
    storage.rename(FILE, Layout.FILE);
    storage.syncDirectory();
  }

  /** Returns the refusal of a cluster.db at this path that has a saved file beside it. */
  public static ClusterDbException conflict(String file) {
    return ClusterDbException.refused(
        file,
        "file \"" + file + "\" may lack acknowledged writes",
        "It was replaced or changed while the node ran, and the node saved its data beside it as "
            + FILE
            + ".",
        choice());
  }

  private static String choice() {
    return "To continue with the saved data, move cluster.db out of the directory and start the"
        + " node. To discard that data, which is safe only if the cluster has no other"
        + " member, move "
        + FILE
        + " away instead.";
  }
}
