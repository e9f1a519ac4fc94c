package org.rale.replica;

/**
 * The limits that a node's heap sets to its data, in bytes. Tables are measured by {@link
 * org.rale.dstore.HeapCost}.
 *
 * @param heapBytes the size of the heap, for messages
 * @param tableBytes the size of the table from which writes that add data are refused
 * @param logBytes how many bytes of unapplied entries the leader should let this node hold
 * @param ceilingBytes the memory for all tables and unapplied entries. Beyond it, the node takes no
 *     more data from its leader
 */
public record HeapLimits(long heapBytes, long tableBytes, long logBytes, long ceilingBytes) {
  /** No limits. Such a node reports none to its peers. */
  public static final HeapLimits NONE =
      new HeapLimits(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);
}
