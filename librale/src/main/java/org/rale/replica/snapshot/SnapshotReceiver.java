package org.rale.replica.snapshot;

import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.MalformedException;
import org.rale.dstore.DStore;
import org.rale.dstore.ImageReader;
import org.rale.raft.Message.SnapshotPiece;
import org.rale.raft.SnapshotMeta;

/** Puts the pieces of one snapshot together, in order, into a table. */
final class SnapshotReceiver {
  private final int from;
  private long movedAt;
  private final SnapshotMeta meta;
  private final ImageReader loader = ImageReader.incremental();
  private final CRC32C hash = new CRC32C();
  private int next;
  private @Nullable DStore table;

  SnapshotReceiver(int from, SnapshotMeta meta, long now) {
    this.from = from;
    this.movedAt = now;
    this.meta = meta;
  }

  SnapshotMeta meta() {
    return meta;
  }

  /** The tick in which the last piece was taken. */
  long movedAt() {
    return movedAt;
  }

  /** The number of the piece that is wanted next. */
  int next() {
    return next;
  }

  /** The finished table; null until the last piece has come. */
  @Nullable DStore table() {
    return table;
  }

  /** The memory that the pieces so far take, in bytes. */
  long heapBytes() {
    return loader.heapBytes();
  }

  boolean isPartOf(int sender, SnapshotMeta other) {
    return sender == from && other.equals(meta);
  }

  /**
   * Whether the sender has begun the same snapshot again, after a link broke. It is at its first
   * pieces then, and can't go on where this node is. Without a new beginning, the first piece comes
   * twice only as long as it is in the sender's window.
   */
  boolean isBegunAnewBy(SnapshotPiece piece) {
    return piece.piece() == 0 && next > SnapshotSender.WINDOW;
  }

  /**
   * Takes the piece if it is the next one. All others are late or early, and will be asked for
   * again.
   *
   * @throws MalformedException if the pieces so far don't have the hash that the sender states, or
   *     are no table at the snapshot's index
   */
  void take(SnapshotPiece piece, long now) throws MalformedException {
    if (piece.piece() != next || table != null) {
      return;
    }
    movedAt = now;
    byte[] content = piece.data().shared();
    hash.update(content, 0, content.length);
    if (hash.getValue() != piece.hash()) {
      throw new MalformedException(
          "piece " + next + " of the snapshot at index " + meta.index() + " has a different hash");
    }
    loader.add(piece.data());
    next++;
    if (piece.last()) {
      DStore store = loader.finish();
      if (store.appliedIndex() != meta.index()) {
        throw new MalformedException(
            "a table at index " + store.appliedIndex() + " in a snapshot of " + meta.index());
      }
      table = store;
    }
  }
}
