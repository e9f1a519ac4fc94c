package org.rale.dstore;

/**
 * How much a node remembers of past changes (S-16). A change counts its key, the value that it
 * replaced, and {@value History#CHANGE_BYTES} bytes. The limits are not part of the replicated
 * state.
 *
 * @param recentBytes the size of the {@link History}, which has all of the latest changes
 * @param sparseBytes the size of the {@link SparseHistory} after it was thinned out; it grows to
 *     twice as much in between
 * @param sharedBytes the memory that the table and the {@link History} may occupy together. As the
 *     table grows, the history shrinks, but not below {@code sparseBytes}
 */
public record HistoryLimits(long recentBytes, long sparseBytes, long sharedBytes) {
  /** 16 MiB and 1 MiB. */
  public static final HistoryLimits DEFAULT = new HistoryLimits(16L << 20, 1L << 20);

  /** Creates limits that don't depend on the size of the table. */
  public HistoryLimits(long recentBytes, long sparseBytes) {
    this(recentBytes, sparseBytes, Long.MAX_VALUE);
  }

  /** Whether the table leaves room for the rows that one command has replaced, however many. */
  boolean hasReserveBeside(long tableHeapBytes) {
    return tableHeapBytes / 2 <= sharedBytes;
  }

  long recentBytesBeside(long tableHeapBytes) {
    return Math.min(recentBytes, Math.max(sparseBytes, sharedBytes - tableHeapBytes));
  }
}
