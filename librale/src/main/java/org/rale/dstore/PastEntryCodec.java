package org.rale.dstore;

import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.dstore.PastEntry.Gap;
import org.rale.dstore.PastEntry.Version;

/**
 * The entries of the {@link SparseHistory} in an image.
 *
 * <pre>
 * entry     u8 kind, u64 until, u32 key length, key, then by kind
 *   1 overwritten, 2 deleted   u64 revision, u64 created revision, u64 version, u64 lease,
 *                                u8 has value, u32 value length, value
 *   3 gap                      u64 since, u32 end length, end; an empty end stands for none
 * </pre>
 */
final class PastEntryCodec {
  private static final int OVERWRITTEN = 1;
  private static final int DELETED = 2;
  private static final int GAP = 3;

  private PastEntryCodec() {}

  /** Writes an entry, in fewer than {@link PastEntry#bytes}. */
  static void write(PastEntry entry, ByteWriter out) {
    switch (entry) {
      case Version(Row row, long until, boolean deleted, boolean hasValue) -> {
        out.u8(deleted ? DELETED : OVERWRITTEN).i64(until).bytes(Bytes.wrap(row.key()));
        out.i64(row.revision()).i64(row.createdRevision()).i64(row.version()).i64(row.lease());
        out.bool(hasValue).bytes(Bytes.wrap(row.value()));
      }
      case Gap(KeyRange range, long since, long until) -> {
        Bytes end = range.end();
        out.u8(GAP).i64(until).bytes(range.from());
        out.i64(since).bytes(end == null ? Bytes.EMPTY : end);
      }
    }
  }

  /**
   * Reads an entry.
   *
   * @param appliedIndex that of the image
   */
  static PastEntry read(ByteReader in, long appliedIndex) throws MalformedException {
    int kind = in.u8();
    long until = in.readPosition();
    Bytes key = in.bytes(StoreLimits.MAX_KEY_BYTES);
    check(until <= appliedIndex, "a past change after the applied index");
    if (kind == GAP) {
      long since = in.readPosition();
      Bytes end = in.bytes(KeyRange.MAX_END_BYTES);
      KeyRange range = new KeyRange(key, end.length() == 0 ? null : end);
      check(since <= until && !range.isEmpty(), "an empty gap in the history");
      return new Gap(range, since, until);
    }
    check(kind == OVERWRITTEN || kind == DELETED, "a past change of unknown kind " + kind);
    long revision = in.readPosition();
    long created = in.readPosition();
    long version = in.readPosition();
    long lease = in.readPosition();
    boolean hasValue = in.bool();
    Bytes value = in.bytes(hasValue ? StoreLimits.MAX_VALUE_BYTES : 0);
    check(key.length() > 0, "a past change without a key");
    check(
        0 < created && created <= revision && revision < until && version > 0,
        "a past change with impossible revisions");
    Row row = Row.past(key.shared(), value.shared(), revision, created, version, lease);
    return new Version(row, until, kind == DELETED, hasValue);
  }

  private static void check(boolean holds, String otherwise) throws MalformedException {
    if (!holds) {
      throw new MalformedException(otherwise);
    }
  }
}
