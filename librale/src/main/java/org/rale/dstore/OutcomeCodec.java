package org.rale.dstore;

import java.util.List;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;

/**
 * Encodes and decodes outcomes. The formats are those of {@link StoreCodec}.
 *
 * <pre>
 * outcome   u8 format, then the bare outcome: u8 kind, then by kind
 *           format 1:
 *             1 stored     u64 revision, u64 created revision, u64 version
 *             2 deleted    u8 count, u64 revision
 *             3 mismatch   u64 revision
 *             4 forgotten  nothing
 *           format 2:
 *             5 txn        u8 succeeded, u64 revision, results as of TxnCodec
 *             6 granted    u64 lease, u64 ttl in ms
 *             7 ended      u64 lease, u32 deleted, u64 revision
 *             8 missing    u64 lease
 *             9 limit      u64 lease
 *           format 3:
 *             10 applied   u64 revision
 *             11 refused   u8 0 key not found, 1 too large
 *             12 unknown   u64 revision, u64 nearest
 *             13 compacted u64 revision
 * </pre>
 */
final class OutcomeCodec {
  private static final int STORED = 1;
  private static final int DELETED = 2;
  private static final int MISMATCH = 3;
  private static final int FORGOTTEN = 4;
  private static final int TXN_DONE = 5;
  private static final int GRANTED = 6;
  private static final int ENDED = 7;
  private static final int MISSING = 8;
  private static final int LIMIT = 9;
  private static final int APPLIED = 10;
  private static final int REFUSED = 11;
  private static final int UNKNOWN_REVISION = 12;
  private static final int COMPACTED = 13;

  private static final List<Outcome.Refused> REASONS = List.of(Outcome.Refused.values());

  private OutcomeCodec() {}

  /** Encodes an outcome, without the values that a transaction read. */
  static Bytes encode(Outcome outcome) {
    ByteWriter writer = new ByteWriter(32).u8(formatOf(outcome));
    write(outcome, writer);
    return writer.toBytes();
  }

  /**
   * Decodes an outcome.
   *
   * @throws MalformedException if the bytes are no valid outcome, or one of a newer format
   */
  static Outcome decode(Bytes bytes) throws MalformedException {
    ByteReader reader = new ByteReader(bytes);
    int format = reader.u8();
    StoreCodec.checkFormat(format, "an outcome");
    Outcome outcome = read(reader, format);
    reader.finish();
    if (format != formatOf(outcome)) {
      throw new MalformedException(
          "an outcome in format " + format + " that belongs in format " + formatOf(outcome));
    }
    return outcome;
  }

  private static int formatOf(Outcome outcome) {
    if (outcome instanceof Outcome.Stored
        || outcome instanceof Outcome.Deleted
        || outcome instanceof Outcome.Mismatch
        || outcome instanceof Outcome.Forgotten) {
      return StoreCodec.FIRST_FORMAT;
    }
    if (outcome instanceof Outcome.Txn
        || outcome instanceof Outcome.LeaseGranted
        || outcome instanceof Outcome.LeaseEnded
        || outcome instanceof Outcome.LeaseMissing
        || outcome instanceof Outcome.LeaseLimit) {
      return StoreCodec.TXN_FORMAT;
    }
    if (outcome instanceof Outcome.Applied
        || outcome instanceof Outcome.Refused
        || outcome instanceof Outcome.UnknownRevision
        || outcome instanceof Outcome.Compacted) {
      return StoreCodec.NESTED_FORMAT;
    }
    throw new IllegalStateException("unexpected " + outcome.getClass());
  }

  /** Writes a bare outcome, without its format; the surrounding data has that. */
  static void write(Outcome outcome, ByteWriter writer) {
    if (outcome instanceof Outcome.Stored stored) {
      writer.u8(STORED).i64(stored.revision()).i64(stored.createdRevision()).i64(stored.version());
    } else if (outcome instanceof Outcome.Deleted deleted) {
      writer.u8(DELETED).u8(deleted.count()).i64(deleted.revision());
    } else if (outcome instanceof Outcome.Mismatch mismatch) {
      writer.u8(MISMATCH).i64(mismatch.revision());
    } else if (outcome instanceof Outcome.Txn txn) {
      writer.u8(TXN_DONE).bool(txn.succeeded()).i64(txn.revision());
      TxnCodec.write(txn.results(), writer);
    } else if (outcome instanceof Outcome.LeaseGranted granted) {
      writer.u8(GRANTED).i64(granted.lease()).i64(granted.ttlMs());
    } else if (outcome instanceof Outcome.LeaseEnded ended) {
      writer.u8(ENDED).i64(ended.lease()).i32(ended.deleted()).i64(ended.revision());
    } else if (outcome instanceof Outcome.LeaseMissing missing) {
      writer.u8(MISSING).i64(missing.lease());
    } else if (outcome instanceof Outcome.LeaseLimit limit) {
      writer.u8(LIMIT).i64(limit.lease());
    } else if (outcome instanceof Outcome.Applied applied) {
      writer.u8(APPLIED).i64(applied.revision());
    } else if (outcome instanceof Outcome.Refused refused) {
      writer.u8(REFUSED).u8(REASONS.indexOf(refused));
    } else if (outcome instanceof Outcome.UnknownRevision unknown) {
      writer.u8(UNKNOWN_REVISION).i64(unknown.revision()).i64(unknown.nearest());
    } else if (outcome instanceof Outcome.Compacted compacted) {
      writer.u8(COMPACTED).i64(compacted.revision());
    } else if (outcome instanceof Outcome.Forgotten) {
      writer.u8(FORGOTTEN);
    } else {
      throw new IllegalStateException("unexpected " + outcome.getClass());
    }
  }

  static Outcome read(ByteReader reader, int format) throws MalformedException {
    int kind = reader.u8();
    int last =
        switch (format) {
          case StoreCodec.FIRST_FORMAT -> FORGOTTEN;
          case StoreCodec.TXN_FORMAT -> LIMIT;
          default -> COMPACTED;
        };
    if (kind > last) {
      throw new MalformedException("an outcome of unknown kind " + kind);
    }
    return switch (kind) {
      case STORED -> new Outcome.Stored(reader.position(), reader.position(), reader.position());
      case DELETED -> new Outcome.Deleted(reader.bool() ? 1 : 0, reader.position());
      case MISMATCH -> new Outcome.Mismatch(reader.position());
      case FORGOTTEN -> new Outcome.Forgotten();
      case TXN_DONE ->
          new Outcome.Txn(reader.bool(), reader.position(), TxnCodec.readResults(reader));
      case GRANTED -> new Outcome.LeaseGranted(reader.position(), reader.position());
      case ENDED ->
          new Outcome.LeaseEnded(
              reader.position(), reader.count(StoreLimits.MAX_LEASE_KEYS), reader.position());
      case MISSING -> new Outcome.LeaseMissing(reader.position());
      case LIMIT -> new Outcome.LeaseLimit(reader.position());
      case APPLIED -> new Outcome.Applied(reader.position());
      case REFUSED -> reason(reader.u8());
      case UNKNOWN_REVISION -> new Outcome.UnknownRevision(reader.position(), reader.position());
      case COMPACTED -> new Outcome.Compacted(reader.position());
      default -> throw new MalformedException("an outcome of unknown kind " + kind);
    };
  }

  private static Outcome reason(int code) throws MalformedException {
    if (code >= REASONS.size()) {
      throw new MalformedException("a refusal for unknown reason " + code);
    }
    return REASONS.get(code);
  }

  /** Returns the size of a bare outcome in bytes. */
  static int bytes(Outcome outcome) {
    if (outcome instanceof Outcome.Stored) {
      return 1 + 3 * 8;
    } else if (outcome instanceof Outcome.Deleted) {
      return 1 + 1 + 8;
    } else if (outcome instanceof Outcome.Mismatch) {
      return 1 + 8;
    } else if (outcome instanceof Outcome.Txn txn) {
      return txnBytes(TxnCodec.bytes(txn.results()));
    } else if (outcome instanceof Outcome.LeaseGranted) {
      return 1 + 2 * 8;
    } else if (outcome instanceof Outcome.LeaseEnded) {
      return 1 + 8 + 4 + 8;
    } else if (outcome instanceof Outcome.LeaseMissing
        || outcome instanceof Outcome.LeaseLimit
        || outcome instanceof Outcome.Applied
        || outcome instanceof Outcome.Compacted) {
      return 1 + 8;
    } else if (outcome instanceof Outcome.UnknownRevision) {
      return 1 + 2 * 8;
    } else if (outcome instanceof Outcome.Refused) {
      return 1 + 1;
    } else if (outcome instanceof Outcome.Forgotten) {
      return 1;
    } else {
      throw new IllegalStateException("unexpected " + outcome.getClass());
    }
  }

  /**
   * Returns the size of a transaction's bare outcome in bytes.
   *
   * @param results the size of its results in bytes
   */
  static int txnBytes(int results) {
    return 1 + 1 + 8 + results;
  }

  /**
   * Returns how much an outcome counts against the limits for clients' outcomes: 1, or more if it
   * is long.
   */
  static int units(Outcome outcome) {
    return outcome instanceof Outcome.Txn ? units(bytes(outcome)) : 1;
  }

  /** Returns how much a transaction's outcome of this size counts. */
  static int units(int txnBytes) {
    return 1 + txnBytes / StoreLimits.OUTCOME_UNIT_BYTES;
  }

  /** Adds an outcome to a hash. */
  static void digest(Outcome outcome, SipHash hash) {
    if (outcome instanceof Outcome.Stored stored) {
      hash.add(STORED).add(stored.revision()).add(stored.createdRevision()).add(stored.version());
    } else if (outcome instanceof Outcome.Deleted deleted) {
      hash.add(DELETED).add(deleted.count()).add(deleted.revision());
    } else if (outcome instanceof Outcome.Mismatch mismatch) {
      hash.add(MISMATCH).add(mismatch.revision());
    } else if (outcome instanceof Outcome.Txn txn) {
      hash.add(TXN_DONE).add(txn.succeeded() ? 1 : 0).add(txn.revision());
      TxnCodec.digest(txn.results(), hash);
    } else if (outcome instanceof Outcome.LeaseGranted granted) {
      hash.add(GRANTED).add(granted.lease()).add(granted.ttlMs());
    } else if (outcome instanceof Outcome.LeaseEnded ended) {
      hash.add(ENDED).add(ended.lease()).add(ended.deleted()).add(ended.revision());
    } else if (outcome instanceof Outcome.LeaseMissing missing) {
      hash.add(MISSING).add(missing.lease());
    } else if (outcome instanceof Outcome.LeaseLimit limit) {
      hash.add(LIMIT).add(limit.lease());
    } else if (outcome instanceof Outcome.Applied applied) {
      hash.add(APPLIED).add(applied.revision());
    } else if (outcome instanceof Outcome.Refused refused) {
      hash.add(REFUSED).add(REASONS.indexOf(refused));
    } else if (outcome instanceof Outcome.UnknownRevision unknown) {
      hash.add(UNKNOWN_REVISION).add(unknown.revision()).add(unknown.nearest());
    } else if (outcome instanceof Outcome.Compacted compacted) {
      hash.add(COMPACTED).add(compacted.revision());
    } else if (outcome instanceof Outcome.Forgotten) {
      hash.add(FORGOTTEN);
    } else {
      throw new IllegalStateException("unexpected " + outcome.getClass());
    }
  }
}
