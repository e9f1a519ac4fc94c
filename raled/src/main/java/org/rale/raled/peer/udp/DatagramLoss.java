package org.rale.raled.peer.udp;

import java.util.BitSet;

/**
 * Measures the share of a peer's last {@value #WINDOW} datagrams that were lost, from the gaps in
 * their sequence numbers. A duplicate counts once, and a late datagram fills its gap.
 *
 * <p>Only the peer event loop writes; any thread may read {@link #permille}.
 */
public final class DatagramLoss {
  static final int WINDOW = 256;

  /** With fewer sequence numbers than this, the loss stays unknown. */
  public static final int MIN_DATAGRAMS = 20;

  /**
   * A ring of the last {@value #WINDOW} sequence numbers: bit {@code n % WINDOW} is set if datagram
   * {@code n} was received.
   */
  private final BitSet received = new BitSet(WINDOW);

  /** The first sequence number received, or 0 before the first datagram. */
  private long first;

  private long highest;
  private volatile int permille = PathQuality.UNKNOWN;

  /**
   * @param sequence the datagram's sequence number, from 1
   */
  void arrived(long sequence) {
    if (first == 0) {
      first = sequence;
      highest = sequence;
    }
    long gap = Math.min(sequence - highest, WINDOW);
    for (long i = 1; i <= gap; i++) {
      received.clear(slot(highest + i));
    }
    highest = Math.max(highest, sequence);
    long lowest = Math.max(first, highest - WINDOW + 1);
    if (sequence >= lowest) {
      received.set(slot(sequence));
    }
    long sent = highest - lowest + 1;
    if (sent >= MIN_DATAGRAMS) {
      permille = (int) Math.round((sent - received.cardinality()) * 1000.0 / sent);
    }
  }

  private static int slot(long sequence) {
    return (int) (sequence % WINDOW);
  }

  void forget() {
    received.clear();
    first = 0;
    permille = PathQuality.UNKNOWN;
  }

  int permille() {
    return permille;
  }
}
