package org.rale;

import org.rale.replica.Replica;
import org.rale.replica.node.HeapGuard;

/** Fits the memory of the clients to what the node's data leaves free (S-16). */
final class ClientBudget {
  private final HeapBudget budget = HeapBudget.ofProcess();
  private final ClientMemory clients;
  private long limit = Long.MAX_VALUE;

  ClientBudget(ClientMemory clients) {
    this.clients = clients;
  }

  /** Called after each turn. */
  void enforce(Replica replica) {
    HeapGuard heap = replica.heap();
    long bytes = budget.clientBytesBeside(heap.dataBytes());
    // A long deletion frees its rows only at its end.
    if (bytes < limit || (bytes > limit && !replica.isApplying())) {
      limit = bytes;
      clients.limitTo(bytes);
    }
    if (!heap.admitsReplies(clients.overdraftBytes())) {
      clients.dropLargestReader();
    }
  }
}
