package org.rale.raled.peer.udp;

/**
 * Recognises datagrams that have been seen before, as IPsec does (RFC 4303, 3.4.3). It keeps the
 * highest sequence number so far, and one bit for each of the 64 numbers up to it.
 *
 * <p>A datagram that is more than 63 numbers behind the highest one is dropped like a replay. To
 * the consensus rules it is just a lost message.
 */
public final class ReplayWindow {
  static final int SIZE = 64;

  private long highest;

  /** Bit n is set if the number {@code highest - n} was seen. */
  private long seen;

  /** Marks the sequence number as seen. Returns whether it was new. */
  public boolean accept(long sequence) {
    if (sequence <= 0) {
      return false;
    }
    if (sequence > highest) {
      long ahead = sequence - highest;
      seen = ahead >= SIZE ? 1 : (seen << ahead) | 1;
      highest = sequence;
      return true;
    }
    long behind = highest - sequence;
    if (behind >= SIZE || (seen & (1L << behind)) != 0) {
      return false;
    }
    seen |= 1L << behind;
    return true;
  }

  /** Forgets all numbers, because another process sends from now on, with its own numbers. */
  public void reset() {
    highest = 0;
    seen = 0;
  }
}
