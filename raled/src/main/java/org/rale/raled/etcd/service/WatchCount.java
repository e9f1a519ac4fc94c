package org.rale.raled.etcd.service;

import java.util.HashMap;
import java.util.Map;
import org.rale.raled.session.ClientSession;

/** Bounds the watches of the node and of each connection, so that no client can have them all. */
final class WatchCount {
  private static final int MAX_OF_NODE = 2_500;
  private static final int MAX_OF_CONNECTION = 1_000;

  private final Map<ClientSession, Integer> ofConnections = new HashMap<>();
  private int ofNode;

  /** Counts a watch of the connection. Returns false if it would be one too many. */
  synchronized boolean add(ClientSession client) {
    if (ofNode == MAX_OF_NODE || ofConnections.getOrDefault(client, 0) == MAX_OF_CONNECTION) {
      return false;
    }
    ofNode++;
    ofConnections.merge(client, 1, Integer::sum);
    return true;
  }

  synchronized void remove(ClientSession client) {
    ofNode--;
    ofConnections.computeIfPresent(client, (same, count) -> count == 1 ? null : count - 1);
  }
}
