package org.rale.clusterdb;

import java.io.Closeable;
import java.io.IOException;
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
 * The file that holds everything a node must remember across restarts.
 *
 * <p>It is not thread-safe. After {@link #open} only the disk thread uses it, and that thread must
 * never be interrupted (S-18):
 *
 * <pre>{@code
 * for (;;) {
 *   task = compacting() ? queue.poll() : queue.take();
 *   if (task != null) perform(task);       // durable when it returns; a Compact has only begun
 *   if (compacting() && step()) ...        // the Compact is done
 * }
 * }</pre>
 *
 * <p>Any exception except {@link NoRoomException} is final. After a failed write or sync nobody
 * knows what the disk holds, and the kernel may report success if the sync is tried again (S-03).
 * Every later call throws IllegalStateException. The process must halt; the next start finds out
 * what is in the file.
 */
public final class ClusterDb implements Closeable {

  private final Storage storage;
  private final RandomGenerator random;
  private final Appender appender;

  private Identity identity;
  private long snapshotIndex;
  private @Nullable Compaction compaction;
  private @Nullable FrameReader reader;
  private @Nullable Throwable failure;

  /** An opened file, and what it held. */
  public record Opened(ClusterDb db, Recovered recovered) {}

  private ClusterDb(
      Storage storage, RandomGenerator random, Recovery.Result found, FrameWriter writer) {
    this.storage = storage;
    this.random = random;
    this.identity = found.header().identity();
    this.snapshotIndex = found.replay().snapshot().index();
    this.appender = new Appender(found, writer, this::dropCompaction);
  }

  /**
   * Opens the file as {@link #open(Storage, int, RandomGenerator, Opening)} does, and keeps the
   * whole log in memory.
   */
  public static Opened open(Storage storage, int nodeId, RandomGenerator random)
      throws IOException, ClusterDbException {
    return open(storage, nodeId, random, Opening.WHOLE);
  }

  /**
   * Opens the node's cluster.db, or creates it if the directory has none. The caller closes the
   * storage after this.
   *
   * @param random draws the incarnation of a new node, and the salts of files
   * @throws ClusterDbException if the node must not start with this file
   */
  public static Opened open(Storage storage, int nodeId, RandomGenerator random, Opening opening)
      throws IOException, ClusterDbException {
    boolean created = !storage.exists(Layout.FILE);
    if (created) {
      create(storage, nodeId, random).close();
    }
    Storage.StorageFile file = storage.open(Layout.FILE, false);
    try {
      Recovery.Result found = Recovery.run(file, storage.describe(Layout.FILE), nodeId, opening);
      Founding.dropStaleMarker(storage, found.header().identity());
      Rewrite.deleteLeftOver(storage);
      // The file may just have been renamed, and like its last batch, that rename may not be
      // durable yet.
      storage.syncDirectory();
      Header header = found.header();
      FrameWriter writer = new FrameWriter(file, header.salt(), found.end(), found.batch());
      Replay replay = found.replay();
      return new Opened(
          new ClusterDb(storage, random, found, writer),
          new Recovered(
              header.identity(),
              replay.hardState(),
              replay.snapshot(),
              found.use(),
              replay.store(),
              found.trailing().base(),
              found.trailing().entries(),
              created,
              found.cutBytes(),
              Founding.isContested(storage, header.identity()),
              MovesFile.read(storage, header.identity())));
    } catch (Throwable e) {
      file.close();
      throw e;
    }
  }

  private static Storage.StorageFile create(Storage storage, int nodeId, RandomGenerator random)
      throws IOException {
    long incarnation;
    do {
      incarnation = random.nextLong();
    } while (incarnation == 0);
    Rewrite rewrite =
        Rewrite.begin(storage, new Identity(0, nodeId, incarnation), random.nextLong());
    rewrite.beginSnapshot(SnapshotMeta.NONE, HardState.INITIAL);
    rewrite.endSnapshot();
    return rewrite.seal().file();
  }

  public Identity identity() {
    return identity;
  }

  /** Returns how many bytes of the file are in use. */
  public long bytes() {
    return appender.writer().position();
  }

  /**
   * Carries out a task, which is durable on return. A Compact only begins here: {@link #step}
   * continues it, and other tasks may come in between. An Install drops a compaction in progress,
   * because its snapshot is newer. So does a Write that needs the disk space.
   *
   * @throws NoRoomException if the disk is full, or the system lacks another resource. The task has
   *     had no effect, and may be tried again
   */
  public void perform(DiskTask task) throws IOException {
    requireAlive();
    HardState formerState = appender.hardState();
    long formerCommit = appender.commit();
    try {
      switch (task) {
        case DiskTask.Write(_, Batch batch) -> write(batch);
        case DiskTask.Join(_, long clusterId, Batch batch) -> join(clusterId, batch);
        case DiskTask.MarkContested _ -> markContested();
        case DiskTask.StoreMoves(_, MovesFile moves) -> storeMoves(moves);
        case DiskTask.Dissolve _ -> dissolve();
        case DiskTask.Compact compact -> beginCompaction(compact.meta(), compact.store());
        case DiskTask.Install install ->
            install(install.meta(), install.store(), install.hardState());
      }
    } catch (NoRoomException e) {
      appender.rollBack(formerState, formerCommit);
      throw e;
    } catch (Throwable e) {
      failure = e;
      throw e;
    }
  }

  /** Returns whether a compaction is in progress, so that {@link #step} should be called. */
  public boolean compacting() {
    return compaction != null;
  }

  /**
   * Continues the compaction by about a megabyte. Returns true when it is done and the new file has
   * replaced the old one.
   *
   * @throws ClusterDbException if an entry that must be copied to the new file can't be read any
   *     more
   * @throws NoRoomException if there was no room for the new file; the compaction has been dropped
   */
  public boolean step() throws IOException, ClusterDbException {
    requireAlive();
    Compaction running = compaction;
    if (running == null) {
      throw new IllegalStateException("no compaction is under way");
    }
    try {
      return advance(running);
    } catch (NoRoomException e) {
      throw e;
    } catch (Throwable e) {
      failure = e;
      throw e;
    }
  }

  private boolean advance(Compaction running) throws IOException, ClusterDbException {
    FrameReader old = reader == null ? appender.writer().reader() : reader;
    reader = old;
    try {
      if (!running.step(
          old,
          appender.writer().position(),
          appender.positions(),
          appender.hardState(),
          appender.commit())) {
        return false;
      }
      switchTo(running.rewrite(), running.meta(), running.positions());
    } catch (ResourceExhaustedException e) {
      // Only the new file was written, and nothing is written after its rename, so the old file is
      // intact.
      long written = running.rewrite().writer().position();
      dropCompaction();
      throw new NoRoomException(bytes(), written, e);
    }
    compaction = null;
    reader = null;
    return true;
  }

  /**
   * Checks that the next start would find the file as it was written. Unlike the other methods,
   * this may be called after a failure, to learn its cause.
   *
   * @throws FileLostException if another program has removed or changed the file
   */
  public void verify() throws IOException {
    Optional<String> change = storage.outsideChange(Layout.FILE);
    if (change.isPresent()) {
      throw new FileLostException(change.get());
    }
  }

  /** Closes the file without a sync: what was not durable before stays so. */
  @Override
  public void close() throws IOException {
    if (compaction != null) {
      compaction.rewrite().writer().file().close();
    }
    appender.writer().file().close();
  }

  private void write(Batch batch) throws IOException {
    List<Entry> entries = batch.entries();
    if (batch.hardState() == null && entries.isEmpty()) {
      return;
    }
    long start = bytes();
    appender.write(batch);
    if (compaction != null && entries.isEmpty()) {
      compaction.batchWritten(bytes() - start);
    } else if (compaction != null) {
      compaction.batchWritten(entries.getFirst().index(), bytes() - start);
    }
  }

  /** Returns whether a compaction was in progress. */
  private boolean dropCompaction() throws IOException {
    if (compaction == null) {
      return false;
    }
    compaction.rewrite().abandon();
    compaction = null;
    reader = null;
    return true;
  }

  private void join(long clusterId, Batch batch) throws IOException {
    if (clusterId == 0
        || identity.inCluster()
        || appender.positions().last() != 0
        || compaction != null) {
      throw new IllegalStateException(identity + " can't join cluster " + clusterId);
    }
    Identity joined = identity.inCluster(clusterId);
    EntryPositions index = new EntryPositions(1);
    replace(
        joined,
        SnapshotMeta.NONE,
        index,
        rewrite -> {
          rewrite.beginSnapshot(SnapshotMeta.NONE, appender.hardState());
          rewrite.endSnapshot();
          appender.append(rewrite.writer(), index, batch);
        });
    identity = joined;
  }

  private void markContested() throws IOException {
    try {
      Founding.markContested(storage);
    } catch (ResourceExhaustedException e) {
      throw new NoRoomException(bytes(), e);
    }
  }

  private void storeMoves(MovesFile file) throws IOException {
    try {
      file.write(storage, identity);
    } catch (ResourceExhaustedException e) {
      throw new NoRoomException(bytes(), e);
    }
  }

  private void dissolve() throws IOException {
    if (!Founding.isFounder(identity) || compaction != null) {
      throw new IllegalStateException(identity + " can't dissolve its cluster");
    }
    Identity outside = identity.inCluster(0);
    appender.rollBack(HardState.INITIAL, 0);
    replace(
        outside,
        SnapshotMeta.NONE,
        new EntryPositions(1),
        rewrite -> {
          rewrite.beginSnapshot(SnapshotMeta.NONE, HardState.INITIAL);
          rewrite.endSnapshot();
        });
    identity = outside;
    Founding.dropStaleMarker(storage, identity);
    storage.syncDirectory();
  }

  private void beginCompaction(SnapshotMeta meta, FrozenStore store) throws IOException {
    if (compaction != null
        || meta.index() < snapshotIndex
        || meta.index() > appender.positions().last()) {
      throw new IllegalStateException(
          "a compaction at index "
              + meta.index()
              + " of a log from "
              + snapshotIndex
              + " to "
              + appender.positions().last()
              + (compaction == null ? "" : " while another is under way"));
    }
    requireIndex(meta, store);
    try {
      Rewrite rewrite = Rewrite.begin(storage, identity, random.nextLong());
      compaction = new Compaction(rewrite, meta, store, appender.hardState());
    } catch (ResourceExhaustedException e) {
      Rewrite.deleteLeftOver(storage);
      throw new NoRoomException(bytes(), 0, e);
    }
  }

  private void install(SnapshotMeta meta, FrozenStore store, HardState state) throws IOException {
    requireIndex(meta, store);
    dropCompaction();
    appender.install(state, meta.index());
    replace(
        identity,
        meta,
        new EntryPositions(meta.index() + 1),
        rewrite -> rewrite.writeSnapshot(meta, state, store));
  }

  /** Writes the content of a new file. */
  private interface Content {
    void write(Rewrite rewrite) throws IOException;
  }

  /** Writes a new file in one go, and replaces the old one with it. */
  private void replace(Identity owner, SnapshotMeta meta, EntryPositions index, Content content)
      throws IOException {
    Rewrite rewrite = null;
    try {
      rewrite = Rewrite.begin(storage, owner, random.nextLong());
      content.write(rewrite);
      switchTo(rewrite, meta, index);
    } catch (ResourceExhaustedException e) {
      // Only the new file grows, and nothing grows after its rename, so the old file is intact.
      if (rewrite == null) {
        Rewrite.deleteLeftOver(storage);
        throw new NoRoomException(bytes(), 0, e);
      }
      rewrite.abandon();
      throw new NoRoomException(bytes(), rewrite.writer().position(), e);
    }
  }

  /** Replaces the old file with the new one, and continues with that. */
  private void switchTo(Rewrite rewrite, SnapshotMeta meta, EntryPositions index)
      throws IOException {
    Storage.StorageFile old = appender.writer().file();
    appender.switchTo(rewrite.seal(), index);
    snapshotIndex = meta.index();
    old.close();
  }

  private static void requireIndex(SnapshotMeta meta, FrozenStore store) {
    if (store.index() != meta.index()) {
      throw new IllegalStateException(
          "a table as of index " + store.index() + " for a snapshot at " + meta.index());
    }
  }

  private void requireAlive() {
    if (failure != null) {
      throw new IllegalStateException(
          "file \"" + storage.describe(Layout.FILE) + "\" failed before, and is not used again",
          failure);
    }
  }
}
