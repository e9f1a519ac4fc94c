package org.rale.dstore;

import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/**
 * An image of the store at one log index. Later changes don't affect it, and other threads may read
 * it.
 *
 * <p>It shares rows, keys and sessions with the store. While it is reachable, everything that was
 * overwritten or deleted since stays in memory.
 */
public final class FrozenStore {
  private final long index;
  private final long revision;
  private final int format;
  private final long stateHash;
  private final long liveBytes;
  private final long forgottenThrough;
  private final long compactedRevision;
  private final long lastLeaseId;
  private final FrozenTable table;
  private final Session[] sessions;
  private final @Nullable List<PastEntry> history;

  FrozenStore(
      long index,
      long revision,
      int format,
      long stateHash,
      long liveBytes,
      long forgottenThrough,
      long compactedRevision,
      long lastLeaseId,
      FrozenTable table,
      Session[] sessions,
      @Nullable List<PastEntry> history) {
    this.index = index;
    this.revision = revision;
    this.format = format;
    this.stateHash = stateHash;
    this.liveBytes = liveBytes;
    this.forgottenThrough = forgottenThrough;
    this.compactedRevision = compactedRevision;
    this.lastLeaseId = lastLeaseId;
    this.table = table;
    this.sessions = sessions;
    this.history = history;
  }

  /** Returns the last log index whose command is in the image. */
  public long index() {
    return index;
  }

  /** Returns {@link DStore#format} at that index. */
  public int format() {
    return format;
  }

  /** Returns {@link DStore#stateHash} at that index. */
  public long stateHash() {
    return stateHash;
  }

  /** Returns {@link DStore#liveBytes} at that index. */
  public long liveBytes() {
    return liveBytes;
  }

  /** Returns the number of keys. */
  public int size() {
    return table.size();
  }

  /**
   * Returns the image in pieces of about {@code pieceBytes}, for {@link ImageReader#add}. The same
   * state gives the same pieces on every node, apart from those of history.
   *
   * <p>A piece is longer than {@code pieceBytes} only if a single item, session or part of a lease
   * is, and never longer than {@code pieceBytes} + {@link StoreLimits#MAX_VALUE_BYTES} + 2,048.
   * Pieces are created on demand. Each call returns a new iterator, which only one thread may use.
   *
   * @param pieceBytes at least 1
   */
  public Iterator<Bytes> pieces(int pieceBytes) {
    ImagePieces pieces = image(pieceBytes);
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return pieces.hasNext();
      }

      @Override
      public Bytes next() {
        return pieces.next().toBytes();
      }
    };
  }

  /**
   * Returns the same pieces as {@link #pieces}, but without copying them: each one is valid until
   * the next is requested.
   */
  public ImagePieces image(int pieceBytes) {
    return new ImagePieces(this, pieceBytes);
  }

  long revision() {
    return revision;
  }

  long forgottenThrough() {
    return forgottenThrough;
  }

  long compactedRevision() {
    return compactedRevision;
  }

  long lastLeaseId() {
    return lastLeaseId;
  }

  /** Returns the rows, sorted by key. */
  RowCursor rows() {
    return new RowCursor(table);
  }

  Session[] sessions() {
    return sessions;
  }

  /** Returns the entries of the sparse history; null if the image is without it. */
  @Nullable List<PastEntry> history() {
    return history;
  }

  /** Returns the leases, sorted by id. */
  Lease[] leases() {
    return table.leases();
  }
}
