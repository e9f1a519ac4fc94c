package org.rale.raled.peer.udp;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Tells whether datagrams get through to a peer and back. The peer event loop writes; the node's
 * loop reads.
 *
 * <p>A firewall may let only one direction pass. So each datagram says whether its sender hears the
 * other side ({@link org.rale.wire.Datagram#heard}), as the hellos of OSPF and BFD do. The path
 * works while datagrams arrive that say yes.
 *
 * <p>Both sides keep sending datagrams in any case, so a path that works again is noticed without
 * extra probes.
 */
public final class UdpPath {
  /** After this many heartbeat intervals without a datagram, the path counts as silent. */
  public static final int SILENT_HEARTBEATS = 5;

  private final LongSupplier nanoClock;
  private final long silenceNanos;
  private volatile long heardNanos;
  private volatile boolean peerHears;

  /** The result of the last {@link #hasChanged}. Used only by the node's loop. */
  private boolean workedBefore;

  public UdpPath(LongSupplier nanoClock, int heartbeatIntervalMs) {
    this.nanoClock = nanoClock;
    this.silenceNanos =
        TimeUnit.MILLISECONDS.toNanos((long) SILENT_HEARTBEATS * heartbeatIntervalMs);
    this.heardNanos = nanoClock.getAsLong() - silenceNanos;
  }

  /**
   * @param heard whether the datagram says that the peer hears this node
   */
  public void datagramReceived(boolean heard) {
    heardNanos = nanoClock.getAsLong();
    peerHears = heard;
  }

  public long heartbeatIntervalMs() {
    return TimeUnit.NANOSECONDS.toMillis(silenceNanos) / SILENT_HEARTBEATS;
  }

  /** Counts the path as silent, because another process listens there now. */
  public void forget() {
    heardNanos = nanoClock.getAsLong() - silenceNanos;
    peerHears = false;
  }

  /** Whether datagrams of the peer have recently reached this node. */
  public boolean hears() {
    return nanoClock.getAsLong() - heardNanos < silenceNanos;
  }

  /** Whether datagrams have recently passed in both directions. */
  public boolean works() {
    return peerHears && hears();
  }

  /** Whether {@link #works} has changed since this method was last called. */
  public boolean hasChanged() {
    boolean before = workedBefore;
    workedBefore = works();
    return workedBefore != before;
  }
}
