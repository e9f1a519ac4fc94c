package org.rale.clusterdb;

import java.io.IOException;
import org.rale.dstore.FrozenStore;
import org.rale.dstore.ImagePieces;
import org.rale.raft.HardState;
import org.rale.raft.SnapshotMeta;
import org.rale.wire.Identity;

/**
 * Writes a new cluster.db and replaces the old one with it in one step (S-04):
 *
 * <ol>
 *   <li>It writes the frames, and after them the header.
 *   <li>It syncs the file.
 *   <li>It renames the file to cluster.db.
 *   <li>It syncs the directory.
 * </ol>
 *
 * <p>A power loss leaves either the old file or the new one, and both are complete.
 *
 * <p>The header comes last, and says where the sealed part ends. So a file without a good header
 * never got the name cluster.db from a node, and damage in the sealed part is never a torn tail.
 */
final class Rewrite {
  private static final long SYNC_BYTES = 4 << 20;
  private static final long STEP_BYTES = 1 << 20;

  private final Storage storage;
  private final Identity identity;
  private final long salt;
  private final FrameWriter writer;
  private long syncedTo = Layout.HEADER_BYTES;
  private long snapshotIndex;

  private Rewrite(Storage storage, Identity identity, long salt, FrameWriter writer) {
    this.storage = storage;
    this.identity = identity;
    this.salt = salt;
    this.writer = writer;
  }

  static Rewrite begin(Storage storage, Identity identity, long salt) throws IOException {
    deleteLeftOver(storage);
    Storage.StorageFile file = storage.open(Layout.NEW_FILE, true);
    return new Rewrite(
        storage, identity, salt, new FrameWriter(file, salt, Layout.HEADER_BYTES, 0));
  }

  /** Deletes a new file that a crash left incomplete. The old file holds the same data. */
  static void deleteLeftOver(Storage storage) throws IOException {
    if (storage.exists(Layout.NEW_FILE)) {
      storage.delete(Layout.NEW_FILE);
    }
  }

  FrameWriter writer() {
    return writer;
  }

  /** Writes the whole first batch. */
  void writeSnapshot(SnapshotMeta meta, HardState hardState, FrozenStore table) throws IOException {
    beginSnapshot(meta, hardState);
    ImagePieces pieces = table.image(Layout.PIECE_BYTES);
    while (!writePieces(pieces, STEP_BYTES)) {
      syncSometimes();
    }
  }

  /** Begins the first batch, which holds the snapshot. */
  void beginSnapshot(SnapshotMeta meta, HardState hardState) throws IOException {
    snapshotIndex = meta.index();
    writer.begin();
    writer.snapshotMeta(meta);
    writer.hardState(hardState);
  }

  /**
   * Writes pieces of the table, about as many bytes as given. Returns true when the last piece is
   * written and the batch has ended.
   */
  boolean writePieces(ImagePieces pieces, long bytes) throws IOException {
    long end = writer.position() + bytes;
    while (pieces.hasNext()) {
      if (writer.position() >= end) {
        return false;
      }
      writer.snapshotPiece(pieces.next());
    }
    endSnapshot();
    return true;
  }

  /**
   * Ends the first batch. For a snapshot without a table, call this right after {@link
   * #beginSnapshot}.
   */
  void endSnapshot() throws IOException {
    writer.end(snapshotIndex);
  }

  /**
   * Syncs every few megabytes, so that the disk never has much to write at once. This keeps the
   * last sync short, and those of batches that are written to the old file meanwhile.
   */
  void syncSometimes() throws IOException {
    if (writer.position() - syncedTo >= SYNC_BYTES) {
      writer.flush();
      writer.file().sync();
      syncedTo = writer.position();
    }
  }

  /**
   * Completes the new file and replaces the old one with it. Returns the writer, which can append
   * further batches.
   */
  FrameWriter seal() throws IOException {
    finish();
    publish();
    return writer;
  }

  /** Completes the file and makes it durable, still under its temporary name. */
  void finish() throws IOException {
    writer.flush();
    Header header = new Header(Layout.FORMAT_VERSION, identity, salt, writer.position());
    writer.file().write(0, header.encode());
    writer.file().sync();
  }

  /** Gives the finished file its final name, durably. */
  void publish() throws IOException {
    storage.rename(Layout.NEW_FILE, Layout.FILE);
    storage.syncDirectory();
  }

  /** Returns the exception for an entry of the old file that can't be read. */
  ClusterDbException damaged(long offset, String fault) {
    return ClusterDbException.damaged(
        storage.describe(Layout.FILE),
        identity.nodeId(),
        offset,
        "A log entry was to be copied from there: " + fault + ".");
  }

  void abandon() throws IOException {
    writer.file().close();
    deleteLeftOver(storage);
  }
}
