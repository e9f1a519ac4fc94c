package org.rale.request;

/** How close the data is to one of its limits, {@code max_size} or the memory. */
public enum Room {
  AMPLE,
  /** Nearly full, by the threshold of the alert RaleStoreNearlyFull. */
  LOW,
  /** Writes that add data are refused. */
  NONE;

  /** Enough space for most writes, though not for all. */
  private static final long WRITE_BYTES = 4 << 10;

  private static final double LOW_SHARE = 0.8;

  /**
   * @param limitBytes 0 or less if there is no limit
   */
  public static Room of(long usedBytes, long limitBytes) {
    if (limitBytes <= 0) {
      return AMPLE;
    }
    if (usedBytes > limitBytes - WRITE_BYTES) {
      return NONE;
    }
    return usedBytes > limitBytes * LOW_SHARE ? LOW : AMPLE;
  }
}
