package org.rale.dstore;

import java.util.List;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.MalformedException;

/**
 * Encodes and decodes outcomes. The formats are those of {@link StoreCodec}; the image that
 * contains the outcomes says which one applies.
 *
 * <pre>
 * outcome   u8 kind, then by kind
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

  /** The table remembers a nested transaction as {@link Outcome.Applied}, without its results. */
  private static IllegalStateException neverRemembered() {
    return new IllegalStateException("the results of a nested transaction have no encoding");
  }

  /** Writes an outcome, without the values that a transaction read. */
  static void write(Outcome outcome, ByteWriter writer) {
    switch (outcome) {
      case Outcome.Stored(long revision, long created, long version) ->
          writer.u8(STORED).i64(revision).i64(created).i64(version);
      case Outcome.Deleted(int count, long revision) -> writer.u8(DELETED).u8(count).i64(revision);
      case Outcome.Mismatch(long revision) -> writer.u8(MISMATCH).i64(revision);
      case Outcome.Txn(boolean succeeded, long revision, List<TxnResult> results) ->
          TxnCodec.write(results, writer.u8(TXN_DONE).bool(succeeded).i64(revision));
      case Outcome.LeaseGranted(long lease, long ttlMs) -> writer.u8(GRANTED).i64(lease).i64(ttlMs);
      case Outcome.LeaseEnded(long lease, int deleted, long revision) ->
          writer.u8(ENDED).i64(lease).i32(deleted).i64(revision);
      case Outcome.LeaseMissing(long lease) -> writer.u8(MISSING).i64(lease);
      case Outcome.LeaseLimit(long lease) -> writer.u8(LIMIT).i64(lease);
      case Outcome.Applied(long revision) -> writer.u8(APPLIED).i64(revision);
      case Outcome.Refused refused -> writer.u8(REFUSED).u8(REASONS.indexOf(refused));
      case Outcome.UnknownRevision(long revision, long nearest) ->
          writer.u8(UNKNOWN_REVISION).i64(revision).i64(nearest);
      case Outcome.Compacted(long revision) -> writer.u8(COMPACTED).i64(revision);
      case Outcome.Forgotten _ -> writer.u8(FORGOTTEN);
      case Outcome.NestedTxn _ -> throw neverRemembered();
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
      case STORED ->
          new Outcome.Stored(reader.readPosition(), reader.readPosition(), reader.readPosition());
      case DELETED -> new Outcome.Deleted(reader.bool() ? 1 : 0, reader.readPosition());
      case MISMATCH -> new Outcome.Mismatch(reader.readPosition());
      case FORGOTTEN -> new Outcome.Forgotten();
      case TXN_DONE ->
          new Outcome.Txn(reader.bool(), reader.readPosition(), TxnCodec.readResults(reader));
      case GRANTED -> new Outcome.LeaseGranted(reader.readPosition(), reader.readPosition());
      case ENDED ->
          new Outcome.LeaseEnded(
              reader.readPosition(),
              reader.count(StoreLimits.MAX_LEASE_KEYS),
              reader.readPosition());
      case MISSING -> new Outcome.LeaseMissing(reader.readPosition());
      case LIMIT -> new Outcome.LeaseLimit(reader.readPosition());
      case APPLIED -> new Outcome.Applied(reader.readPosition());
      case REFUSED -> reason(reader.u8());
      case UNKNOWN_REVISION ->
          new Outcome.UnknownRevision(reader.readPosition(), reader.readPosition());
      case COMPACTED -> new Outcome.Compacted(reader.readPosition());
      default -> throw new MalformedException("an outcome of unknown kind " + kind);
    };
  }

  private static Outcome reason(int code) throws MalformedException {
    if (code >= REASONS.size()) {
      throw new MalformedException("a refusal for unknown reason " + code);
    }
    return REASONS.get(code);
  }

  /** Returns the size of an outcome in bytes. */
  static int bytes(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Stored _ -> 1 + 3 * 8;
      case Outcome.Deleted _ -> 1 + 1 + 8;
      case Outcome.Txn txn -> txnBytes(TxnCodec.bytes(txn.results()));
      case Outcome.LeaseGranted _, Outcome.UnknownRevision _ -> 1 + 2 * 8;
      case Outcome.LeaseEnded _ -> 1 + 8 + 4 + 8;
      case Outcome.Mismatch _,
          Outcome.LeaseMissing _,
          Outcome.LeaseLimit _,
          Outcome.Applied _,
          Outcome.Compacted _ ->
          1 + 8;
      case Outcome.Refused _ -> 1 + 1;
      case Outcome.Forgotten _ -> 1;
      case Outcome.NestedTxn _ -> throw neverRemembered();
    };
  }

  /**
   * Returns the size of a transaction's outcome in bytes.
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
    switch (outcome) {
      case Outcome.Stored(long revision, long created, long version) ->
          hash.add(STORED).add(revision).add(created).add(version);
      case Outcome.Deleted(int count, long revision) -> hash.add(DELETED).add(count).add(revision);
      case Outcome.Mismatch(long revision) -> hash.add(MISMATCH).add(revision);
      case Outcome.Txn(boolean succeeded, long revision, List<TxnResult> results) ->
          TxnCodec.digest(results, hash.add(TXN_DONE).add(succeeded ? 1 : 0).add(revision));
      case Outcome.LeaseGranted(long lease, long ttlMs) -> hash.add(GRANTED).add(lease).add(ttlMs);
      case Outcome.LeaseEnded(long lease, int deleted, long revision) ->
          hash.add(ENDED).add(lease).add(deleted).add(revision);
      case Outcome.LeaseMissing(long lease) -> hash.add(MISSING).add(lease);
      case Outcome.LeaseLimit(long lease) -> hash.add(LIMIT).add(lease);
      case Outcome.Applied(long revision) -> hash.add(APPLIED).add(revision);
      case Outcome.Refused refused -> hash.add(REFUSED).add(REASONS.indexOf(refused));
      case Outcome.UnknownRevision(long revision, long nearest) ->
          hash.add(UNKNOWN_REVISION).add(revision).add(nearest);
      case Outcome.Compacted(long revision) -> hash.add(COMPACTED).add(revision);
      case Outcome.Forgotten _ -> hash.add(FORGOTTEN);
      case Outcome.NestedTxn _ -> throw neverRemembered();
    }
  }
}
