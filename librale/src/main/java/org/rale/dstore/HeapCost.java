package org.rale.dstore;

/**
 * Estimates how many bytes of the Java heap the parts of a store occupy. The estimate is the same
 * on every node, so a leader can compare its own table with the limit of another node.
 *
 * <p>It assumes G1's smallest regions, of 1 MiB. Larger regions waste less.
 */
public final class HeapCost {
  /** A lease without its keys. */
  public static final long LEASE_BYTES = 192;

  /** A row, the headers and padding of its two arrays, and its entries in the indexes. */
  private static final long ROW_BYTES = 144;

  /** The entry of a key in its lease. */
  private static final long LEASE_KEY_BYTES = 64;

  private static final int REGION_BYTES = 1 << 20;
  private static final int ARRAY_HEADER_BYTES = 16;

  /** Shorter arrays waste less than one percent of a region. */
  private static final int SHORT_BYTES = 8 << 10;

  private HeapCost() {}

  /** Returns the cost of a key and its value, given their lengths in bytes. */
  public static long ofRow(int keyLength, int valueLength, boolean leased) {
    return ROW_BYTES + keyLength + ofArray(valueLength) + (leased ? LEASE_KEY_BYTES : 0);
  }

  /**
   * Returns the length of an array plus the space that it makes unusable. An array of half a region
   * or more takes whole regions, and a shorter one never crosses the end of a region.
   */
  public static long ofArray(long length) {
    if (length < SHORT_BYTES) {
      return length;
    }
    long size = length + ARRAY_HEADER_BYTES;
    return size > REGION_BYTES / 2
        ? (size + REGION_BYTES - 1) / REGION_BYTES * REGION_BYTES
        : REGION_BYTES / (REGION_BYTES / size);
  }

  /**
   * Returns the cost of client sessions.
   *
   * @param liveBytes their size in an image
   */
  static long ofSessions(int count, long liveBytes) {
    return 64L * count + 3 * liveBytes;
  }
}
