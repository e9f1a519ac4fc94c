package org.rale.dstore;

import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;

/**
 * Writes the pieces of a frozen store's image, one at a time on demand. {@link ImageFormat}
 * describes them. Not thread-safe.
 */
public final class ImagePieces {
  private final FrozenStore store;
  private final int pieceBytes;
  private final RowCursor rows;
  private final ByteWriter piece;
  private int session;
  private int lease;

  /** How many keys of that lease were written, and the others. */
  private int leaseKeysWritten;

  private Iterator<Bytes> leaseKeys = Collections.emptyIterator();

  private int number;
  private boolean ended;

  /** The entries that are still to be written; null if no piece of history follows. */
  private @Nullable List<PastEntry> history;

  ImagePieces(FrozenStore store, int pieceBytes) {
    if (pieceBytes < 1) {
      throw new IllegalArgumentException("pieces of " + pieceBytes + " bytes");
    }
    this.store = store;
    this.pieceBytes = pieceBytes;
    this.rows = store.rows();
    this.history = store.history();
    this.piece = new ByteWriter();
  }

  public boolean hasNext() {
    return !ended;
  }

  /**
   * Returns the next piece, in a buffer that the next call overwrites. So a rewrite of the file
   * need not copy it.
   *
   * @throws NoSuchElementException after the last piece
   */
  public ByteWriter next() {
    if (ended) {
      throw new NoSuchElementException("no more pieces");
    }
    if (number == 0) {
      writeHead();
    } else if (rows.hasNext()) {
      writeRows();
    } else if (session < store.sessions().length) {
      writeSessions();
    } else if (lease < store.leases().length) {
      writeLeases();
    } else if (history != null) {
      writeHistory(history);
    } else {
      begin(ImageFormat.END);
      ended = true;
    }
    number++;
    return piece;
  }

  private void writeHead() {
    begin(ImageFormat.HEAD)
        .i64(store.index())
        .i64(store.forgottenThrough())
        .i32(store.size())
        .i32(store.sessions().length);
    if (store.format() >= ImageFormat.LEASES_SINCE_VERSION) {
      piece.i32(store.leases().length);
    }
    if (store.format() >= ImageFormat.COMPACTED_SINCE_VERSION) {
      piece.i64(store.compactedRevision());
    }
    if (store.format() >= StoreCodec.LEASE_IDS_FORMAT) {
      piece.i64(store.lastLeaseId());
    }
    if (store.format() >= StoreCodec.FORMAT_5) {
      piece.i64(store.revision());
    }
    piece.i64(store.stateHash());
  }

  private void writeRows() {
    begin(ImageFormat.ROWS);
    do {
      write(rows.next());
    } while (rows.hasNext() && fits(rows.bytes()));
  }

  private void write(Row written) {
    piece
        .u16(written.key().length)
        .raw(written.key(), 0, written.key().length)
        .i32(written.value().length)
        .raw(written.value(), 0, written.value().length)
        .i64(written.revision())
        .i64(written.createdRevision())
        .i64(written.version());
  }

  private void writeSessions() {
    Session[] sessions = store.sessions();
    begin(ImageFormat.SESSIONS);
    do {
      write(sessions[session++]);
    } while (session < sessions.length && fits(sessions[session].liveBytes()));
  }

  private void write(Session written) {
    piece
        .i64(written.client().high())
        .i64(written.client().low())
        .i64(written.forgottenBefore())
        .i64(written.lastUsed())
        .i64(written.floor())
        .i32(written.size());
    for (int i = 0; i < written.size(); i++) {
      piece.i64(written.sequence(i));
      OutcomeCodec.write(written.outcome(i), piece);
    }
  }

  private void writeLeases() {
    Lease[] leases = store.leases();
    begin(ImageFormat.LEASES);
    do {
      writePart(leases[lease]);
    } while (lease < leases.length && fits(leases[lease].liveBytes()));
  }

  private void writePart(Lease written) {
    if (leaseKeysWritten == 0) {
      leaseKeys = written.keys().iterator();
    }
    int count = Math.min(ImageFormat.LEASE_PART_KEYS, written.keys().size() - leaseKeysWritten);
    piece.i64(written.id()).i64(written.kind().pack(written.ttlMs())).i32(count);
    for (int i = 0; i < count; i++) {
      Bytes key = leaseKeys.next();
      piece.u16(key.length()).raw(key);
    }
    leaseKeysWritten += count;
    if (!leaseKeys.hasNext()) {
      leaseKeysWritten = 0;
      lease++;
    }
  }

  private void writeHistory(List<PastEntry> rest) {
    begin(ImageFormat.HISTORY);
    int written = 0;
    while (written < rest.size() && (written == 0 || fits(rest.get(written).bytes()))) {
      PastEntryCodec.write(rest.get(written++), piece);
    }
    history = written == rest.size() ? null : rest.subList(written, rest.size());
  }

  private ByteWriter begin(int kind) {
    int version = kind == ImageFormat.HISTORY ? ImageFormat.HISTORY_VERSION : store.format();
    piece.clear();
    return piece.u8(version).u8(kind).i32(number);
  }

  private boolean fits(int more) {
    return more <= pieceBytes - piece.size();
  }
}
