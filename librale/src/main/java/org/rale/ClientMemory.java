package org.rale;

/**
 * The memory that a server holds for the requests and replies of a node's clients (S-16). The node
 * calls these methods in its turns, so they must not block.
 */
public interface ClientMemory {
  /** Sets the limit in bytes, at most {@link HeapBudget#clientBytes}. Called when it changes. */
  void limitTo(long bytes);

  /**
   * Returns the most bytes that unread replies may keep alive, if they exceed their part of the
   * limit; otherwise 0. They can exceed it because they share their values with the table.
   */
  long overdraftBytes();

  /** Disconnects the client with the most unread replies. Repeated until the overdraft falls. */
  void dropLargestReader();
}
