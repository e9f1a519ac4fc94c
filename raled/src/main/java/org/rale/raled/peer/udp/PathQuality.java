package org.rale.raled.peer.udp;

import java.util.function.LongSupplier;
import org.rale.request.PathInfo;
import org.rale.wire.Datagram.Stamps;

/**
 * Measures the UDP path to a peer from the datagrams that arrive. Confined to the peer event loop,
 * but any thread may read the figures.
 *
 * <p>Each datagram carries the sender's clock. It also echoes the newest clock reading that the
 * sender got from the other side, and says how long ago that was, as the reports of RTP do. So each
 * side measures the round trip with its own clock alone, from every datagram that it gets.
 *
 * <p>Echoes of clock readings from before the last {@link #forget} are ignored, since those
 * datagrams took another path.
 */
public final class PathQuality {
  /** How old a sealed datagram may be, in microseconds. */
  static final long FRESH_MICROS = 1_000_000;

  /** The value of a figure that is not known. */
  static final int UNKNOWN = -1;

  private final LongSupplier microClock;
  private final RoundTrip roundTrip = new RoundTrip();
  private final Jitter jitter = new Jitter();
  private final DatagramLoss loss = new DatagramLoss();

  private long measuredSince;

  /** The newest clock reading received from the peer, or 0 if there is none. */
  private long peerClock;

  private long peerClockArrived;

  /**
   * @param microClock monotonic, in microseconds, from 1
   */
  public PathQuality(LongSupplier microClock) {
    this.microClock = microClock;
    this.measuredSince = microClock.getAsLong();
  }

  /** Takes the measurements of a datagram that is not a duplicate. */
  public void arrived(long sequence, Stamps stamps) {
    loss.arrived(sequence);
    long now = microClock.getAsLong();
    if (stamps.clock() > 0) {
      jitter.arrived(stamps.clock(), now);
      if (stamps.clock() > peerClock) {
        peerClock = stamps.clock();
        peerClockArrived = now;
      }
    }
    if (stamps.echo() >= measuredSince) {
      roundTrip.sample(now - stamps.echo() - stamps.held());
    }
  }

  /**
   * Whether the datagram was sent a moment ago: it echoes a clock reading that this node sent no
   * longer ago than {@link #FRESH_MICROS} and the time for which the peer held it.
   *
   * <p>The keys of sealed datagrams ensure that the reading comes from this process.
   */
  public boolean isFresh(Stamps stamps) {
    return stamps.echo() > 0
        && microClock.getAsLong() - stamps.echo() - stamps.held() <= FRESH_MICROS;
  }

  /** The clock readings for a datagram that is sent now. */
  public Stamps stampsToSend() {
    long now = microClock.getAsLong();
    long held = now - peerClockArrived;
    return peerClock == 0 || held > Stamps.MAX_HELD
        ? new Stamps(now, 0, 0)
        : new Stamps(now, peerClock, (int) held);
  }

  /**
   * Resets all measurements, because the peer's process or address has changed, or the path was
   * silent.
   */
  public void forget() {
    measuredSince = microClock.getAsLong();
    peerClock = 0;
    roundTrip.forget();
    jitter.forget();
    loss.forget();
  }

  /**
   * The measurements. Those that are not known are {@link #UNKNOWN}.
   *
   * @param silentMs how long ago the peer was last heard
   */
  public PathInfo measured(long silentMs) {
    return new PathInfo(
        PathInfo.Use.UDP,
        roundTrip.smoothedMicros(),
        roundTrip.deviationMicros(),
        jitter.micros(),
        loss.permille(),
        silentMs);
  }
}
