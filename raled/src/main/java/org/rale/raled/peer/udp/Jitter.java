package org.rale.raled.peer.udp;

/**
 * Measures how unevenly datagrams arrive: the interarrival jitter of RFC 3550 (6.4.1).
 *
 * <p>It takes consecutive datagrams in their order of arrival, and compares the gap between their
 * sending times with the gap between their arrival times. Each gap is measured by one clock, so the
 * clocks of the two nodes need not agree.
 *
 * <p>Only the peer event loop writes; any thread may read {@link #micros}.
 */
final class Jitter {
  /** Two datagrams with a longer gap between them are not compared. */
  private static final long MAX_GAP_MICROS = 60_000_000;

  private static final double WEIGHT = 1 / 16.0;

  private boolean begun;
  private long lastSent;
  private long lastArrived;
  private double mean;
  private volatile long micros = PathQuality.UNKNOWN;

  /**
   * @param sentMicros when the datagram was sent, by the sender's clock; never negative
   * @param arrivedMicros when it arrived, by this node's clock
   */
  void arrived(long sentMicros, long arrivedMicros) {
    long sentGap = sentMicros - lastSent;
    long arrivedGap = arrivedMicros - lastArrived;
    if (begun && Math.abs(sentGap) <= MAX_GAP_MICROS && arrivedGap <= MAX_GAP_MICROS) {
      mean += WEIGHT * (Math.abs(arrivedGap - sentGap) - mean);
      micros = Math.round(mean);
    }
    begun = true;
    lastSent = sentMicros;
    lastArrived = arrivedMicros;
  }

  void forget() {
    begun = false;
    mean = 0;
    micros = PathQuality.UNKNOWN;
  }

  long micros() {
    return micros;
  }
}
