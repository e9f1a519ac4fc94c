package org.rale.dstore;

import java.util.Arrays;
import java.util.List;
import org.rale.bytes.ByteReader;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;

/**
 * Builds a store from the pieces of an image.
 *
 * <p>The input is not trusted. Damage is reported as {@link MalformedException}, and memory use is
 * never more than a small multiple of the input. After a failure, every further call fails.
 */
public final class ImageReader {
  private final DStore store;
  private final SessionBounds bounds;
  private final boolean atOnce;
  private boolean failed;
  private boolean finished;
  private int version;
  private int pieces;
  private int lastKind;
  private boolean hasHistory;

  private long appliedIndex;
  private long forgottenThrough;
  private int rowsLeft;
  private int sessionsLeft;
  private int leasesLeft;
  private long stateHash;

  /** The hashes of the keys read so far, by row number, if the hash index is filled at the end. */
  private long[] hashes = {};

  private byte[] lastKey = {};
  private long lastUse;
  private long lastLease;
  private boolean mayContinueLease;

  /**
   * @param atOnce whether the hash index is filled in one go at the end, which is faster
   */
  ImageReader(SessionBounds bounds, boolean atOnce) {
    this.store = new DStore(bounds);
    this.bounds = bounds;
    this.atOnce = atOnce;
  }

  /**
   * For a caller that does other work between pieces: each call takes time in proportion to the
   * piece.
   */
  public static ImageReader incremental() {
    return new ImageReader(SessionBounds.DEFAULT, false);
  }

  /** For a caller that waits for the whole image: much faster, but most work is done at the end. */
  public static ImageReader atOnce() {
    return new ImageReader(SessionBounds.DEFAULT, true);
  }

  /** Adds the next piece, in the order of {@link FrozenStore#pieces}. */
  public void add(Bytes piece) throws MalformedException {
    add(new ByteReader(piece));
  }

  /** Adds the next piece: all that the reader has left. */
  public void add(ByteReader reader) throws MalformedException {
    check(!failed, "an image that was found damaged before");
    failed = true;
    int kind = readKind(reader);
    switch (kind) {
      case ImageFormat.HEAD -> readHead(reader);
      case ImageFormat.ROWS -> {
        do {
          readRow(reader);
        } while (reader.remaining() > 0);
      }
      case ImageFormat.SESSIONS -> {
        do {
          readSession(reader);
        } while (reader.remaining() > 0);
      }
      case ImageFormat.LEASES -> {
        do {
          readLease(reader);
        } while (reader.remaining() > 0);
      }
      case ImageFormat.HISTORY -> readHistory(reader);
      default -> readEnd();
    }
    reader.finish();
    failed = false;
  }

  /** Returns the {@link DStore#heapBytes} of the pieces so far. */
  public long heapBytes() {
    return store.heapBytes();
  }

  /**
   * Returns the store.
   *
   * @throws MalformedException if a piece is missing or was damaged
   */
  public DStore finish() throws MalformedException {
    check(!failed, "an image that was found damaged before");
    check(lastKind == ImageFormat.END, "an image that ends after " + pieces + " pieces");
    if (finished) {
      throw new IllegalStateException("finish was already called");
    }
    finished = true;
    return store;
  }

  private int readKind(ByteReader reader) throws MalformedException {
    int pieceVersion = reader.u8();
    int kind = reader.u8();
    boolean isHistory = kind == ImageFormat.HISTORY && pieceVersion == ImageFormat.HISTORY_VERSION;
    if (!isHistory) {
      readVersion(pieceVersion);
    }
    int number = reader.i32();
    check(number == pieces, "piece " + number + " of an image instead of " + pieces);
    int last = version >= ImageFormat.LEASES_SINCE_VERSION ? ImageFormat.LEASES : ImageFormat.END;
    check(
        isHistory || (kind >= ImageFormat.HEAD && kind <= last),
        "piece " + number + " of an image has unknown kind " + kind);
    boolean repeatable = kind != ImageFormat.HEAD && kind != ImageFormat.END;
    int rank = ImageFormat.rank(kind);
    int lastRank = ImageFormat.rank(lastKind);
    check(
        (pieces == 0) == (kind == ImageFormat.HEAD)
            && (rank > lastRank || (rank == lastRank && repeatable)),
        "piece " + number + " of an image has kind " + kind + " after kind " + lastKind);
    pieces++;
    lastKind = kind;
    return kind;
  }

  private void readVersion(int read) throws MalformedException {
    check(
        read <= ImageFormat.VERSION,
        "an image in format "
            + read
            + ", newer than format "
            + ImageFormat.VERSION
            + " of this program: update the program on this node");
    check(read >= StoreCodec.FIRST_FORMAT, "an image in unknown format " + read);
    if (pieces == 0) {
      version = read;
    }
    check(read == version, "a piece in format " + read + " of an image in format " + version);
  }

  private void readHead(ByteReader reader) throws MalformedException {
    appliedIndex = reader.readPosition();
    forgottenThrough = reader.readPosition();
    rowsLeft = reader.count(Integer.MAX_VALUE);
    sessionsLeft = reader.count(bounds.sessions());
    if (version >= ImageFormat.LEASES_SINCE_VERSION) {
      leasesLeft = reader.count(StoreLimits.MAX_LEASES + StoreLimits.MAX_RESERVED_LEASES);
    }
    long compacted = version >= ImageFormat.COMPACTED_SINCE_VERSION ? reader.readPosition() : 0;
    check(compacted <= appliedIndex, "a compaction after the applied index");
    store.past().restoreCompacted(compacted);
    if (version >= StoreCodec.LEASE_IDS_FORMAT) {
      store.table().leases.restoreLastId(reader.readPosition());
    }
    if (version >= StoreCodec.FORMAT_5) {
      long revision = reader.readPosition();
      check(compacted <= revision && revision <= appliedIndex, "a table of revision " + revision);
      store.table().raiseRevision(revision);
    }
    stateHash = reader.i64();
    check(forgottenThrough <= appliedIndex, "a client forgotten after the applied index");
    lastUse = forgottenThrough;
    store.setFormat(version);
    store.sessions().restoreForgotten(forgottenThrough);
  }

  private void readRow(ByteReader reader) throws MalformedException {
    check(rowsLeft > 0, "an image with more keys than its header declares");
    rowsLeft--;
    int keyBytes = reader.u16();
    if (keyBytes < 1 || keyBytes > StoreLimits.MAX_KEY_BYTES) {
      throw new MalformedException("a key of " + keyBytes + " bytes");
    }
    byte[] key = reader.raw(keyBytes).shared();
    check(Arrays.compareUnsigned(lastKey, key) < 0, "keys of an image that are not in order");
    lastKey = key;
    byte[] value = reader.bytes(store.table().limits().valueBytes()).shared();
    long hash = SipHash.of(key);
    Row row =
        new Row(
            key,
            hash,
            value,
            reader.readPosition(),
            reader.readPosition(),
            reader.readPosition(),
            0);
    checkNumbers(row);
    if (atOnce) {
      restoreWithoutHash(hash, row);
    } else {
      store.table().restore(hash, row);
    }
  }

  private void restoreWithoutHash(long hash, Row row) {
    int number = store.table().restoreBesideHash(row);
    if (number == hashes.length) {
      hashes = Arrays.copyOf(hashes, number + (number >> 1) + 16);
    }
    hashes[number] = hash;
  }

  private void checkNumbers(Row row) throws MalformedException {
    long changes = row.revision() - row.createdRevision();
    if (row.createdRevision() < 1 || changes < 0 || row.revision() > appliedIndex) {
      throw new MalformedException(
          "a key of revision " + row.revision() + " created at " + row.createdRevision());
    }
    if (row.version() < 1 || row.version() - 1 > changes) { // each change has its own revision
      throw new MalformedException("a key of version " + row.version());
    }
  }

  private void readSession(ByteReader reader) throws MalformedException {
    check(sessionsLeft > 0, "an image with more clients than its header declares");
    sessionsLeft--;
    ClientId client = new ClientId(reader.i64(), reader.i64());
    long forgottenBefore = reader.readPosition();
    long lastUsed = reader.readPosition();
    long floor = reader.readPosition();
    check(client.high() != 0 || client.low() != 0, "a client with id 0");
    check(lastUse < lastUsed && lastUsed <= appliedIndex, "clients that are not in order");
    lastUse = lastUsed;
    check(forgottenBefore <= forgottenThrough, "a client older than what was forgotten");
    Session session = new Session(0, client, forgottenBefore, lastUsed, floor);
    int outcomes = reader.count(bounds.sessionOutcomes());
    long last = floor;
    for (int i = 0; i < outcomes; i++) {
      long sequence = reader.readPosition();
      check(sequence > last, "outcomes that are not in order");
      last = sequence;
      Outcome outcome = OutcomeCodec.read(reader, version);
      check(!(outcome instanceof Outcome.Forgotten), "a forgotten outcome");
      session.remember(sequence, outcome, bounds.sessionOutcomes());
    }
    check(store.sessions().restore(session), "a duplicate client ID, or too many outcomes");
  }

  private void readLease(ByteReader reader) throws MalformedException {
    long id = reader.readPosition();
    long packed = reader.readPosition();
    Lease continued = mayContinueLease && id == lastLease ? store.table().leases.get(id) : null;
    if (continued == null) {
      beginLease(id, LeaseKind.ttlMs(packed), LeaseKind.of(packed));
    }
    int keys = reader.count(ImageFormat.LEASE_PART_KEYS);
    Bytes last = Bytes.EMPTY;
    if (continued != null) {
      check(
          keys > 0 && packed == continued.kind().pack(continued.ttlMs()),
          "a part that does not continue its lease");
      last = continued.keys().last();
    }
    mayContinueLease = keys == ImageFormat.LEASE_PART_KEYS;
    for (int i = 0; i < keys; i++) {
      Bytes key = reader.raw(reader.u16());
      check(last.compareTo(key) < 0, "keys of a lease that are not in order");
      last = key;
      check(store.table().isRestored(key), "a key of a lease that is not in the table");
      check(store.table().restoreLease(key, id), "a key attached to two leases");
    }
    check(store.table().refusal(id, List.of()) == null, "a lease with too many keys");
  }

  private void beginLease(long id, long ttlMs, LeaseKind kind) throws MalformedException {
    check(leasesLeft > 0, "an image with more leases than its header declares");
    leasesLeft--;
    long highest = Math.max(appliedIndex, store.table().leases.lastId());
    check(lastLease < id && id <= highest, "leases that are not in order");
    lastLease = id;
    if (ttlMs < StoreLimits.MIN_LEASE_TTL_MS || ttlMs > store.table().limits().leaseTtlMs()) {
      throw new MalformedException("a lease of " + ttlMs + " ms");
    }
    check(
        kind == LeaseKind.ORDINARY || version >= StoreCodec.LEASE_KINDS_FORMAT,
        "a kind of lease that its format does not have");
    check(store.table().leases.hasRoom(kind), "an image with too many leases of one kind");
    store.table().leases.grant(id, ttlMs, kind);
  }

  private void readHistory(ByteReader reader) throws MalformedException {
    hasHistory = true;
    while (reader.remaining() > 0) {
      store.table().sparseHistory.add(PastEntryCodec.read(reader, appliedIndex));
    }
  }

  private void readEnd() throws MalformedException {
    check(rowsLeft == 0, "an image with " + rowsLeft + " fewer keys than its header declares");
    check(
        sessionsLeft == 0,
        "an image with " + sessionsLeft + " fewer clients than its header declares");
    check(
        leasesLeft == 0, "an image with " + leasesLeft + " fewer leases than its header declares");
    if (atOnce) {
      store.table().restoreHashes(hashes);
      hashes = new long[0];
    }
    if (appliedIndex > 0) {
      store.restoreApplied(appliedIndex);
      if (!hasHistory) {
        store.table().sparseHistory.beginAt(store.revision());
      }
    }
    check(
        store.stateHash() == stateHash,
        "an image whose content has state hash "
            + Long.toHexString(store.stateHash())
            + ", while its header declares "
            + Long.toHexString(stateHash));
  }

  private static void check(boolean holds, String otherwise) throws MalformedException {
    if (!holds) {
      throw new MalformedException(otherwise);
    }
  }
}
