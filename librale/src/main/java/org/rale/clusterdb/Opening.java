package org.rale.clusterdb;

import org.rale.dstore.HistoryLimits;

/**
 * Options for opening a file.
 *
 * @param trailingBytes how many bytes of applied entries to keep in memory, approximately
 * @param maxHeapBytes how much memory the table and the unapplied entries may take. A file that
 *     needs more is refused before the heap is exhausted
 * @param history how much is remembered of the changes in the log
 * @param progress told how much of the file has been read
 */
public record Opening(
    long trailingBytes, long maxHeapBytes, HistoryLimits history, Progress progress) {
  /** Keeps all entries, and reports no progress. */
  public static final Opening WHOLE = new Opening(Long.MAX_VALUE, (_, _) -> {});

  /** Creates options that accept data of any size. */
  public Opening(long trailingBytes, Progress progress) {
    this(trailingBytes, Long.MAX_VALUE, HistoryLimits.DEFAULT, progress);
  }

  /** Receives the progress now and then, on the thread that opens the file. */
  @FunctionalInterface
  public interface Progress {
    /**
     * Reports the progress.
     *
     * @param done how many bytes have been read
     * @param size how many bytes the file has
     */
    void read(long done, long size);
  }
}
