package org.rale.dstore;

/**
 * The format of a store's image, which consists of pieces.
 *
 * <pre>
 * piece     u8 format version, u8 kind, u32 number from 0, then by kind
 *   1 head      u64 applied index, u64 forgotten through, u32 rows, u32 sessions,
 *                 from format 2 on u32 leases, from format 3 on u64 compacted revision,
 *                 from format 4 on u64 last lease id, from format 5 on u64 revision,
 *                 u64 state hash
 *   2 rows      one or more: u16 key length, key, u32 value length, value, u64 revision,
 *                 u64 created revision, u64 version
 *   3 sessions  one or more: u64 client high, u64 client low, u64 forgotten before, u64 last used,
 *                 u64 floor, u32 outcomes, and each: u64 sequence, an outcome of OutcomeCodec
 *   5 leases    from format 2 on, one or more: u64 id, u8 kind (0 before format 6),
 *                 u56 ttl in ms, u32 keys, and each: u16 length, key
 *   6 history   optional, in an image of any format; none or more entries of PastEntryCodec
 *   4 end       nothing
 * </pre>
 *
 * <p>An image has one head, then rows sorted by key, sessions by last use, leases by id with their
 * keys sorted, and one end. Each order is strict, so the bytes depend on the state alone (S-20),
 * and duplicates are noticed. A piece of rows, sessions or leases has at least one element and as
 * many as fit into the requested size.
 *
 * <p>From format 5 on, a lease may have more keys than fit into a piece. It is then written in
 * parts that repeat its id, kind and ttl, each but the last with {@value #LEASE_PART_KEYS} keys.
 *
 * <p>The format version is that of the store ({@link DStore#format}). A store without commands of
 * format 2 therefore has the same image as in programs that know only format 1, and so on.
 *
 * <p>Pieces of history come last before the end. They carry the {@link SparseHistory}, which is not
 * replicated state and may differ between nodes. Their format version is always {@value
 * #HISTORY_VERSION}, so that an older program asks to be updated. An image without them says
 * nothing of the changes before it.
 *
 * <p>Rows are sorted by key, not by hash. So the ordered index is loaded by appending, without
 * searching or sorting, and the format does not depend on how the table is built.
 */
final class ImageFormat {
  /** The newest format version that can be read. */
  static final int VERSION = StoreCodec.FORMAT;

  /** The first format version with leases. */
  static final int LEASES_SINCE_VERSION = 2;

  /** The first format version with the compacted revision. */
  static final int COMPACTED_SINCE_VERSION = 3;

  /** The format version of the pieces of history. */
  static final int HISTORY_VERSION = 4;

  /** The most keys in one part of a lease. */
  static final int LEASE_PART_KEYS = 1_000;

  static final int HEAD = 1;
  static final int ROWS = 2;
  static final int SESSIONS = 3;
  static final int END = 4;
  static final int LEASES = 5;
  static final int HISTORY = 6;

  /** The size of version, kind and number. */
  static final int PIECE_HEADER_BYTES = 1 + 1 + 4;

  private ImageFormat() {}

  /** Returns a number that sorts the kinds in the order in which they follow each other. */
  static int rank(int kind) {
    return kind == END ? HISTORY + 1 : kind;
  }
}
