package org.rale.raled.peer;

import java.util.function.LongSupplier;
import org.rale.request.PathInfo;

/**
 * Remembers when this node last heard anything from a peer, by datagram or link. Safe for any
 * thread.
 */
final class LastContact {
  private static final long NANOS_PER_MS = 1_000_000;

  private final LongSupplier nanoClock;
  private volatile boolean ever;
  private volatile long lastNanos;

  LastContact(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  void heard() {
    lastNanos = nanoClock.getAsLong();
    ever = true;
  }

  /** Milliseconds since the peer was last heard, or {@link PathInfo#UNKNOWN} if it never was. */
  long silentMs() {
    return ever
        ? Math.max(0, (nanoClock.getAsLong() - lastNanos) / NANOS_PER_MS)
        : PathInfo.UNKNOWN;
  }
}
