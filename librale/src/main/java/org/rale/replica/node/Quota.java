package org.rale.replica.node;

/**
 * Bounds a number of items and their bytes (S-16).
 *
 * <p>An eighth of the bytes is kept for short items, so that a flood of long ones can't keep those
 * out. Not thread-safe.
 */
public final class Quota {
  /** The longest item, in bytes, that may use what is kept for short ones. */
  public static final int SHORT_BYTES = 16 << 10;

  private final int maxItems;
  private final long maxBytes;
  private int items;
  private long bytes;

  public Quota(int maxItems, long maxBytes) {
    this.maxItems = maxItems;
    this.maxBytes = maxBytes;
  }

  /** Whether there is room for one more of that size. */
  public boolean admits(long size) {
    long usable = size > SHORT_BYTES ? maxBytes - maxBytes / 8 : maxBytes;
    return items < maxItems && bytes + size <= usable;
  }

  /** Counts one more item, whether there is room for it or not. */
  public void take(long size) {
    items++;
    bytes += size;
  }

  /** Releases the quota of an item. */
  public void give(long size) {
    items--;
    bytes -= size;
  }

  /** The bytes of all items that are counted now. */
  public long bytes() {
    return bytes;
  }
}
