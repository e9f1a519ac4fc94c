package org.rale;

import org.rale.replica.ClusterView;
import org.rale.wire.PeerMessage;

/** The transport of a node that is a cluster by itself. */
final class NoPeers implements Transport {
  private boolean givenPeers;

  /** Whether the node had other members at its start, which it will never reach. */
  boolean wasGivenPeers() {
    return givenPeers;
  }

  @Override
  public void start(PeerEvents events, ClusterView view) {
    givenPeers = !view.peers().isEmpty();
  }

  @Override
  public void publish(ClusterView view) {}

  @Override
  public void send(int nodeId, PeerMessage message) {}

  @Override
  public void flush() {}

  @Override
  public int reconnectMs() {
    return 0;
  }

  @Override
  public void close() {}
}
