package org.rale.dstore;

/**
 * How much a read of whole ranges returns, over all its steps (S-16). The limits are not part of
 * the replicated state.
 *
 * @param bytes the size of keys and values, with 40 bytes for each row
 */
public record ReadLimits(int rows, long bytes) {
  /** The limits of a {@link Step.Extent#PAGE}, and the least that any node allows. */
  public static final ReadLimits DEFAULT =
      new ReadLimits(StoreLimits.MAX_READ_ROWS, StoreLimits.MAX_READ_BYTES);

  /** A turn collects this many rows in some ten milliseconds. */
  private static final int MOST_ROWS = 1_000_000;

  /** Well below the 2 GiB that a message of gRPC can have. */
  private static final long MOST_BYTES = 1L << 30;

  /** The objects that a row needs on its way to a client, which share its key and value. */
  private static final int ROW_BYTES = 256;

  /**
   * Returns limits with which a reply is no longer than the table. Its objects take at most a
   * quarter of that, which is less than the clients' part of the heap.
   *
   * @param tableBytes the most memory that this node's table may take
   */
  public static ReadLimits beside(long tableBytes) {
    return new ReadLimits(
        Math.clamp(tableBytes / 4 / ROW_BYTES, DEFAULT.rows, MOST_ROWS),
        Math.clamp(tableBytes, DEFAULT.bytes, MOST_BYTES));
  }
}
