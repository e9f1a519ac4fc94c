package org.rale.wire;

/**
 * How much a node can hold in memory. All sizes are in bytes.
 *
 * @param incarnation that of the node's disk
 * @param heapBytes the size of its Java heap
 * @param tableBytes the largest table that it should get, counted by {@link
 *     org.rale.dstore.HeapCost}
 * @param logBytes the most unapplied entries that it should get
 */
public record Capacity(
    int nodeId, long incarnation, long heapBytes, long tableBytes, long logBytes) {
  /** The largest reserve of space. */
  public static final long MAX_RESERVE_BYTES = 4 << 20;

  /** Returns the part of {@link #tableBytes} that only changes with the reserve may use. */
  public long reserveBytes() {
    return Math.min(MAX_RESERVE_BYTES, tableBytes / 16);
  }
}
