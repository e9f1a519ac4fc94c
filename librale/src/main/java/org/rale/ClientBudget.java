package org.rale;

import org.rale.replica.node.HeapGuard;

/** Fits the memory of the clients to what the node's data leaves free (S-16). */
final class ClientBudget {
  private final HeapBudget budget = HeapBudget.ofProcess();
  private final ClientMemory clients;
  private long limit = -1;

  ClientBudget(ClientMemory clients) {
    this.clients = clients;
  }

  /** Called after each turn. */
  void enforce(HeapGuard heap) {
    long bytes = budget.clientBytesBeside(heap.dataBytes());
    if (bytes != limit) {
      limit = bytes;
      clients.limitTo(bytes);
    }
    if (!heap.admitsReplies(clients.overdraftBytes())) {
      clients.dropLargestReader();
    }
  }
}
