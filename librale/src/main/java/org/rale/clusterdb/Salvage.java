package org.rale.clusterdb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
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
 * <p>The empty file {@code cluster.db.lost} marks an unfinished save. If space, descriptors or
 * memory are lacking, the node retries every second until it succeeds; after 20 attempts it also
 * tries {@code /run/rale}, or without systemd the temporary directory. It goes there at once if the
 * data directory can't be written for another reason.
 *
 * @param entries the log after the snapshot, committed or not
 */
public record Salvage(
    Identity identity,
    HardState hardState,
    SnapshotMeta snapshot,
    FrozenStore table,
    List<Entry> entries) {
  /** A recursive deletion that is still running may take the new file too. */
  private static final int ATTEMPTS = 3;

  /**
   * After this many pauses a temporary directory will do, because a service manager kills a process
   * that takes too long to stop.
   */
  private static final int PAUSES_BEFORE_FALLBACK = 20;

  /** Waits about a second for a resource. */
  @FunctionalInterface
  public interface Pause {
    /** Returns false if the save is to be given up. */
    boolean await(Lack lack, String failure);
  }

  /** Locks a directory to save in. */
  @FunctionalInterface
  interface Place {
    Storage open() throws IOException, ClusterDbException;
  }

  /**
   * Saves the state in the data directory, which is created if necessary, or else in a temporary
   * one. This may be the only copy, so a {@link Lack} is waited out, however long it lasts (S-03).
   *
   * @param directory must not be locked
   * @return a message that says where the data is and what to do
   */
  public String save(Path directory, RandomGenerator random, Pause pause) {
    return save(() -> FileStorage.lockDirectory(directory), new Temporary(), random, pause);
  }

  String save(Place home, Place fallback, RandomGenerator random, Pause pause) {
    int failures = 0;
    int pauses = 0;
    while (true) {
      String problem;
      Optional<Lack> lack;
      try (Storage storage = home.open()) {
        return saveAtHome(storage, random);
      } catch (IOException | ClusterDbException e) {
        problem = "The data can't be saved in the data directory: " + e.getMessage() + ".";
        lack = Lack.toldBy(e.toString());
      }
      if (lack.isEmpty() && ++failures < ATTEMPTS) {
        continue;
      }
      if (lack.isEmpty() || pauses >= PAUSES_BEFORE_FALLBACK) {
        try (Storage storage = fallback.open()) {
          write(storage, random);
          return problem
              + " Move \""
              + storage.describe(LostFile.SAVED)
              + "\" into the data directory before the next start or reboot. If that file is gone, "
              + LostFile.REPAIR;
        } catch (IOException | ClusterDbException e) {
          problem += " Nor can it be saved elsewhere: " + e.getMessage() + ".";
          lack = lack.or(() -> Lack.toldBy(e.toString()));
        }
      }
      if (lack.isEmpty() || !pause.await(lack.get(), problem)) {
        return problem + " This node has lost acknowledged writes: " + LostFile.REPAIR;
      }
      pauses++;
    }
  }

  private String saveAtHome(Storage storage, RandomGenerator random) throws IOException {
    LostFile.mark(storage);
    write(storage, random);
    LostFile.unmark(storage);
    return "The node has saved all its data as \""
        + storage.describe(LostFile.SAVED)
        + "\". "
        + (storage.exists(Layout.FILE)
            ? LostFile.CHOICE
            : "Start the node to continue with that file. If you are moving the data directory,"
                + " first move that file over the cluster.db in the new one. Never start the node"
                + " with the former file.");
  }

  /** One directory for all attempts, created when it is first needed. */
  private static final class Temporary implements Place {
    private @Nullable Path directory;

    @Override
    public Storage open() throws IOException, ClusterDbException {
      if (directory == null) {
        // systemd deletes the private /tmp of a service when it stops.
        String parent =
            System.getenv().getOrDefault("RUNTIME_DIRECTORY", System.getProperty("java.io.tmpdir"));
        directory = Files.createTempDirectory(Path.of(parent), "rale-");
      }
      return FileStorage.lockDirectory(directory);
    }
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
      storage.rename(Layout.NEW_FILE, LostFile.SAVED);
      storage.syncDirectory();
    } finally {
      rewrite.abandon();
    }
  }
}
